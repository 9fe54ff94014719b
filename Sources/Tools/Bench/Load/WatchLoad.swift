import Base
import NIOCore
import NIOPosix
import NIOSSL

/// Lets every client watch one ConfigMap, and changes that again and again. An operation lasts from
/// the beginning of a write until one watch has its event. Clients that share connections speak
/// HTTP/2, as client-go does.
struct WatchLoad {
    let settings: LoadSettings

    private static let path = KubernetesLoad.path(.watched)
    /// Stands once in the ConfigMap, and so once in each event.
    fileprivate static let mark = Array("end-of-the-value".utf8)

    func run() async throws -> LoadResult {
        let group = MultiThreadedEventLoopGroup(numberOfThreads: 1)
        let loop = group.next()
        let meter = try await loop.submit { NIOLoopBound(EventMeter(), eventLoop: loop) }.get()
        /// Milliseconds until each of so many answers and events has come; the events' alone.
        func send(_ bytes: ByteBuffer, to channel: any Channel, awaiting count: Int)
            async throws -> Samples
        {
            try await loop.flatSubmit {
                let told = meter.value.expect(count, on: loop)
                channel.writeAndFlush(bytes, promise: nil)
                return told
            }.get()
        }
        let hasToken = settings.token != nil
        let plain = try settings.identity?.makeTLS(isAnonymous: hasToken)
        let writer = try await settings.connect(on: loop, tls: plain) {
            EventHandler(meter: meter.value, reads: .answers)
        }
        _ = try await send(write("POST", Self.path, round: 0), to: writer, awaiting: 1)
        let share = settings.clients / settings.connections
        let tls = share > 1 ? try settings.identity?.makeTLS(offering: ["h2"]) : plain
        for _ in 0..<settings.connections {
            // The server takes more than a hundred streams once its settings are acknowledged, and
            // sends them unasked.
            let settled =
                share > 1 ? try await loop.submit { meter.value.expect(1, on: loop) }.get() : nil
            let channel = try await settings.connect(on: loop, tls: tls) {
                EventHandler(meter: meter.value, reads: share > 1 ? .frames : .chunks)
            }
            _ = try await settled?.get()
            _ = try await send(watches(share), to: channel, awaiting: share)
        }
        var samples = Samples()
        var round = 0
        let whole = Stopwatch()
        while whole.elapsedSeconds < settings.seconds {
            round += 1
            let request = write("PUT", "\(Self.path)/\(name)", round: round)
            samples.append(try await send(request, to: writer, awaiting: settings.clients + 1))
        }
        let seconds = whole.elapsedSeconds
        try await group.shutdownGracefully()
        return LoadResult(
            operations: samples.count, failures: 0, seconds: seconds, median: samples.median() ?? 0,
            percentile99: samples.percentile(99) ?? 0, processorSeconds: 0)
    }

    private var name: String { "watched-\(settings.run)" }

    private func write(_ method: String, _ path: String, round: Int) -> ByteBuffer {
        let value = "\(round)-" + String(decoding: Self.mark, as: UTF8.self)
        let body = #"{"metadata":{"name":"\#(name)"},"data":{"value":"\#(value)"}}"#
        let head = "\(method) \(path) HTTP/1.1\r\nhost: \(settings.host)\r\n"
            + settings.authorization
            + "content-type: application/json\r\ncontent-length: \(body.utf8.count)\r\n\r\n"
        return ByteBuffer(string: head + body)
    }

    /// The requests of one connection.
    private func watches(_ count: Int) -> ByteBuffer {
        let path = "\(Self.path)?watch=1&fieldSelector=metadata.name%3D\(name)"
        guard count > 1 else {
            let headers = "host: \(settings.host)\r\n" + settings.authorization
            return ByteBuffer(string: "GET \(path) HTTP/1.1\r\n\(headers)\r\n")
        }
        // `GET` and `https` of HPACK's table, then a path and an authority that are spelled out.
        let headers = [0x82, 0x87, 0x04] + HTTP2Frame.headerText(path) + [0x01]
            + HTTP2Frame.headerText(settings.host)
        var output = ByteBuffer()
        for number in 0..<count {
            HTTP2Frame.write(
                .headers, flags: HTTP2Frame.endHeaders | HTTP2Frame.endStream,
                stream: UInt32(2 * number + 1), length: headers.count, into: &output)
            output.writeBytes(headers)
        }
        return output
    }
}

/// Waits for a number of answers and events. Confined to the client's event loop.
private final class EventMeter {
    private var missing = 0
    private var since = Stopwatch()
    private var samples = Samples()
    private var promise: EventLoopPromise<Samples>?

    func expect(_ count: Int, on loop: any EventLoop) -> EventLoopFuture<Samples> {
        let promise = loop.makePromise(of: Samples.self)
        let timeout = loop.scheduleTask(in: .seconds(10)) {
            promise.fail(BenchError("a watch was not told, or a write not answered, within 10 s"))
        }
        (missing, since, samples, self.promise) = (count, Stopwatch(), Samples(), promise)
        return promise.futureResult.always { _ in timeout.cancel() }
    }

    func note(isEvent: Bool) {
        if isEvent { samples.append(since.elapsedSeconds * 1_000) }
        missing -= 1
        if missing == 0 { promise?.succeed(samples) }
    }
}

/// Events and answers are small, and each comes in one piece or one frame.
private final class EventHandler: ChannelInboundHandler {
    typealias InboundIn = ByteBuffer

    enum Form { case answers, chunks, frames }

    private static let search = ByteSearch(for: WatchLoad.mark)
    private let meter: EventMeter
    private let form: Form
    private var input = ByteBuffer()

    init(meter: EventMeter, reads form: Form) {
        self.meter = meter
        self.form = form
    }

    func channelActive(context: ChannelHandlerContext) {
        guard form == .frames else { return }
        var greeting = ByteBuffer()
        HTTP2Frame.writeGreeting(window: 1 << 30, into: &greeting)
        context.channel.writeAndFlush(greeting, promise: nil)
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        guard form == .frames else { return take(unwrapInboundIn(data)) }
        input.writeImmutableBuffer(unwrapInboundIn(data))
        while let frame = HTTP2Frame(&input) {
            if frame.kind == .data { take(frame.payload) }
            guard frame.kind == .settings, frame.flags == 0 else { continue }
            var output = ByteBuffer()
            HTTP2Frame.write(
                .settings, flags: HTTP2Frame.acknowledgement, stream: 0, length: 0, into: &output)
            context.channel.writeAndFlush(output, promise: nil)
            meter.note(isEvent: false)
        }
        input.discardReadBytes()
    }

    private func take(_ piece: ByteBuffer) {
        if Self.search.isFound(in: Array(buffer: piece)) { meter.note(isEvent: form != .answers) }
    }
}
