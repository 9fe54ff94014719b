import Base
import HostSystem
import NIOCore
import Services

/// DNS over UDP. The zone responds to common queries in place, and others that repeat are served
/// from a ``DNSPacketCache``. The responses to one batch of queries leave in one system call.
/// Confined to the channel's event loop.
final class DNSDatagramHandler: ChannelInboundHandler {
    typealias InboundIn = AddressedEnvelope<ByteBuffer>
    typealias OutboundOut = AddressedEnvelope<ByteBuffer>

    private let server: DNSServer
    private var cache: DNSPacketCache = DNSPacketCache()
    /// What holds for the batch that is being read; nil between batches.
    private var batch: (now: Instant, version: UInt64, clients: ForwardingClients)?
    /// Responses are slices of this, so that a batch needs one allocation.
    private var output: ByteBuffer = ByteBuffer()
    private var responses: [(client: SocketAddress, length: Int)] = []
    /// A query and then its response; kept for its capacity.
    private var message: [UInt8] = []
    private var random: Random = Random(seed: .random(in: 0 ... .max))

    init(_ server: DNSServer) { self.server = server }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        let envelope: InboundIn = unwrapInboundIn(data)
        let peer: SocketAddress = envelope.remoteAddress
        // The socket is one of IPv4, and `sockaddr_in` has the address behind family and port.
        let number: UInt32 = peer.withSockAddr { address, _ in
            UnsafeRawPointer(address).loadUnaligned(fromByteOffset: 4, as: UInt32.self)
        }
        let client: IPv4Address = IPv4Address(number: number.bigEndian)
        if batch == nil { batch = (.now, server.version, server.clients) }
        guard let (now, version, clients) = batch, clients.contains(address: client) else {
            return resolve(envelope, from: client, context)
        }
        let start: Int = output.writerIndex
        let hit: (code: Int, isForwarded: Bool)? = envelope.data.withUnsafeReadableBytes { query in
            cache.respond(
                to: query, from: client, zoneVersion: version, turn: Int(random.next() >> 1),
                at: now
            ) { output.writeBytes($0) }
        }
        if let hit {
            server.count(repeated: hit.code, isForwarded: hit.isForwarded)
        } else {
            message.removeAll(keepingCapacity: true)
            envelope.data.withUnsafeReadableBytes { message += $0 }
            guard server.respond(inPlace: &message) else {
                return resolve(envelope, from: client, context)
            }
            output.writeBytes(message)
        }
        responses.append((peer, output.writerIndex - start))
    }

    func channelReadComplete(context: ChannelHandlerContext) {
        for (client, length) in responses {
            guard let response = output.readSlice(length: length) else { break }
            context.write(
                wrapOutboundOut(AddressedEnvelope(remoteAddress: client, data: response)),
                promise: nil)
        }
        responses.removeAll(keepingCapacity: true)
        batch = nil
        context.flush()
        output.clear()
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) {
        // A client that is gone shows up as an ICMP error on the next read.
    }

    private func resolve(
        _ envelope: InboundIn, from client: IPv4Address, _ context: ChannelHandlerContext
    ) {
        let (query, peer): ([UInt8], SocketAddress) = (
            Array(buffer: envelope.data), envelope.remoteAddress
        )
        let channel: any Channel = context.channel
        let bound: NIOLoopBound<DNSDatagramHandler> = NIOLoopBound(
            self, eventLoop: context.eventLoop)
        server.answer(query, from: peer.ipAddress, overStream: false) { response, origin in
            let handler: DNSDatagramHandler = bound.value
            if let origin {
                handler.cache.insert(response, to: query, from: client, origin: origin)
            }
            channel.write(
                AddressedEnvelope(remoteAddress: peer, data: ByteBuffer(bytes: response)),
                promise: nil)
            if handler.batch == nil { channel.flush() }
        }
    }
}
