import Base
import Services
import Testing

@Suite struct DNSPacketCacheTests {
    private static let client = IPv4Address(number: 1)
    private static let name = "web.default.svc.cluster.local"

    private static func query(_ name: String = name, id: UInt8 = 0) -> [UInt8] {
        [id] + (DNSCodec.encodeQuery(DNSQuestion(name: name, type: .a)) ?? []).dropFirst()
    }

    private static func response(
        _ data: [DNSRecord.Data], id: UInt16 = 0, hasOPT: Bool = false, turn: Int = 0
    ) -> [UInt8] {
        let answer = DNSAnswer(answers: data.map { DNSRecord(name: name, timeToLive: 5, data: $0) })
        let query = DNSQuery(id: id, question: DNSQuestion(name: name, type: .a), hasOPT: hasOPT)
        return DNSCodec.encode(answer.rotated(by: turn), to: query, bytesMax: 512)
    }

    private static func addresses(_ count: UInt8) -> [DNSRecord.Data] {
        (0..<count).map { .a([10, 0, 0, $0]) }
    }

    private static func cache(_ response: [UInt8], aging: DNSCache.Aging? = nil) -> DNSPacketCache {
        var cache = DNSPacketCache()
        cache.insert(
            response, to: query(), from: client, origin: .init(zoneVersion: 3, aging: aging))
        return cache
    }

    private static func ask(
        _ cache: DNSPacketCache, _ query: [UInt8] = query(), from client: IPv4Address = client,
        version: UInt64 = 3, turn: Int = 0, at now: Instant = .zero
    ) -> [UInt8]? {
        var cache = cache
        return ask(updating: &cache, query, from: client, version: version, turn: turn, at: now)
    }

    private static func ask(
        updating cache: inout DNSPacketCache, _ query: [UInt8] = query(),
        from client: IPv4Address = client, version: UInt64 = 3, turn: Int = 0, at now: Instant
    ) -> [UInt8]? {
        var bytes: [UInt8] = []
        let hit = query.withUnsafeBytes {
            cache.respond(to: $0, from: client, zoneVersion: version, turn: turn, at: now) {
                bytes += $0
            }
        }
        return hit == nil ? nil : bytes
    }

    @Test(arguments: [0, 1, 3] as [UInt8], [false, true])
    func `a response is repeated as it would be encoded`(count: UInt8, hasOPT: Bool) {
        let cache = Self.cache(Self.response(Self.addresses(count), hasOPT: hasOPT))
        for turn in 0..<5 {
            #expect(
                Self.ask(cache, Self.query(id: 7), turn: turn)
                    == Self.response(Self.addresses(count), id: 0x700, hasOPT: hasOPT, turn: turn))
        }
    }

    @Test func `another client, name or zone gets no response`() {
        let cache = Self.cache(Self.response(Self.addresses(1)))
        #expect(Self.ask(cache) != nil)
        #expect(Self.ask(cache, from: IPv4Address(number: 2)) == nil)
        #expect(Self.ask(cache, Self.query(Self.name.uppercased())) == nil)
        #expect(Self.ask(cache, version: 4) == nil)
        #expect(Self.ask(cache, [0]) == nil)
    }

    @Test func `a forwarded response ages like that of the upstream cache`() throws {
        let query = try DNSCodec.decodeQuery(Self.query())
        var upstream = DNSCache(bytesMax: 1 << 20)
        let received = try UpstreamResponse(Self.response(Self.addresses(2)), to: Self.query())
        upstream.insert(received, to: UpstreamQuery(query), at: .zero)
        func cached(at now: Instant, bytesMax: Int = 512) -> ([UInt8], DNSCache.Aging)? {
            upstream.response(to: UpstreamQuery(query), at: now).map {
                (
                    $0.response.bytes(for: query, bytesMax: bytesMax, ageSeconds: $0.ageSeconds),
                    $0.aging
                )
            }
        }
        let (first, aging) = try #require(cached(at: .zero + .milliseconds(300)))
        var cache = Self.cache(first, aging: aging)
        for milliseconds in [400, 999, 1_000, 1_500, 4_100, 4_999, 5_000] as [Int64] {
            let now = Instant.zero + .milliseconds(milliseconds)
            #expect(Self.ask(updating: &cache, turn: 1, at: now) == cached(at: now)?.0)
        }
        let (truncated, _) = try #require(cached(at: .zero, bytesMax: 70))
        #expect(Self.ask(Self.cache(truncated, aging: aging)) == nil)
    }

    @Test func `a response of an older zone is not kept, and a newer one drops the others`() {
        var cache = Self.cache(Self.response([]))
        let other = Self.query("other")
        cache.insert(Self.response([]), to: other, from: Self.client, origin: .init(zoneVersion: 2))
        #expect(Self.ask(cache, other) == nil)
        cache.insert(Self.response([]), to: other, from: Self.client, origin: .init(zoneVersion: 4))
        #expect(Self.ask(cache, other, version: 4) != nil && Self.ask(cache, version: 4) == nil)
    }

    @Test func `answers that bytes cannot rotate are not kept`() {
        for data in [Self.addresses(100), [.cname("a.b")] + Self.addresses(2)] {
            #expect(Self.ask(Self.cache(Self.response(data))) == nil)
        }
    }

    @Test func `a flood of names cannot grow the cache without bound`() {
        var cache = Self.cache(Self.response([]))
        let large = Self.response([]) + [UInt8](repeating: 0, count: 1_000)
        for number in 0..<5_000 {
            cache.insert(
                large, to: Self.query("n\(number)"), from: Self.client,
                origin: .init(zoneVersion: 3))
        }
        #expect(Self.ask(cache) == nil && Self.ask(cache, Self.query("n4999")) != nil)
    }
}
