package import Base
import Daemon
import Wire

/// What has crossed one node's link, with the headers of TLS, TCP, UDP, IP and Ethernet.
package struct LinkTraffic: Sendable {
    package var bytesSent: Int = 0
    package var bytesReceived: Int = 0
    /// The longest that a packet of this node waited for a link, its own or the receiver's.
    package var longestWait: Span = .zero
}

/// The bandwidth of a network: each node has a full-duplex link to one switch, with a FIFO queue in
/// each direction. Nothing has priority in them.
///
/// TCP is modelled by its effect on those queues. A connection has one segment in its node's queue
/// at a time, sized to a millisecond of its share, as Linux's TCP small queues and TSO autosizing
/// have it. It pauses while the switch's buffer for the receiver is full, as congestion control
/// would. Latency and faults are ``VirtualNetwork``'s, which takes over behind the switch.
struct VirtualSwitch {
    struct Connection: Hashable {
        let from: Int
        let to: Int
        let kind: PeerFrame.Kind
    }

    enum Event {
        /// It has left its sender.
        case datagram(from: Int, to: Int, [UInt8])
        /// The connection's last segment has left its sender, or its pause is over.
        case segment(Connection)
    }

    private struct Port {
        var uplinkFreeAt: Instant = .zero
        var downlinkFreeAt: Instant = .zero
        var activeConnections: Int = 0
        var traffic: LinkTraffic = LinkTraffic()
    }

    /// A connection that has something to send.
    private struct Sender {
        /// With the number of the link on which each was sent, and its bytes that have not left.
        var waiting: ArraySlice<(frame: VirtualFrame, link: Int, bytesLeft: Int)> = []
        /// The segment in the node's queue, and the frames that end in it.
        var segmentBytes: Int = 0
        var ending: [(frame: VirtualFrame, link: Int)] = []
    }

    /// Ethernet, IP and UDP, and gossip's encryption.
    private static let datagramHeaderBytes: Int = 14 + 20 + 8 + 74
    /// Ethernet, IP, and TCP with timestamps; an acknowledgement has nothing else.
    private static let packetHeaderBytes: Int = 14 + 20 + 32
    private static let packetBytes: Int = 1_448
    private static let recordHeaderBytes: Int = 22
    private static let recordBytes: Int = 16_384
    private static let frameHeaderBytes: Int = 4
    /// In each direction: TCP's and mutual TLS's, with a certificate chain.
    private static let handshakeBytes: Int = 2_250
    /// `PeerLinks` closes a connection for gossip's exchanges that was idle for so long.
    private static let stateIdleMax: Span = .seconds(30)
    private static let buffer: Span = .milliseconds(50)

    private let bitsPerSecond: Int
    private var ports: [Port]
    private var senders: [Connection: Sender] = [:]
    private var exchangedAt: [Connection: Instant] = [:]

    init(ports count: Int, bitsPerSecond: Int) {
        self.bitsPerSecond = bitsPerSecond
        ports = Array(repeating: Port(), count: count)
    }

    var traffic: [LinkTraffic] { ports.map(\.traffic) }

    mutating func resetTraffic() {
        for number in ports.indices { ports[number].traffic = LinkTraffic() }
    }

    mutating func send(
        datagram: [UInt8], _ from: Int, _ to: Int, at now: Instant, into queue: inout DeliveryQueue
    ) {
        let sentAt: Instant = transmit(datagram.count + Self.datagramHeaderBytes, from, at: now)
        queue.add(.switching(.datagram(from: from, to: to, datagram)), at: sentAt)
    }

    /// The frames of one step share a segment.
    mutating func send(
        frame: VirtualFrame, _ from: Int, _ to: Int, link: Int, at now: Instant,
        into queue: inout DeliveryQueue
    ) {
        let connection: Connection = Connection(from: from, to: to, kind: frame.content.kind)
        if connection.kind == .state { connectIfIdle(connection, at: now) }
        if senders[connection] == nil {
            ports[from].activeConnections += 1
            queue.add(.switching(.segment(connection)), at: now)
        }
        senders[connection, default: Sender()].waiting
            .append((frame, link, frame.content.bytes.count + Self.frameHeaderBytes))
    }

