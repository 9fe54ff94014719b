import Base
import HostNetwork
import NIOConcurrencyHelpers
import NIOCore
import NIOPosix
import Services
import Testing

@Suite struct DNSServerTests {
    @Test func `a client of TCP that asks on and reads nothing is hung up on`() async throws {
        let loop = NIOSingletons.posixEventLoopGroup.any()
        let zone = NIOLockedValueBox(DNSZone(domain: "cluster.local"))
        zone.withLockedValue { $0.isComplete = true }
        let clients = ForwardingClients(podNetwork: nil, others: nil)
        let server = DNSServer(
            eventLoop: loop, zone: zone, forwarding: DNSServer.Forwarding(clients: clients) { [] })
        let sockets = try DNSSockets(address: "127.0.0.1", port: 0)
        try await server.serve(sockets)
        let client = try await ClientBootstrap(group: loop)
            .channelOption(.autoRead, value: false)
            .connect(to: try #require(sockets.address)).get()
        let question = DNSQuestion(name: "a.default.svc.cluster.local", type: .a)
        let query = try #require(DNSCodec.encodeQuery(question))
        var queries = client.allocator.buffer(capacity: 1_000 * (query.count + 2))
        for _ in 0..<1_000 {
            queries.writeInteger(UInt16(query.count))
            queries.writeBytes(query)
        }
        while client.isActive { try? await client.writeAndFlush(queries).get() }
        await server.close()
    }
}
