import ContainerRuntime
import HTTP
import NIOConcurrencyHelpers
import NIOCore
import OutboundHTTP

/// One session of exec or attach over SPDY, for a command whose frames cannot go to the runtime as
/// they are.
///
/// The streams are told apart by their order, in which all versions of client-go open them.
struct SPDYCommandSession: Sendable {
    private let command: RemoteCommand
    private let form: CommandProtocol
    private let channel: any Channel
    /// Those that the client has opened, in the order of the command's channels.
    private let streams: NIOLockedValueBox<[UInt32]> = NIOLockedValueBox([])

    init(_ command: RemoteCommand, protocol name: String, _ channel: any Channel) {
        (self.command, form, self.channel) = (command, .named(name), channel)
    }

    /// Runs until the command has ended and the client has closed the connection.
    func run(from source: ByteSource, in runtime: RuntimeClient) async {
        await withDiscardingTaskGroup { group in
            var decoder: SPDYDecoder = SPDYDecoder(frameBytesMax: 1 << 24)
            var encoder: SPDYEncoder = SPDYEncoder()
            var input: (any CommandInput)?
            try? await source.pass { bytes in
                decoder.feed(bytes)
                while let frame = try decoder.next() {
                    switch frame {
                    case .synStream(let stream, _):
                        guard let isLast = accept(stream) else { continue }
                        await send(encoder.encode(.synReply(stream: stream, isLast: false)))
                        guard isLast else { continue }
                        let (inputs, offer) = AsyncStream.makeStream(of: (any CommandInput).self)
                        group.addTask { await carry(in: runtime, offer) }
                        input = await inputs.first { _ in true }
                    case .data(self.stream(of: .stdin), let bytes, let isLast):
                        // If the command reads no more, its output and its end are still to come.
                        try? await input?.write(bytes, to: .stdin)
                        if isLast { try? await input?.closeStdin() }
                    case .rstStream(self.stream(of: .stdin), _): try? await input?.closeStdin()
                    case .ping(let id): if id % 2 == 1 { await send(encoder.encode(frame)) }
                    case .data, .rstStream, .synReply, .goAway, .other: break
                    }
                }
            }
            if command.isPiped { try? await input?.closeStdin() }
            if input == nil { channel.finishOutput(.forClient) }
        }
    }

    /// Whether the client has now opened all streams; nil for one too many.
    private func accept(_ stream: UInt32) -> Bool? {
        streams.withLockedValue { streams in
            guard streams.count < command.channels.count else { return nil }
            streams.append(stream)
            return streams.count == command.channels.count
        }
    }

    private func stream(of wanted: RemoteCommandChannel) -> UInt32? {
        zip(command.channels, streams.withLockedValue { $0 }).first { $0.0 == wanted }?.1
    }

    private func carry(
        in runtime: RuntimeClient, _ offer: AsyncStream<any CommandInput>.Continuation
    ) async {
        let feed: RemoteCommand.Feed = { offer.yield($0) }
        await runtime.carryReportingFaults(command, from: feed) { channel, bytes in
            guard let stream = stream(of: channel), let message = form.encode(channel, bytes)
            else { return }
            await send(SPDYEncoder.data(Array(message.dropFirst()), on: stream, isLast: false))
        }
        offer.finish()
        let all: [UInt32] = streams.withLockedValue { $0 }
        await send(all.flatMap { SPDYEncoder.data([], on: $0, isLast: true) })
        channel.finishOutput(.forClient)
    }

    /// Ignores a client that is gone, whose input may still be on its way.
    private func send(_ frames: [UInt8]) async {
        try? await channel.writeAndFlush(ByteBuffer(bytes: frames)).get()
    }
}
