import APISchema
import Base
import GRPCCore
import GRPCNIOTransportHTTP2Posix
import Glibc
import HostSystem
package import Kubelet
import Synchronization

/// Serves the socket at which device plugins register, and tells the kubelet of their devices.
package final class DevicePluginServer: Sendable {
    private typealias Transport = HTTP2ServerTransport.Posix

    private let report: @Sendable (KubeletInput) -> Void
    /// By resource.
    private let watches: Mutex<[String: Task<Void, Never>]> = Mutex([:])

    private static let directory: String = "\(CSIMountPoint.root)/device-plugins"

    package init(report: @escaping @Sendable (KubeletInput) -> Void) { self.report = report }

    package func run() async throws {
        defer { watches.withLock { for watch in $0.values { watch.cancel() } } }
        try await onBlockingThread { try Self.clearDirectory() }
        var router: RPCRouter<Transport> = RPCRouter()
        router.registerHandler(
            forMethod: MethodDescriptor(
                fullyQualifiedService: "v1beta1.Registration", method: "Register"),
            deserializer: WireDeserializer(), serializer: WireSerializer()
        ) { [self] request, _ in
            try register(try await ServerRequest(stream: request).message)
            return StreamingServerResponse(single: ServerResponse(message: WireMessage()))
        }
        let transport: Transport = Transport(
            address: .unixDomainSocket(path: "\(Self.directory)/kubelet.sock"),
            transportSecurity: .plaintext)
        try await GRPCServer(transport: transport, router: router).serve()
    }

    /// Plugins register again when their socket is gone, or the kubelet's is new.
    private static func clearDirectory() throws {
        try PodFiles.makeDirectories(directory, mode: 0o750)
        for path in try FileTree.entries(of: directory).map({ "\(directory)/\($0)" })
        where (try? PodFiles.status(path).kind) == S_IFSOCK {
            try PodFiles.removeFile(path)
        }
    }

    private func register(_ request: WireMessage) throws(RPCError) {
        let (endpoint, resource): (String, String) = (request.text(2), request.text(3))
        guard request.text(1) == "v1beta1", !endpoint.isEmpty, !endpoint.containsBytes(".."),
            StringFormat.qualifiedName.faults(of: resource).isEmpty, resource.containsBytes("/"),
            !resource.containsBytes("kubernetes.io/")
        else {
            throw RPCError(
                code: .invalidArgument,
                message: "a device plugin needs version v1beta1, a socket in \(Self.directory) "
                    + "and a resource name such as example.com/device")
        }
        watches.withLock { watches in
            let former: Task<Void, Never>? = watches[resource]
            former?.cancel()
            watches[resource] = Task {
                await former?.value
                await watch(resource, at: "\(Self.directory)/\(endpoint)")
            }
        }
    }

    private func watch(_ resource: String, at socket: String) async {
        do {
            try await DevicePluginClient(socket: socket).watch { [report] in
                report(.devicePlugin(resource: resource, $0))
            }
        } catch {
            if !Task.isCancelled {
                let message: String =
                    "lost the device plugin for \(resource); check its Pod: \(error)"
                report(.nodeWarning(reason: "DevicePluginFailed", message: message))
            }
        }
        report(.devicePlugin(resource: resource, nil))
    }
}
