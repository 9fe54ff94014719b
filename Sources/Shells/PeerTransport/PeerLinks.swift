package import Base
import Glibc
package import Gossip
package import HTTP
import LogCompression
package import NIOCore
import NIOPosix
import NIOSSL
import NIOTLS
import PKI
package import Raft
package import Wire

/// Carries the frames of the replicated log and of the mesh's exchange between machines over
/// mutually authenticated TLS 1.3: an outgoing connection per peer for each ``PeerFrame/Kind``, and
/// whatever peers open to this machine.
///
/// Frames may be lost when a connection breaks or its queue is full; Raft repeats what matters, and
/// the next exchange finds what differs. Confined to its event loop.
package final class PeerLinks {
    /// `channel` is the link on which the frame came, for what is answered on it.
    package typealias Receive = @Sendable (
        _ sender: MachineName, _ message: PeerMessage, _ channel: any Channel
    ) -> Void

    private struct LinkKey: Hashable {
        let peer: MachineName
        let kind: PeerFrame.Kind
    }

    private let eventLoop: any EventLoop
    private let trust: MachineTrust
    private var links: [LinkKey: PeerLink] = [:]
    private let compressor: LogCompressor = LogCompressor()
    /// Exchanges go to a random peer each, so a connection for one is seldom used again soon.
    private static let stateIdleMax = TimeAmount.seconds(30)
    /// Links with frames that are written and not sent.
    private var unsent: [PeerLink] = []

    /// Connections that others have open here, far more than the largest cluster needs.
    private static let connectionsMax = 16_384

    /// Answers that a caller has not read; beyond it the link is closed.
    private static let answersWaterMark = ChannelOptions.Types.WriteBufferWaterMark(
        low: 8 * 1024 * 1024, high: 16 * 1024 * 1024)

    /// After so many milliseconds the kernel gives up a link whose packets nobody confirms. By
    /// itself it repeats them for a quarter of an hour, more and more seldom.
    fileprivate static let unconfirmedMax: SocketOptionValue = 5_000
    fileprivate static let userTimeout = ChannelOptions.Types.SocketOption(
        level: .tcp, name: NIOBSDSocket.Option(rawValue: TCP_USER_TIMEOUT))

    package init(eventLoop: any EventLoop, trust: MachineTrust) {
        self.eventLoop = eventLoop
        self.trust = trust
    }

    /// Accepts peers' connections; a certificate that names no machine is hung up on, and so is
    /// whoever shows none in time.
    package static func listen(
        address: String, port: Int, on eventLoop: any EventLoop, trust: MachineTrust,
        receive: @escaping Receive
    ) async throws {
        let gauge = ConnectionGauge(limit: connectionsMax)
        let bootstrap = ServerBootstrap(group: eventLoop)
            .serverChannelOption(.socketOption(.so_reuseaddr), value: 1)
            .childChannelOption(Self.userTimeout, value: Self.unconfirmedMax)
            // A machine that lost its power closes nothing.
            .childChannelOption(.socketOption(.so_keepalive), value: 1)
            .childChannelOption(.writeBufferWaterMark, value: Self.answersWaterMark)
            .childChannelInitializer { channel in
                guard gauge.admit(channel) else { return channel.close() }
                return channel.eventLoop.makeCompletedFuture {
                    let pipeline = channel.pipeline.syncOperations
                    try pipeline.addHandler(
                        NIOSSLServerHandler(
                            context: trust.peerServer, customVerificationCallback: trust.verifyPeer)
                    )
                    try pipeline.addHandler(HandshakeTimer(MachineTrust.handshakeTimeout))
                    try pipeline.addHandler(InboundFrameHandler(trust: trust, receive: receive))
                }
            }
        _ = try await bootstrap.bind(host: address, port: port).get()
    }

    /// Sends a message to the peer at that address with the next ``flush()``, connecting first if
    /// need be.
    package func send(
        _ message: RaftMessage, compresses: Bool, to peer: MachineName, at address: PeerAddress
    ) {
        link(for: PeerFrame.Kind(message), to: peer, at: address).send { window in
            guard compresses, case .append(let append) = message else {
                return RaftCodec.encode(message)
            }
            return compressor.frame(of: append, for: &window)
        }
    }

    package func send(state: [UInt8], to peer: MachineName, at address: PeerAddress) {
        link(for: .state, to: peer, at: address).send { _ in [PeerFrame.stateKind] + state }
    }

    package func send(_ frame: PeerFrame, to peer: MachineName, at address: PeerAddress) {
        link(for: frame.kind, to: peer, at: address).send { _ in frame.bytes }
    }

    /// The link, which the next ``flush()`` includes.
    private func link(
        for kind: PeerFrame.Kind, to peer: MachineName, at address: PeerAddress
    ) -> PeerLink {
        eventLoop.preconditionInEventLoop()
        let key = LinkKey(peer: peer, kind: kind)
        if let link = links[key], link.address == address {
            if !link.isUnsent { unsent.append(link) }
            return link
        }
        links[key]?.close()
        if kind == .state { closeIdle() }
        let link = PeerLink(
            peer: peer, address: address, kind: kind, eventLoop: eventLoop, trust: trust)
        links[key] = link
        unsent.append(link)
        return link
    }

    private func closeIdle() {
        let oldest = NIODeadline.now() - Self.stateIdleMax
        for (key, link) in links where key.kind == .state && link.usedAt < oldest {
            link.close()
            links[key] = nil
        }
    }

    /// Sends what has gathered on each link.
    package func flush() {
        for link in unsent { link.flush() }
        unsent.removeAll(keepingCapacity: true)
    }

    /// Closes the connections to a peer that is gone.
    package func disconnect(_ peer: MachineName) {
        for kind in PeerFrame.Kind.allCases {
            links.removeValue(forKey: LinkKey(peer: peer, kind: kind))?.close()
        }
    }
}

