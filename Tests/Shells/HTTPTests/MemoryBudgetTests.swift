import HTTP
import NIOCore
import NIOEmbedded
import Testing

@Suite("What waits in memory for clients")
struct MemoryBudgetTests {
    private let budget = MemoryBudget(limit: 800)

    private func connections(_ count: Int) throws -> [EmbeddedChannel] {
        try (0..<count).map { _ in
            let channel = EmbeddedChannel()
            try channel.connect(to: SocketAddress(ipAddress: "127.0.0.1", port: 1)).wait()
            return channel
        }
    }

    private func cut(_ connections: [EmbeddedChannel]) -> [Int] {
        for connection in connections { connection.embeddedEventLoop.run() }
        return connections.indices.filter { !connections[$0].isActive }
    }

    @Test func `those who have held room for the longest make way`() throws {
        let clients = try connections(10)
        let claims = clients.map { budget.claim(80, on: $0) }
        #expect(cut(clients) == [])
        budget.release(claims[0])
        for claim in claims[5...] { budget.enlarge(claim, by: 20) }
        #expect(cut(clients) == [1, 2, 3])
    }

    @Test func `what is released comes back`() throws {
        let clients = try connections(2)
        _ = budget.claim(100, on: clients[0])
        for _ in 0..<100 { budget.release(budget.claim(100, on: clients[1])) }
        #expect(cut(clients) == [])
    }

    @Test func `a few answers may be of any size`() throws {
        let clients = try connections(9)
        for client in clients[..<8] { _ = budget.claim(10_000, on: client) }
        #expect(cut(clients) == [])
        _ = budget.claim(10_000, on: clients[8])
        #expect(cut(clients) == [0, 1, 2])
    }

    @Test func `a body beyond the limit is kept no longer, and read to a bound`() {
        var body = IncomingBody(HTTPLimits())
        var pieces = 0
        while body.append(ByteBuffer(repeating: 120, count: 500_000)) { pieces += 1 }
        #expect(body.isTooLarge)
        #expect(pieces == HTTPLimits().refusedBytes / 500_000)
        let kept = body.take()
        #expect(kept.isEmpty && !body.isTooLarge)
    }
}
