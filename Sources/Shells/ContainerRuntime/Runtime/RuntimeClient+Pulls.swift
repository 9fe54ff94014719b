package import Base
import GRPCCore
package import Kubelet
import SwiftProtobuf

extension RuntimeClient {
    /// How often a pull's progress is read within its stall limit.
    private static let looksPerStall: Int64 = 10

    /// Takes as long as the pull advances. Throws the registry's last response when that accepts
    /// none of the logins.
    ///
    /// - Parameters:
    ///   - stallLimit: how long it may make no progress. containerd 1.6 has no such limit.
    ///   - isResumable: whether what it has fetched stays if its task is cancelled.
    package func pullImage(
        _ image: String, _ credentials: [RegistryCredential], stallLimit: Span,
        isResumable: Bool = false
    ) async throws -> ImageState? {
        let name: String =
            isResumable
            ? Base64.encodeForURL(SHA2.digest256(Array(image.utf8))).filter(\.isLetter)
            : String(UInt64.random(in: 0 ... .max))
        let lease: PullLease? = await PullLease(named: name, on: self)
        do {
            let id: String = try await withThrowingTaskGroup(of: String.self) { group in
                group.addTask { try await self.pull(image, credentials, under: lease) }
                group.addTask { throw try await Self.stall(of: lease, lasting: stallLimit) }
                defer { group.cancelAll() }
                return try await group.next() ?? ""
            }
            await lease?.delete()
            return try await imageStatus(id, named: image, .within(.now + .seconds(120)))
        } catch {
            // After any other failure the download may be corrupt, or have filled the disk.
            if isResumable, Task.isCancelled { lease?.leave() } else { await lease?.delete() }
            throw error
        }
    }

    /// Returns the error of a pull once it has stalled.
    private static func stall(of lease: PullLease?, lasting limit: Span) async throws -> RPCError {
        var last: Set<String> = []
        var idleLooks: Int64 = 0
        while idleLooks < looksPerStall {
            try await Task.sleep(for: .nanoseconds(limit.nanoseconds / looksPerStall))
            let progress: Set<String> = (try? await lease?.progress()) ?? last
            idleLooks = progress == last ? idleLooks + 1 : 0
            last = progress
        }
        return RPCError(
            code: .deadlineExceeded,
            message: "the pull made no progress for \(Int(limit.seconds)) s")
    }

    /// Returns the image's ID.
    private func pull(_ image: String, _ credentials: [RegistryCredential], under lease: PullLease?)
        async throws -> String
    {
        var options: CallOptions = .within(.now)
        options.timeout = nil
        var metadata: Metadata = [:]
        if let lease { metadata.addString(lease.id, forKey: "containerd-lease") }
        func attempt(_ credential: RegistryCredential?) async throws -> String {
            var request: Runtime_V1_PullImageRequest = .with { $0.image.image = image }
            if let credential {
                // Without the server, as Kubernetes sends it: the runtime would take it for a
                // URL, and for the one host that it asks, which Docker's registry is not.
                request.auth.username = credential.username
                request.auth.password = credential.password
            }
            return try await images.pullImage(request, metadata: metadata, options: options)
                .imageRef
        }
        for credential in credentials.dropLast() {
            if let id = try? await attempt(credential) { return id }
            try Task.checkCancellation()
        }
        return try await attempt(credentials.last)
    }
}
