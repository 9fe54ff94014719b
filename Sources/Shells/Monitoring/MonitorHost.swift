package import APIServer
package import Alerts
import Base
import ClusterSetup
package import ContainerRuntime
import Foundation
package import HTTP
import HostSystem
package import Logging
import NIOCore
import NIOHTTP1
package import NodeConfiguration
import OutboundHTTP
package import Store
package import StoreViews

/// What logs, diagnoses and notifications need of the daemon that runs them.
package struct MonitorHost: Sendable {
    package struct View: Sendable {
        let daemon: DaemonView
        let peers: [NodePeer]
        let isLeader: Bool

        package init(_ daemon: DaemonView, peers: [NodePeer], isLeader: Bool) {
            (self.daemon, self.peers, self.isLeader) = (daemon, peers, isLeader)
        }
    }

    /// The daemon's side.
    package protocol Daemon: Sendable {
        var monitorView: View { get async }
        /// With what no quorum has confirmed since the start.
        var storedSnapshot: Snapshot { get async }
        /// Nil until the kubelet has measured the disk.
        var nodeCheck: NodeCheck? { get async }
        func rights(of user: UserInfo) async -> ReadRights
        func cgroups(ofPod uid: String) async -> [String]
    }

    let configuration: MachineConfiguration
    let daemon: any Daemon
    let logs: KeptLogs?
    let logger: Logger
    private let trust: MachineTrust

    package init(
        _ configuration: MachineConfiguration, _ daemon: any Daemon, _ logs: KeptLogs?,
        _ trust: MachineTrust, _ logger: Logger
    ) {
        (self.configuration, self.daemon, self.logs) = (configuration, daemon, logs)
        (self.trust, self.logger) = (trust, logger)
    }

    var name: String { configuration.name.text }

    /// For that node's ``NodeMonitor``; nil if it is down.
    func client(of node: String, in view: View) -> HTTPClient? {
        guard node != name else {
            return HTTPClient(
                target: .socket(AdministrationClient(configuration: configuration).socket))
        }
        return view.peers.first { $0.name.text == node }?.client(trust, timeout: .seconds(3))
    }

    /// Nil if the node does not tell.
    func ask<Value: Decodable>(_ node: String, _ request: NodeMonitor.Request, in view: View) async
        -> Value?
    {
        guard
            let response = try? await client(of: node, in: view)?
                .request(.GET, NodeMonitor.path, headers: request.headers), response.code == 200
        else { return nil }
        return try? JSONDecoder().decode(Value.self, from: Data(response.body))
    }
}
