import NIOConcurrencyHelpers

/// The gzip form of the latest long bodies that have an `ETag`, such as OpenAPI documents. Every
/// client gets the same bytes of them.
final class CompressedBodies: Sendable {
    private typealias Entry = (plain: [UInt8], compressed: [UInt8])

    private static let bytesMax: Int = 16 << 20

    /// The newest is the last.
    private let entries: NIOLockedValueBox<[Entry]> = NIOLockedValueBox([])

    /// A body that the API keeps shares its memory with the entry, and is recognized by that.
    func compress(_ body: [UInt8]) -> [UInt8]? {
        if let known = entries.withLockedValue({ $0 }).last(where: { $0.plain == body }) {
            return known.compressed
        }
        guard let compressed = Gzip.compress(body) else { return nil }
        entries.withLockedValue { entries in
            entries.append((body, compressed))
            while entries.reduce(0, { $0 + $1.plain.count + $1.compressed.count }) > Self.bytesMax {
                entries.removeFirst()
            }
        }
        return compressed
    }
}
