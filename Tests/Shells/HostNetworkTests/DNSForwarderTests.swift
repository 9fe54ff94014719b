import Base
import Foundation
import Gossip
import HostNetwork
import NIOConcurrencyHelpers
import NIOCore
import NIOPosix
import Services
import Testing

/// Other tests keep the shared loops busy for longer than an upstream server may take.
private let loops = MultiThreadedEventLoopGroup(numberOfThreads: 1)

/// A UDP socket of the test's own, as a client or as an upstream server.
private final class Peer: ChannelInboundHandler, Sendable {
    typealias InboundIn = AddressedEnvelope<ByteBuffer>
    private let inbox = NIOLockedValueBox<[InboundIn]>([])
    private let channel = NIOLockedValueBox<(any Channel)?>(nil)

    init() async throws {
        let bound = try await DatagramBootstrap(group: loops)
            .channelInitializer { $0.pipeline.addHandler(self) }
            .bind(host: "127.0.0.1", port: 0).get()
        channel.withLockedValue { $0 = bound }
    }

    var port: Int { channel.withLockedValue { $0?.localAddress?.port } ?? 0 }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        inbox.withLockedValue { $0.append(unwrapInboundIn(data)) }
    }

    func send(_ bytes: [UInt8], to address: SocketAddress) async throws {
        let envelope = AddressedEnvelope(remoteAddress: address, data: ByteBuffer(bytes: bytes))
        try await channel.withLockedValue { $0 }?.writeAndFlush(envelope).get()
    }

    func receive() async throws -> (bytes: [UInt8], source: SocketAddress) {
        try await until { inbox.withLockedValue { !$0.isEmpty } }
        let envelope = inbox.withLockedValue { $0.removeFirst() }
        return (Array(envelope.data.readableBytesView), envelope.remoteAddress)
    }

    func close() { channel.withLockedValue { $0.take() }?.close(promise: nil) }
}

private func until(_ isSo: () -> Bool) async throws {
    while !isSo() { try await Task.sleep(for: .milliseconds(2)) }
}

/// A DNS server between a client and an upstream server.
private struct Rig {
    let zone = NIOLockedValueBox(DNSZone(domain: "cluster.local"))
    let client: Peer
    let upstream: Peer
    let server: DNSServer
    let sockets: DNSSockets
    let address: SocketAddress

    static func with(
        sockets: DNSSockets? = nil, servers: [String] = ["127.0.0.1"],
        stubs: [String: [String]] = [:], _ body: (Rig) async throws -> Void
    ) async throws {
        let rig = try await Rig(
            sockets ?? DNSSockets(address: "127.0.0.1", port: 0), servers, stubs)
        try await body(rig)
        await rig.server.close()
        for peer in [rig.client, rig.upstream] { peer.close() }
    }

    private init(_ sockets: DNSSockets, _ servers: [String], _ stubs: [String: [String]])
        async throws
    {
        (client, upstream) = (try await Peer(), try await Peer())
        var forwarding = DNSServer.Forwarding(
            clients: ForwardingClients(podNetwork: nil, others: [])
        ) { servers }
        forwarding.port = upstream.port
        forwarding.cacheBytesMax = 1 << 20
        forwarding.stubDomains = StubDomains(stubs)
        zone.withLockedValue { $0.isComplete = true }
        server = DNSServer(
            eventLoop: loops.any(), zone: zone, forwarding: forwarding)
        self.sockets = sockets
        address = try #require(sockets.address)
        try await server.serve(sockets)
    }

    func ask(_ name: String) async throws {
        let query = try #require(DNSCodec.encodeQuery(DNSQuestion(name: name, type: .a)))
        try await client.send(query, to: address)
    }

    func response() async throws -> DNSAnswer {
        DNSCodec.decodeAnswer(try await client.receive().bytes)
    }

    /// Responds to the next upstream query with so many addresses, after a response about `decoy`.
    func respond(addresses: UInt8 = 1, decoy: String? = nil) async throws {
        let (bytes, source) = try await upstream.receive()
        let asked = try DNSCodec.decodeQuery(bytes)
        for name in [decoy, asked.question.name].compactMap(\.self) {
            var query = asked
            query.question.name = name
            let records = (0..<addresses).map {
                DNSRecord(name: name, timeToLive: 60, data: .a([192, 0, 2, $0]))
            }
            let response = DNSCodec.encode(DNSAnswer(answers: records), to: query, bytesMax: 9_000)
            try await upstream.send(response, to: source)
        }
    }
}