    /// Other connections stay open, so their handshakes do not count.
    private mutating func connectIfIdle(_ connection: Connection, at now: Instant) {
        let last: Instant? = exchangedAt.updateValue(now, forKey: connection)
        if let last, now - last < Self.stateIdleMax { return }
        for (from, to) in [(connection.from, connection.to), (connection.to, connection.from)] {
            _ = transmit(Self.handshakeBytes, from, at: now)
            _ = forward(Self.handshakeBytes, from, to, at: now)
        }
    }

    mutating func handle(
        _ event: Event, _ network: inout VirtualNetwork, at now: Instant,
        into queue: inout DeliveryQueue
    ) {
        switch event {
        case .datagram(let from, let to, let payload):
            let bytes: Int = payload.count + Self.datagramHeaderBytes
            let arrival: Instant = forward(bytes, from, to, at: now)
            network.send(datagram: payload, from, to, at: arrival, into: &queue)
        case .segment(let connection):
            guard var sender = senders.removeValue(forKey: connection) else { return }
            let (from, to): (Int, Int) = (connection.from, connection.to)
            if sender.segmentBytes > 0 {
                let arrival: Instant = forward(sender.segmentBytes, from, to, at: now)
                // The acknowledgement only takes its place in the queues.
                _ = transmit(Self.packetHeaderBytes, to, at: now)
                _ = forward(Self.packetHeaderBytes, to, from, at: now)
                for (frame, link) in sender.ending where network.isCurrent(link: link, from, to) {
                    network.send(frame: frame, from, to, at: arrival, into: &queue)
                }
                (sender.segmentBytes, sender.ending) = (0, [])
            }
            sender.waiting = sender.waiting.drop { !network.isCurrent(link: $0.link, from, to) }
            guard !sender.waiting.isEmpty else {
                ports[from].activeConnections -= 1
                return
            }
            queue.add(.switching(event), at: beginSegment(of: &sender, connection, at: now))
            senders[connection] = sender
        }
    }

    /// Returns when the connection goes on.
    private mutating func beginSegment(
        of sender: inout Sender, _ connection: Connection, at now: Instant
    ) -> Instant {
        let excess: Span = ports[connection.to].downlinkFreeAt - now - Self.buffer
        guard excess <= .zero else { return now + excess }
        let share: Int = bitsPerSecond / 8_000 / ports[connection.from].activeConnections
        let bytesMax: Int = min(65_536, max(2 * Self.packetBytes, share))
        var bytes: Int = 0
        while bytes < bytesMax, let head = sender.waiting.first {
            let taken: Int = min(head.bytesLeft, bytesMax - bytes)
            bytes += taken
            sender.waiting[sender.waiting.startIndex].bytesLeft -= taken
            guard taken == head.bytesLeft else { break }
            sender.ending.append((head.frame, head.link))
            sender.waiting.removeFirst()
        }
        bytes += Self.recordHeaderBytes * (1 + (bytes - 1) / Self.recordBytes)
        sender.segmentBytes = bytes + Self.packetHeaderBytes * (1 + (bytes - 1) / Self.packetBytes)
        return transmit(sender.segmentBytes, connection.from, at: now)
    }

    /// Returns when the bytes have reached the switch.
    private mutating func transmit(_ bytes: Int, _ from: Int, at now: Instant) -> Instant {
        ports[from].traffic.bytesSent += bytes
        ports[from].uplinkFreeAt = pass(bytes, of: from, behind: ports[from].uplinkFreeAt, at: now)
        return ports[from].uplinkFreeAt
    }

    /// Returns when the bytes have left the switch.
    private mutating func forward(
        _ bytes: Int, _ from: Int, _ to: Int, at now: Instant
    ) -> Instant {
        ports[to].traffic.bytesReceived += bytes
        ports[to].downlinkFreeAt = pass(bytes, of: from, behind: ports[to].downlinkFreeAt, at: now)
        return ports[to].downlinkFreeAt
    }

    private mutating func pass(
        _ bytes: Int, of sender: Int, behind freeAt: Instant, at now: Instant
    ) -> Instant {
        ports[sender].traffic.longestWait = max(ports[sender].traffic.longestWait, freeAt - now)
        return max(now, freeAt) + .nanoseconds(Int64(bytes * 8_000_000_000 / bitsPerSecond))
    }
}
