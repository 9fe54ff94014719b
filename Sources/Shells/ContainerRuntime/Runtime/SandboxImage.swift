import Base
import GRPCCore
package import HostSystem
import Kubelet
package import Logging
import NIOConcurrencyHelpers

/// The pause image, without which no Pod starts.
package struct SandboxImage: Sendable {
    /// That of the package. No registry has it.
    package static let bundledName: String = "podmesh.local/pause:1"
    package static var bundledArchive: String { "\(Installation.imageDirectory)/pause.tar" }

    private let runtime: RuntimeClient

    package init(of runtime: RuntimeClient) { self.runtime = runtime }

    /// containerd 2 may name the image only in the error of a sandbox that lacks it. Only the
    /// start of an error counts, because the rest may quote a Pod.
    package static func name(inFailure message: String) -> String? {
        message.prefixMatch(
            of: /(?:failed to start sandbox "\w+": )?failed to (?:get sandbox|pull) image "([^"]+)"/
        ).map { String($0.1) }
    }

    /// A runtime that restarts may be configured with another image.
    package func forgetName() { runtime.sandboxImage.withLockedValue { $0 = nil } }

    /// Imports or pulls the image if the runtime reports it missing. Returns why that failed.
    package func restore(_ logger: Logger) async -> HostProblem? {
        guard let name = runtime.sandboxImage.withLockedValue({ $0 }), await isMissing(name)
        else { return nil }
        var cause: String = "its archive holds another image"
        do {
            if name == Self.bundledName {
                try await onBlockingThread {
                    try ImageArchives.importArchive(Self.bundledArchive, into: runtime)
                }
            } else {
                _ = try await runtime.pullImage(name, [], stallLimit: .seconds(60))
            }
            try await runtime.durableImages.withLockedValue { $0 }?.syncNewLayers()
        } catch {
            cause =
                (error as? RPCError)?.message ?? (error as? ShellError)?.underlying ?? "\(error)"
        }
        guard await isMissing(name) else {
            logger.info("restored the sandbox image", metadata: ["image": "\(name)"])
            return nil
        }
        return HostProblem(
            "the sandbox (pause) image \(name) is missing: \(cause.prefix { $0 != "\n" })",
            fix: (name == Self.bundledName ? "reinstall podmesh" : "make its registry reachable")
                + ", or run \"ctr --address \(runtime.endpoint) --namespace k8s.io images import "
                + "FILE\"")
    }

    /// False also while the runtime does not respond.
    private func isMissing(_ name: String) async -> Bool {
        (try? await runtime.imageStatus(name, .within(.now + .seconds(5))) == nil) ?? false
    }
}
