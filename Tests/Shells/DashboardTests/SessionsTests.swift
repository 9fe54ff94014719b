import Dashboard
import Testing

@Suite struct SessionsTests {
    @Test func `a secret opens one session, and is none itself`() throws {
        var sessions: Sessions = Sessions()
        let secret: String = sessions.secret
        let opened: [String?] = ["", String(secret.dropLast()), secret, secret].map {
            sessions.open(with: $0)
        }
        #expect(opened.map { $0 != nil } == [false, false, true, false])
        #expect(sessions.isOpen(try #require(opened[2])))
        #expect([secret, sessions.secret, ""].allSatisfy { !sessions.isOpen($0) })
    }

    @Test func `beyond the limit the oldest session ends`() {
        var sessions: Sessions = Sessions()
        let tokens: [String] = (0...Sessions.tokensMax).compactMap { _ in
            sessions.open(with: sessions.secret)
        }
        #expect(tokens.filter(sessions.isOpen) == Array(tokens.suffix(Sessions.tokensMax)))
        #expect(tokens.count == Sessions.tokensMax + 1)
    }
}
