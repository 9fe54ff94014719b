package import APIServer
import Synchronization

/// Verifies the signatures of ServiceAccount tokens with one set of keys, each token only once.
///
/// Expiry and deletion are checked for every request by ``TokenClaims``. A key rotation replaces
/// the verifier, and with it all that it remembers.
package final class TokenVerifier: Sendable {
    package let keys: [ServiceAccountTokens]
    /// By the end of the signature, since hashing a whole token costs more than comparing it.
    private let verified: Mutex<[UInt64: (token: String, claims: TokenClaims)]> = Mutex([:])

    /// Each takes about 3 KB. Beyond this, a new token displaces an arbitrary one.
    private static let tokensMax: Int = 2_048

    package init(keys: [ServiceAccountTokens]) { self.keys = keys }

    /// Nil unless one of the keys has signed the token.
    package func claims(of token: String) -> TokenClaims? {
        let end: UInt64 = token.utf8.suffix(8).reduce(0) { $0 << 8 | UInt64($1) }
        if let known = verified.withLock({ $0[end] }), known.token == token { return known.claims }
        guard let text = keys.lazy.compactMap({ $0.verify(token) }).first else { return nil }
        let claims: TokenClaims = TokenClaims(text)
        verified.withLock { verified in
            if verified.count >= Self.tokensMax, let other = verified.keys.randomElement() {
                verified[other] = nil
            }
            verified[end] = (token, claims)
        }
        return claims
    }
}
