import Backups
import Base
import Daemon
import HTTP
import HostSystem
import JSON
import NIOCore
import NIOHTTP1
import NIOPosix
import Objects
import OutboundHTTP
import Store
import StoreViews

/// Joins the two ends of a ``VolumeLink``. Neither daemon looks at its bytes.
///
///     backup or command ──► server's socket ── TLS ──► worker's API port ──► WorkerVolumeService
struct VolumeTunnel: Sendable {
    let shell: DaemonShell
    let exchange: HTTPExchange

    /// Only root on a server, and then that server in its own name, may ask.
    static func admits(_ request: HTTPRequest, onWorker: Bool) -> Bool {
        request.header("upgrade") == VolumeLink.upgrade
            && (onWorker
                ? request.isFromMachine && !request.isForwarded
                : request.connection == .administrator)
    }

    func open(to worker: String) {
        let head: HTTPRequestHead = HTTPRequestHead(
            version: .http1_1, method: .GET, uri: VolumeLink.path,
            headers: ["host": "podmesh", "connection": "upgrade", "upgrade": VolumeLink.upgrade])
        Task {
            do {
                let upstream: any Channel =
                    try await shell.isWorker ? serve(head) : connect(to: worker, head)
                exchange.pass(head, [], to: upstream)
            } catch {
                let reason: String = "it is unreachable: \(HTTPClient.reason(of: error))"
                exchange.refuse(error as? StatusError ?? StatusError(.serviceUnavailable, reason))
            }
        }
    }

    private func connect(to name: String, _ head: HTTPRequestHead) async throws -> any Channel {
        let worker: MachineContact = try await shell.contact(ofWorker: name)
        return try await ClientBootstrap(on: exchange.channel.eventLoop) { channel in
            try shell.trust.secure(channel, to: worker.name, admitsWorker: true)
            try addHandlers(to: channel, head)
        }.connect(host: worker.host, port: Int(worker.port)).get()
    }

    private func serve(_ head: HTTPRequestHead) async throws -> any Channel {
        let ends: [Int32] = try makeSocketPair()
        Task { [far = ends[1]] in await shell.workerVolumes.serve(far) }
        return try await ClientBootstrap(on: exchange.channel.eventLoop) {
            try addHandlers(to: $0, head)
        }
        .withConnectedSocket(ends[0]).get()
    }

    private func addHandlers(to channel: any Channel, _ head: HTTPRequestHead) throws {
        try ProxiedAnswerHandler(
            exchange: exchange, host: "podmesh", target: "the worker", prefix: "", isHead: false
        )
        .add(to: channel, for: head)
    }
}

extension DaemonShell {
    fileprivate func contact(ofWorker name: String) throws(StatusError) -> MachineContact {
        guard let contact = core.liveContacts.first(where: { $0.isWorker && $0.name.text == name })
        else { throw StatusError(.serviceUnavailable, "it is down; see podmesh members") }
        let node: Node = Node(core.store.snapshot[ObjectKey(.nodes, name: name)]?.object ?? [:])
        guard node.release.supports(.workerVolumes) else {
            throw StatusError(.serviceUnavailable, "it needs podmesh 0.17 for this; upgrade it")
        }
        return contact
    }
}