/// One outgoing connection and the frames that wait for it. Confined to its event loop.
private final class PeerLink {
    let address: PeerAddress
    private let peer: MachineName
    private let kind: PeerFrame.Kind
    private let eventLoop: any EventLoop
    private let trust: MachineTrust
    private var channel: (any Channel)?
    private var isConnecting = false
    private var isClosed = false
    private var retryAt = NIODeadline.uptimeNanoseconds(0)
    private var queue: [[UInt8]] = []
    private var queuedBytes = 0
    private var output = ByteBuffer()
    /// Of the open connection, or of the one that the queue waits for.
    private var window: LogWindow = LogWindow()
    private(set) var isUnsent = false
    private(set) var usedAt = NIODeadline.now()
    /// Bytes handed to the channel that its socket has not taken.
    private var unwrittenBytes = 0

    /// What may wait for a connection, or for its socket; beyond, frames are dropped. Raft bounds
    /// what it has in flight well below this, and so does an exchange.
    private static let queuedBytesMax = 16 * 1024 * 1024
    private static let connectTimeout = TimeAmount.milliseconds(500)
    private static let retryDelay = TimeAmount.milliseconds(100)

    init(
        peer: MachineName, address: PeerAddress, kind: PeerFrame.Kind, eventLoop: any EventLoop,
        trust: MachineTrust
    ) {
        self.peer = peer
        self.kind = kind
        self.address = address
        self.eventLoop = eventLoop
        self.trust = trust
    }

    /// Frames of one turn gather, so that they leave with one write and few TLS records.
    func send(_ encode: (inout LogWindow) -> [UInt8]) {
        isUnsent = true
        usedAt = .now()
        let isOpen: Bool = channel?.isActive == true
        if !isOpen, queue.isEmpty { window = LogWindow() }
        let frame: [UInt8] = encode(&window)
        let waiting: Int = isOpen ? unwrittenBytes + output.readableBytes : queuedBytes
        guard waiting + frame.count <= Self.queuedBytesMax else { return window = LogWindow() }
        guard !isOpen else { return output.writeFrame(frame) }
        queue.append(frame)
        queuedBytes += frame.count
        connect()
    }

    func flush() {
        isUnsent = false
        guard output.readableBytes > 0, let channel else { return }
        let count = output.readableBytes
        unwrittenBytes += count
        let isWritten = eventLoop.makePromise(of: Void.self)
        isWritten.futureResult.assumeIsolated().whenComplete { _ in
            self.unwrittenBytes -= count
        }
        channel.writeAndFlush(output, promise: isWritten)
        output.clear()
    }

    func close() {
        isClosed = true
        channel?.close(promise: nil)
        queue.removeAll()
    }

    private func connect() {
        guard !isConnecting, !isClosed else { return }
        guard NIODeadline.now() >= retryAt else {
            // A peer that cannot be reached is not worth remembering old messages for.
            queue.removeAll()
            queuedBytes = 0
            return
        }
        isConnecting = true
        let trust = trust
        let (peer, admitsWorker) = (peer, kind.admitsWorkers)
        let isUrgent: Bool = kind == .log || kind == .lease
        ClientBootstrap(group: eventLoop)
            .connectTimeout(Self.connectTimeout)
            .channelOption(PeerLinks.userTimeout, value: PeerLinks.unconfirmedMax)
            .channelOption(SocketPriority.option, value: isUrgent ? SocketPriority.urgent : 0)
            .channelInitializer { channel in
                channel.eventLoop.makeCompletedFuture {
                    try trust.secure(channel, to: peer, admitsWorker: admitsWorker)
                }
            }
            .connect(host: address.ip, port: Int(address.port))
            .assumeIsolated()
            .whenComplete { self.didConnect($0) }
    }

    private func didConnect(_ result: Result<any Channel, any Error>) {
        isConnecting = false
        guard case .success(let channel) = result, !isClosed else {
            if case .success(let channel) = result { channel.close(promise: nil) }
            retryAt = .now() + Self.retryDelay
            queue.removeAll()
            queuedBytes = 0
            return
        }
        self.channel = channel
        for frame in queue { output.writeFrame(frame) }
        queue.removeAll()
        queuedBytes = 0
        flush()
    }
}

/// Hands a peer's frames on under the name that its certificate proves.
private final class InboundFrameHandler: ChannelInboundHandler {
    typealias InboundIn = ByteBuffer
    private let trust: MachineTrust
    private let receive: PeerLinks.Receive
    private var sender: MachineName?
    private var isWorker: Bool = true
    private var frames = LinkFrames()
    private let decompressor: LogDecompressor = LogDecompressor()

    init(trust: MachineTrust, receive: @escaping PeerLinks.Receive) {
        self.trust = trust
        self.receive = receive
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        if sender == nil, let subject = peerSubject(of: context),
            trust.enter(subject, on: context.channel)
        {
            (sender, isWorker) = (subject.node, subject.machine == nil)
        }
        guard let sender else {
            context.close(promise: nil)
            return
        }
        frames.append(unwrapInboundIn(data))
        let channel = context.channel
        do throws(LinkFrames.TooLarge) {
            while channel.isActive, let frame = try frames.next() {
                let message: PeerMessage? =
                    isWorker
                    ? PeerMessage(ofWorker: frame) : PeerMessage(frame: frame, decompressor)
                guard let message else { return context.close(promise: nil) }
                receive(sender, message, channel)
            }
        } catch {
            context.close(promise: nil)
        }
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) {
        context.close(promise: nil)
    }
}
