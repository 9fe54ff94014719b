import Backups
import Base
import Daemon
import HTTP
import HostSystem
import JSON
import NIOCore
import NIOHTTP1
import NIOPosix
import NodeConfiguration
import Objects
import OutboundHTTP

/// Joins the two ends of a ``VolumeLink``. Neither daemon looks at its bytes.
///
///     backup or command ──► server's socket ── TLS ──► worker's API port ──► WorkerVolumeService
///                                                   └─► server's API port ──► FlushService
struct VolumeTunnel: Sendable {
    let shell: DaemonShell
    let exchange: HTTPExchange

    /// Only root on a server, and then that server in its own name, may ask.
    static func admits(_ request: HTTPRequest, onWorker: Bool) -> Bool {
        request.header("upgrade") == VolumeLink.upgrade
            && ((request.isFromMachine && !request.isForwarded)
                || (!onWorker && request.connection == .administrator))
    }

    /// - Parameter node: empty in another server's request.
    func open(to node: String) {
        let isOwn: Bool = shell.isWorker || node.isEmpty || node == shell.configuration.name.text
        let head: HTTPRequestHead = HTTPRequestHead(
            version: .http1_1, method: .GET, uri: VolumeLink.path,
            headers: ["host": "podmesh", "connection": "upgrade", "upgrade": VolumeLink.upgrade])
        Task {
            do {
                let upstream: any Channel =
                    try await isOwn ? serve(head) : connect(to: node, head)
                exchange.pass(head, [], to: upstream)
            } catch {
                let reason: String = "it is unreachable: \(HTTPClient.reason(of: error))"
                exchange.refuse(error as? StatusError ?? StatusError(.serviceUnavailable, reason))
            }
        }
    }

    private func connect(to name: String, _ head: HTTPRequestHead) async throws -> any Channel {
        let node: MachineContact = try await shell.contact(named: name)
        return try await ClientBootstrap(on: exchange.channel.eventLoop) { channel in
            try shell.trust.secure(channel, to: node.name, admitsWorker: node.isWorker)
            try addHandlers(to: channel, head)
        }.connect(host: node.host, port: Int(node.port)).get()
    }

    private func serve(_ head: HTTPRequestHead) async throws -> any Channel {
        let ends: [Int32] = try makeSocketPair()
        Task { [far = ends[1]] in
            guard shell.isWorker else { return await shell.backups.flushes.serve(far) }
            await shell.workerVolumes.serve(far)
        }
        return try await ClientBootstrap(on: exchange.channel.eventLoop) {
            try addHandlers(to: $0, head)
        }
        .withConnectedSocket(ends[0]).get()
    }

    private func addHandlers(to channel: any Channel, _ head: HTTPRequestHead) throws {
        try ProxiedAnswerHandler(
            exchange: exchange, host: "podmesh", target: "the node", prefix: "", isHead: false
        )
        .add(to: channel, for: head)
    }
}

extension DaemonShell {
    fileprivate func contact(named name: String) throws(StatusError) -> MachineContact {
        guard let contact = core.liveContacts.first(where: { $0.name.text == name })
        else { throw StatusError(.serviceUnavailable, "it is down; see podmesh members") }
        return contact
    }
}
