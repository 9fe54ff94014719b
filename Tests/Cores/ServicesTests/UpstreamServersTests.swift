import Base
import Services
import Testing

@Suite struct UpstreamServersTests {
    private func at(_ seconds: Int64) -> Instant { .zero + .seconds(seconds) }

    @Test func `a server that is silent is asked last for a while`() {
        var servers = UpstreamServers()
        func order(_ seconds: Int64) -> [String] {
            servers.order(at: at(seconds)) { ["a", "b"] }
        }
        #expect(order(0) == ["a", "b"])
        servers.note("a", hasAnswered: false, at: at(2))
        #expect(order(2) == ["a", "b"], "one datagram may be lost")
        servers.note("a", hasAnswered: false, at: at(4))
        #expect(order(4) == ["b", "a"])
        #expect(order(13) == ["b", "a"])
        #expect(order(14) == ["a", "b"])
        servers.note("a", hasAnswered: false, at: at(16))
        #expect(order(16) == ["b", "a"])
        servers.note("a", hasAnswered: true, at: at(17))
        #expect(order(17) == ["a", "b"])
    }

    @Test func `questions that waited together are one silence`() {
        var servers = UpstreamServers()
        servers.note("a", hasAnswered: false, at: at(2))
        servers.note("a", hasAnswered: false, at: at(2))
        #expect(servers.order(at: at(2)) { ["a", "b"] } == ["a", "b"])
    }

    @Test func `the machine's servers may change`() {
        var servers = UpstreamServers()
        #expect(servers.order(at: at(0)) { [] } == [])
        #expect(servers.order(at: at(9)) { ["a"] } == [])
        #expect(servers.order(at: at(10)) { ["a"] } == ["a"])
    }
}
