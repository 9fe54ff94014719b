import APIServer
import PKI
import Testing

@Suite struct TokenVerifierTests {
    private static func key() throws -> ServiceAccountTokens {
        try ServiceAccountTokens(privateKeyPEM: ServiceAccountTokens.makeKeyPEM())
    }

    @Test func `a token is verified once, and vouches for no other`() throws {
        let key = try Self.key()
        let verifier = TokenVerifier(keys: [try Self.key(), key])
        let token = try key.sign(claims: Array(#"{"sub":"a"}"#.utf8))
        let claims = try #require(verifier.claims(of: token))
        #expect(claims.text == Array(#"{"sub":"a"}"#.utf8))
        #expect(verifier.claims(of: token) === claims)
        let other = try key.sign(claims: Array(#"{"sub":"b"}"#.utf8)).split(separator: ".")
        let forged = (other.dropLast() + token.split(separator: ".").suffix(1)).joined(
            separator: ".")
        #expect(verifier.claims(of: forged) == nil)
        #expect(verifier.claims(of: token) === claims)
        #expect(TokenVerifier(keys: [try Self.key()]).claims(of: token) == nil)
    }
}
