import NIOCore
import NIOPosix
import OutboundHTTP
import Testing

@Suite(.timeLimit(.minutes(2))) struct DeliveryTests {
    /// A connection with so many bytes written to it, and its peer, which does not read yet.
    private func stalled(_ bytes: Int, to received: Collector<ByteBuffer>) async throws
        -> (writer: any Channel, reader: any Channel)
    {
        let group = NIOSingletons.posixEventLoopGroup
        let accepted = group.any().makePromise(of: (any Channel).self)
        let listener = try await ServerBootstrap(group: group)
            .serverChannelOption(.socketOption(.so_rcvbuf), value: 65_536)
            .childChannelOption(.autoRead, value: false)
            .childChannelInitializer { channel in
                accepted.succeed(channel)
                return channel.pipeline.addHandler(received)
            }.bind(host: "127.0.0.1", port: 0).get()
        defer { listener.close(promise: nil) }
        let address = try #require(listener.localAddress)
        let writer = try await ClientBootstrap(group: group).connect(to: address).get()
        writer.writeAndFlush(ByteBuffer(repeating: 65, count: bytes), promise: nil)
        return (writer, try await accepted.futureResult.get())
    }

    /// The smaller size fits into the kernel's send buffer.
    @Test(arguments: [500_000, 8_000_000])
    func `a reader that pauses and pings gets everything`(bytes: Int) async throws {
        let received = Collector<ByteBuffer>()
        let (writer, reader) = try await stalled(bytes, to: received)
        writer.finishOutput(Linger(delivered: .zero, stalled: nil))
        // The control: meanwhile a reader that may not stall is disconnected.
        let other = try await stalled(bytes, to: Collector())
        other.writer.finishOutput(Linger(delivered: .hours(1), stalled: .seconds(1)))
        try await other.writer.closeFuture.get()
        other.reader.close(promise: nil)
        try await reader.writeAndFlush(ByteBuffer(string: "ping"))
        try await reader.setOption(.autoRead, value: true).get()
        try await received.waitForClose()
        #expect(received.parts.map(\.readableBytes).reduce(0, +) == bytes)
    }

    @Test func `a peer that has everything and never closes is disconnected`() async throws {
        let (writer, _) = try await stalled(1, to: Collector())
        writer.close(after: Linger(delivered: .seconds(1), stalled: nil))
        try await writer.closeFuture.get()
    }
}
