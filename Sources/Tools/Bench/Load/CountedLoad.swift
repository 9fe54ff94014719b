import NIOCore
import NIOPosix
import NIOSSL

/// Makes a number of objects, for other loads to find.
struct CountedLoad {
    let settings: LoadSettings
    let countOfEach: Int

    func run() async throws -> LoadResult {
        let group = MultiThreadedEventLoopGroup(numberOfThreads: 1)
        let loop = group.next()
        let tls = try settings.identity?.makeTLS()
        let watch = Stopwatch()
        var ends: [EventLoopFuture<Void>] = []
        for number in 0..<settings.connections {
            let promise = loop.makePromise(of: Void.self)
            ends.append(promise.futureResult)
            _ = try await settings.connect(on: loop, tls: tls) {
                CountingHandler(
                    KubernetesLoad(settings, connection: number), count: countOfEach, promise)
            }
        }
        try await EventLoopFuture.andAllSucceed(ends, on: loop).get()
        try await group.shutdownGracefully()
        return LoadResult(
            operations: countOfEach * settings.connections, failures: 0,
            seconds: watch.elapsedSeconds, median: 0, percentile99: 0, processorSeconds: 0)
    }
}

private final class CountingHandler: ChannelInboundHandler {
    typealias InboundIn = ByteBuffer

    private var wire: KubernetesLoad
    private var missing: Int
    /// A namespace's ServiceAccount comes a moment after it, and Pods are refused until then.
    private var triesLeft = 300
    private var input = ByteBuffer()
    private let promise: EventLoopPromise<Void>

    init(_ wire: KubernetesLoad, count: Int, _ promise: EventLoopPromise<Void>) {
        (self.wire, missing, self.promise) = (wire, count, promise)
    }

    func channelActive(context: ChannelHandlerContext) { ask(context.channel) }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        input.writeImmutableBuffer(unwrapInboundIn(data))
        var (answers, output) = ([LoadAnswer](), ByteBuffer())
        do {
            try wire.take(&input, answers: &answers, into: &output)
        } catch {
            return promise.fail(error)
        }
        input.discardReadBytes()
        guard let answer = answers.first else { return }
        let channel = context.channel
        guard answer.isGood else {
            triesLeft -= 1
            guard triesLeft > 0 else { return promise.fail(BenchError("objects are refused")) }
            channel.eventLoop.assumeIsolated().scheduleTask(in: .milliseconds(100)) {
                self.ask(channel)
            }
            return
        }
        missing -= 1
        if missing > 0 { ask(channel) } else { promise.succeed() }
    }

    func channelInactive(context: ChannelHandlerContext) {
        promise.fail(BenchError("the server closed a connection"))
    }

    private func ask(_ channel: any Channel) {
        var output = ByteBuffer()
        wire.ask(client: 0, into: &output)
        channel.writeAndFlush(output, promise: nil)
    }
}
