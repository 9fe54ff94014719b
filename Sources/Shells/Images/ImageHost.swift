import Backups
import Base
package import ContainerRuntime
import GRPCCore
package import HTTP
import HostFacts
import HostSystem
import ImagePlan
import Kubelet
package import Logging
package import NodeConfiguration
import OutboundHTTP
import ReplicatedStorage
package import StoreViews

/// What the sharing and keeping of images need of the daemon that runs them.
package struct ImageHost: Sendable {
    package struct View: Sendable {
        let daemon: DaemonView
        let peers: [NodePeer]
        /// Also those that are down.
        let servers: [String]

        package init(_ daemon: DaemonView, peers: [NodePeer], servers: [String]) {
            (self.daemon, self.peers, self.servers) = (daemon, peers, servers)
        }
    }

    static let architecture: String = MachineFacts.hostArchitecture

    let configuration: MachineConfiguration
    let isWorker: Bool
    let runtime: RuntimeClient
    let logger: Logger
    let observe: @Sendable () async -> View
    private let trust: MachineTrust

    package init(
        _ configuration: MachineConfiguration, isWorker: Bool, _ runtime: RuntimeClient,
        _ trust: MachineTrust, _ logger: Logger, observe: @escaping @Sendable () async -> View
    ) {
        (self.configuration, self.isWorker, self.runtime) = (configuration, isWorker, runtime)
        (self.trust, self.logger, self.observe) = (trust, logger, observe)
    }

    var name: String { configuration.name.text }

    /// Nil for a node that is down. Workers talk only to servers.
    func link(to node: String, in view: View) -> ImageLink? {
        guard node != name else { return isWorker ? nil : ImageLink(toOwnDaemon: configuration) }
        return view.peers.first { $0.name.text == node && !(isWorker && $0.isWorker) }
            .map { ImageLink(to: $0, trust) }
    }

    /// The servers that are alive, beginning with this node if it is one.
    func liveServers(in view: View) -> [String] {
        (isWorker ? [] : [name]) + view.peers.filter { !$0.isWorker }.map(\.name.text).shuffled()
    }
}

extension MachineConfiguration {
    /// Throws if the bytes would bring the disk to where the kubelet evicts Pods.
    func requireRoom(for bytes: Int64, in directory: String) throws(ImageError) {
        let reserve: Int = BackupWorkspace.reserveBytes(in: directory, self)
        guard let free = FileSystemHealth.freeBytes(at: directory), Int64(free - reserve) < bytes
        else { return }
        throw ImageError(
            "the disk of \(directory) on \(name) is too full: it has \(sizeText(Int64(free))) "
                + "free, of which Pods need \(sizeText(Int64(reserve))); free space on it")
    }
}

extension RuntimeClient {
    /// Keeps a connection to the node's runtime while `body` runs.
    package static func connected<Value: Sendable>(
        to configuration: MachineConfiguration, _ body: (RuntimeClient) async throws -> Value
    ) async throws -> Value {
        let runtime: RuntimeClient = try .init(endpoint: configuration.containerRuntime.endpoint)
        let connection: Task<Void, any Error> = Task { try await runtime.run() }
        defer { connection.cancel() }
        return try await body(runtime)
    }
}

func reason(of error: any Error) -> String {
    (error as? RPCError).map { "containerd: \($0.message)" } ?? HTTPClient.reason(of: error)
}