@Suite(.timeLimit(.minutes(2))) struct DNSForwarderTests {
    @Test func `equal queries share a request, and later ones need none`() async throws {
        try await Rig.with { rig in
            for _ in 0..<3 { try await rig.ask("example.com") }
            try await until { rig.server.statistics.cacheMisses == 3 }
            try await rig.respond()
            for _ in 0..<3 { #expect(try await rig.response().answers.count == 1) }
            try await rig.ask("EXAMPLE.com")
            #expect(try await rig.response().answers.map(\.name) == ["EXAMPLE.com"])
            let statistics = rig.server.statistics
            #expect(statistics.upstreamRequests == ["127.0.0.1": 1])
            #expect(statistics.cacheHits == 1 && statistics.cacheEntries == 1)
            #expect(statistics.responses[0] == 4)
        }
    }

    @Test(arguments: [DNSResponseCode.refused, .serverFailure])
    func `a rejection is passed on only if every server rejects`(_ code: DNSResponseCode)
        async throws
    {
        try await Rig.with(servers: ["127.0.0.1", "127.0.0.1"]) { rig in
            func reject() async throws {
                var (bytes, source) = try await rig.upstream.receive()
                (bytes[2], bytes[3]) = (bytes[2] | 0x80, code.rawValue)
                try await rig.upstream.send(bytes, to: source)
            }
            try await rig.ask("example.com")
            try await reject()
            try await rig.respond()
            #expect(try await rig.response().answers.count == 1)
            try await rig.ask("example.org")
            for _ in 1...2 { try await reject() }
            #expect(try await rig.response().code == code)
        }
    }

    @Test func `repeated queries are counted, and see every change of the zone`() async throws {
        try await Rig.with { rig in
            for last in [1, 2] as [UInt8] {
                let service = ServiceAssignment(clusterIP: "10.96.0.\(last)")
                let row = AssignmentEntry(
                    key: .service("default", "web"), revision: 1, value: .service(service))
                rig.zone.withLockedValue { $0.update(row) }
                for _ in 0..<3 {
                    try await rig.ask("web.default.svc.cluster.local")
                    #expect(
                        try await rig.response().answers.map(\.data) == [.a([10, 96, 0, last])])
                }
            }
            for round in 0..<4 {
                try await rig.ask("example.com")
                if round == 0 { try await rig.respond() }
                #expect(try await rig.response().answers.count == 1)
            }
            let statistics = rig.server.statistics
            #expect(statistics.responses[0] == 10 && statistics.cacheHits == 3)
        }
    }

    @Test func `a response to another question is ignored`() async throws {
        try await Rig.with { rig in
            try await rig.ask("example.com")
            try await rig.respond(decoy: "example.org")
            #expect(try await rig.response().answers.map(\.name) == ["example.com"])
            #expect(rig.server.statistics.upstreamMismatches == 1)
        }
    }

    @Test func `a response above 2,048 bytes gets TC over UDP, and is whole over TCP`() async throws
    {
        try await Rig.with { rig in
            try await rig.ask("example.com")
            try await rig.respond(addresses: 200)
            let cut = try await rig.client.receive().bytes
            #expect(cut.count <= 512 && cut[2] & 0x02 != 0)
            let stream = try await ClientBootstrap(group: loops)
                .connect(to: rig.address) { channel in
                    channel.eventLoop.makeCompletedFuture {
                        try channel.pipeline.syncOperations.addHandler(
                            ByteToMessageHandler(DNSStreamDecoder()))
                        return try NIOAsyncChannel<ByteBuffer, ByteBuffer>(
                            wrappingChannelSynchronously: channel)
                    }
                }
            let query = try #require(DNSCodec.encodeQuery(.init(name: "example.com", type: .a)))
            let whole = try await stream.executeThenClose { inbound, outbound in
                try await outbound.write(ByteBuffer(bytes: [0, UInt8(query.count)] + query))
                return try await inbound.first { _ in true }.map { Array($0.readableBytesView) }
            }
            #expect(DNSCodec.decodeAnswer(whole ?? []).answers.count == 200)
        }
    }

    @Test func `only names of a stub domain go to its servers`() async throws {
        try await Rig.with(servers: [], stubs: ["corp.example": ["127.0.0.1"]]) { rig in
            try await rig.ask("example.com")
            #expect(try await rig.response().code == .serverFailure)
            try await rig.ask("wiki.corp.example")
            try await rig.respond()
            #expect(try await rig.response().answers.count == 1)
        }
    }

    @Test func `a query that loops back is not forwarded again`() async throws {
        try await Rig.with { rig in
            try await rig.ask("example.com")
            try await rig.upstream.send(try await rig.upstream.receive().bytes, to: rig.address)
            #expect(try await rig.response().code == .serverFailure)
            #expect(rig.server.statistics.upstreamRequests == ["127.0.0.1": 1])
            #expect(rig.server.statistics.upstreamFailures == ["127.0.0.1": 1])
        }
    }

    @Test func `a query waits until the zone is complete`() async throws {
        try await Rig.with { rig in
            rig.zone.withLockedValue { $0.isComplete = false }
            try await rig.ask("web.default.svc.cluster.local")
            try await rig.ask("10-0-0-1.default.pod.cluster.local")
            #expect(try await rig.response().answers.count == 1)
            rig.zone.withLockedValue { $0.isComplete = true }
            #expect(try await rig.response().code == .nameError)
        }
    }

    @Test func `a server finishes its queries, and the next one gets those that followed`()
        async throws
    {
        let path = "\(NSTemporaryDirectory())/dns-\(UInt32.random(in: 0 ... .max)).sock"
        let handover = SocketHandover(path: path)
        #expect(handover.take().isEmpty)
        try await Rig.with { old in
            try await old.ask("example.com")
            try await until { old.server.statistics.cacheMisses == 1 }
            async let drained: Void = old.server.drain(within: .minutes(1))
            try await old.respond()
            await drained
            #expect(old.server.statistics.responses[0] == 1)
            #expect(try await old.response().answers.count == 1)
            try await old.ask("10-0-0-1.default.pod.cluster.local")
            let listener = try handover.listen()
            defer { close(listener) }
            Thread.detachNewThread { [descriptors = old.sockets.descriptors] in
                _ = SocketHandover.give(descriptors, through: listener, within: .minutes(1))
            }
            let inherited = try #require(DNSSockets.pairs(of: handover.take()).first)
            await old.server.close()
            try await Rig.with(sockets: inherited) { new in
                let response = try await old.response()
                #expect(response.answers.count == 1 && new.server.statistics.responses[0] == 1)
            }
        }
    }
}
