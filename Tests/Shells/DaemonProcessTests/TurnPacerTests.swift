import Base
import DaemonProcess
import Glibc
import NIOConcurrencyHelpers
import NIOCore
import NIOPosix
import Testing

@Suite struct TurnPacerTests {
    private final class Reader: ChannelInboundHandler, Sendable {
        typealias InboundIn = AddressedEnvelope<ByteBuffer>
        let hasRead = NIOLockedValueBox(false)

        func channelRead(context: ChannelHandlerContext, data: NIOAny) {
            hasRead.withLockedValue { $0 = true }
        }
    }

    @Test func `sockets are read after 10 ms of turns, even if the loop stalls`() async throws {
        let loop = MultiThreadedEventLoopGroup.singleton.next()
        let pacer = try await TurnPacer.start(on: loop)
        let reader = Reader()
        let socket = try await DatagramBootstrap(group: loop)
            .channelInitializer { $0.pipeline.addHandler(reader) }
            .bind(host: "127.0.0.1", port: 0).get()
        let probe = AddressedEnvelope(
            remoteAddress: try #require(socket.localAddress), data: ByteBuffer(bytes: [0]))
        var polled: [Int] = []
        for turn in 1...9 {
            let hadRead = loop.makePromise(of: Bool.self)
            loop.execute {
                reader.hasRead.withLockedValue { $0 = false }
                socket.writeAndFlush(probe, promise: nil)
                pacer.value.noteTurn(from: .zero, to: .zero + .milliseconds(3))
                pacer.value.schedule { hadRead.succeed(reader.hasRead.withLockedValue { $0 }) }
                usleep(2_000)
            }
            if try await hadRead.futureResult.get() { polled.append(turn) }
        }
        #expect(polled == [4, 8])
        try await socket.close()
    }
}
