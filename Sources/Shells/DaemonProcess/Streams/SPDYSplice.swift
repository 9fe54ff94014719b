import ContainerRuntime
import HTTP
import NIOConcurrencyHelpers
import NIOCore

/// Carries a client's SPDY frames to the runtime and back, until the runtime closes or the task is
/// cancelled.
///
/// The runtime closes its socket as soon as the kernel has a command's last output. A ping would
/// then reset the connection and drop what is unread, so pings get their response here while output
/// flows. At other times they pass, which keeps the runtime from ending an idle session.
enum SPDYSplice {
    static func run(
        _ source: ByteSource, _ reader: inout TunnelReader, _ writer: TunnelWriter,
        _ send: @escaping @Sendable ([UInt8]) async throws -> Void
    ) async throws {
        let quietFrom: NIOLockedValueBox<NIODeadline> = NIOLockedValueBox(.distantPast)
        try await withThrowingTaskGroup(of: Void.self) { group in
            group.addTask {
                var input: SPDYSplitter = SPDYSplitter()
                try await source.pass { bytes in
                    let isQuiet: Bool = quietFrom.withLockedValue { $0 <= .now() }
                    let (frames, pings): ([UInt8], [UInt8]) = input.take(
                        bytes, divertingPings: !isQuiet)
                    if !frames.isEmpty { try await writer.write(frames) }
                    if !pings.isEmpty { try? await send(pings) }
                }
            }
            var output: SPDYSplitter = SPDYSplitter()
            while let bytes = try await reader.next() {
                let frames: [UInt8] = output.take(bytes, divertingPings: false).frames
                quietFrom.withLockedValue { $0 = .distantFuture }
                // The input of a client that has left may still be on its way.
                if !frames.isEmpty { try? await send(frames) }
                quietFrom.withLockedValue { $0 = .now() + .seconds(2) }
            }
            group.cancelAll()
        }
    }
}
