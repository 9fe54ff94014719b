import Base
import Daemon
import Liveness
import LogCompression
import Raft
import Wire

/// A frame on its way.
struct VirtualFrame {
    let content: PeerFrame
    /// Of a compressed append: its connection, and how many were sent on that before it.
    var place: (connection: CompressedConnection, sequence: Int)?
}

/// Both ends of a connection that carries compressed appends. The simulated network can lose single
/// frames, which TCP cannot, so a gap closes the connection.
final class CompressedConnection {
    let link: Int
    var window: LogWindow = LogWindow()
    let decompressor: LogDecompressor = LogDecompressor()
    var sentCount: Int = 0
    var receivedCount: Int = 0
    var isClosed: Bool = false

    init(link: Int) { self.link = link }
}

/// What nodes send each other, as `PeerTransport` carries it.
extension World {
    /// From now on each node has a link of this speed to one switch.
    package func limitBandwidth(bitsPerSecond: Int) {
        networkSwitch = VirtualSwitch(ports: machinesMax, bitsPerSecond: bitsPerSecond)
    }

    /// By node, since the bandwidth was limited or ``resetTraffic()``.
    package var traffic: [LinkTraffic] {
        Array(networkSwitch?.traffic.prefix(machines.count) ?? [])
    }

    package func resetTraffic() { networkSwitch?.resetTraffic() }

    func send(
        _ message: RaftMessage, compresses: Bool, from node: VirtualMachine,
        to peer: VirtualMachine?
    ) {
        if let rule = checkers.refusals.note(message, of: node.name, at: now) { fail(rule) }
        if case .preVoteRequest = message { disturbances.preVoteRequests += 1 }
        guard let peer else { return }
        if peer.isWorker { fail("\(node.name) has sent a Raft message to the worker \(peer.name)") }
        guard compresses, case .append(let append) = message else {
            let bytes: [UInt8] = RaftCodec.encode(message)
            trace.bytes(bytes)
            return send(PeerFrame(PeerFrame.Kind(message), bytes), from: node, to: peer)
        }
        let connection: CompressedConnection = connection(from: node, to: peer)
        let start: Span? = node.meter?.cpuTime()
        let bytes: [UInt8] = node.compressor.frame(of: append, for: &connection.window)
        node.chargeSending(since: start, at: now)
        trace.bytes(bytes)
        connection.sentCount += 1
        send(
            PeerFrame(.entries, bytes), from: node, to: peer,
            place: (connection, connection.sentCount - 1))
    }

    private func connection(
        from node: VirtualMachine, to peer: VirtualMachine
    ) -> CompressedConnection {
        let link: Int = network.link(node.number, peer.number)
        if let open = node.connections[peer.number], open.link == link, !open.isClosed {
            return open
        }
        let connection: CompressedConnection = CompressedConnection(link: link)
        node.connections[peer.number] = connection
        return connection
    }

    func send(
        _ content: PeerFrame, from node: VirtualMachine, to peer: VirtualMachine?,
        place: (connection: CompressedConnection, sequence: Int)? = nil
    ) {
        guard let peer else { return }
        let frame: VirtualFrame = VirtualFrame(content: content, place: place)
        let (from, to): (Int, Int) = (node.number, peer.number)
        node.meter?.usage.messagesSent += 1
        let link: Int = network.link(from, to)
        if networkSwitch?.send(frame: frame, from, to, link: link, at: now, into: &queue) == nil {
            network.send(frame: frame, from, to, at: now, into: &queue)
        }
    }

    func send(datagram: [UInt8], from node: VirtualMachine, to peer: VirtualMachine?) {
        guard let peer else { return }
        let (from, to): (Int, Int) = (node.number, peer.number)
        node.meter?.usage.messagesSent += 1
        if networkSwitch?.send(datagram: datagram, from, to, at: now, into: &queue) == nil {
            network.send(datagram: datagram, from, to, at: now, into: &queue)
        }
    }

    func deliver(_ frame: VirtualFrame, _ from: Int, _ to: Int, _ link: Int) {
        guard network.isCurrent(link: link, from, to),
            acceptsFrame(from: machines[from], link: link, at: machines[to])
        else { return }
        let (sender, bytes): (MachineName, [UInt8]) = (machines[from].name, frame.content.bytes)
        let (isWorker, receiver): (Bool, VirtualMachine) = (machines[from].isWorker, machines[to])
        switch frame.content.kind {
        case .state where isWorker:
            return give(
                liveness: .workerGossip(from: sender, address: nil, payload: bytes), to: receiver)
        case .state: return give(liveness: .state(from: sender, payload: bytes), to: receiver)
        case .feed, .lease:
            return give(
                liveness: .feed(from: sender, isWorker: isWorker, frame: bytes), to: receiver)
        case .log, .entries: break
        }
        if let (connection, sequence) = frame.place {
            guard sequence == connection.receivedCount else {
                connection.isClosed = true
                return
            }
            connection.receivedCount += 1
        }
        do {
            let message: RaftMessage =
                try frame.place?.connection.decompressor.message(in: bytes)
                ?? RaftCodec.decode(bytes)
            give(liveness: .raft(from: sender, sharing?.shared(message) ?? message), to: receiver)
        } catch {
            fail("a Raft message of \(sender) cannot be decoded: \(error)")
        }
    }
}
