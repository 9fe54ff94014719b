/// Exchanges one-time secrets for session tokens.
///
/// The page keeps its token in the storage of its origin and sends it in a header. A cookie would
/// also go to every other port of the loopback address (RFC 6265 §8.5).
package struct Sessions: Sendable {
    /// Beyond it the oldest session ends.
    package static let tokensMax: Int = 16

    /// Opens the next session.
    package private(set) var secret: String = Self.randomText()
    private var tokens: [String] = []

    package init() {}

    /// A new token, if that is the secret; the secret is then replaced.
    package mutating func open(with offered: String) -> String? {
        guard Self.isEqualInConstantTime(offered, secret) else { return nil }
        secret = Self.randomText()
        tokens = tokens.suffix(Self.tokensMax - 1) + [Self.randomText()]
        return tokens.last
    }

    package func isOpen(_ token: String) -> Bool {
        tokens.contains { Self.isEqualInConstantTime($0, token) }
    }

    /// 128 bits from the system's cryptographic generator.
    private static func randomText() -> String {
        (0..<32).map { _ in String(UInt8.random(in: 0..<16), radix: 16) }.joined()
    }

    private static func isEqualInConstantTime(_ left: String, _ right: String) -> Bool {
        left.utf8.count == right.utf8.count
            && zip(left.utf8, right.utf8).reduce(0) { $0 | ($1.0 ^ $1.1) } == 0
    }
}
