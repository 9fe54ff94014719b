import APIServer
import NIOConcurrencyHelpers
import NIOCore

/// Sends a long list. A scan thread writes the next piece when the client has read the last, so a
/// list holds one piece of text, and one that is not read holds no thread.
final class ListSender: Sendable {
    private struct State {
        var pieces: ListPieces
        let gzip: Gzip?
    }

    /// What zlib holds for one body.
    private static let gzipBytes: Int = 300 * 1024

    private let exchange: HTTPExchange
    private let state: NIOLockedValueBox<State>
    private let claim: MemoryBudget.Claim

    private init(_ exchange: HTTPExchange, _ state: State) {
        self.exchange = exchange
        claim = exchange.claim(state.pieces.heldBytes + Self.gzipBytes)
        self.state = NIOLockedValueBox(state)
    }

    deinit { exchange.release(claim: claim) }

    static func send(
        _ pieces: ListPieces, code: Int, headers: [(String, String)], to exchange: HTTPExchange
    ) {
        let gzip: Gzip? = exchange.acceptsGzip ? Gzip() : nil
        let encoding: [(String, String)] =
            gzip == nil ? [] : [("content-encoding", "gzip"), ("vary", "Accept-Encoding")]
        exchange.beginStream(code: code, headers: headers + encoding)
        let sender: ListSender = ListSender(exchange, State(pieces: pieces, gzip: gzip))
        ScanThreads.run(for: exchange) { sender.sendPiece() }
    }

    private func sendPiece() {
        guard exchange.channel.isActive else { return }
        let (bytes, isLast): ([UInt8], Bool) = state.withLockedValue { state in
            let text: [UInt8] = state.pieces.next()
            let isLast: Bool = state.pieces.isDone
            return (state.gzip?.compress(text, isLast: isLast) ?? text, isLast)
        }
        exchange.relay(bytes)
        guard !isLast else { return exchange.endStream() }
        exchange.whenRead { [self] in ScanThreads.run(for: exchange) { self.sendPiece() } }
    }
}
