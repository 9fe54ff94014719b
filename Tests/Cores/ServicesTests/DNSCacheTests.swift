import Base
import Services
import Testing

/// Queries for upstream servers, and their responses byte by byte.
private enum Wire {
    static func query(_ name: String = "www.example.com", id: UInt16 = 7) -> DNSQuery {
        DNSQuery(id: id, question: DNSQuestion(name: name, type: .a))
    }

    static func sent(_ query: DNSQuery = query()) -> [UInt8] {
        UpstreamQuery(query).bytes(id: 0x0102) ?? []
    }

    static func number(_ value: UInt32) -> [UInt8] { IPv4Address(number: value).octets }

    static func record(_ type: UInt8, ttl: UInt32, _ data: [UInt8]) -> [UInt8] {
        [0xC0, 12, 0, type, 0, 1] + number(ttl) + [0, UInt8(data.count)] + data
    }

    static func address(ttl: UInt32) -> [UInt8] { record(1, ttl: ttl, [192, 0, 2, 1]) }
    static let alias = record(5, ttl: 100, [3] + Array("a b".utf8) + [0])

    static func soa(ttl: UInt32, minimum: UInt32) -> [UInt8] {
        record(6, ttl: ttl, [UInt8](repeating: 0, count: 18) + number(minimum))
    }

    static func opt(code: UInt8 = 0, flags: UInt8 = 0) -> [UInt8] {
        [0, 0, 41, 4, 208, code, 0, flags, 0, 0, 0]
    }

    static func message(
        id: [UInt8] = [1, 2], flags: [UInt8] = [0x81, 0x80], name: String = "www.example.com",
        _ answers: [[UInt8]] = [], authority: [[UInt8]] = [], additional: [[UInt8]] = []
    ) -> [UInt8] {
        let sections = [answers, authority, additional]
        let question = DNSCodec.encodeQuery(query(name).question)?.dropFirst(12) ?? []
        let header = id + flags + [0, 1] + sections.flatMap { [0, UInt8($0.count)] }
        return header + question + sections.joined().joined()
    }

    static func response(_ bytes: [UInt8]) throws -> UpstreamResponse {
        try UpstreamResponse(bytes, to: sent())
    }
}

@Suite struct UpstreamResponseTests {
    @Test func `the flags of a query pass upstream and set it apart, its case does not`() throws {
        var client = Wire.sent()
        client[3] = 0x30
        client[11] = 1
        let cookie: [UInt8] = [0, 10, 0, 8, 1, 2, 3, 4, 5, 6, 7, 8]
        let signed = try DNSCodec.decodeQuery(
            client + [0, 0, 41, 16, 0, 0, 0, 0x80, 0, 0, 12] + cookie)
        #expect(Wire.sent(signed) == client + Wire.opt(flags: 0x80))
        let flags: [WritableKeyPath<DNSQuery, Bool>] = [
            \.recursionDesired, \.hasOPT, \.wantsSignatures, \.isCheckingDisabled,
            \.wantsAuthenticData,
        ]
        for flag in flags {
            var other = signed
            other[keyPath: flag].toggle()
            #expect(UpstreamQuery(other) != UpstreamQuery(signed))
        }
        #expect(UpstreamQuery(Wire.query("WwW.example.COM", id: 9)) == UpstreamQuery(Wire.query()))
    }

    private static let node: [UInt8] = [192, 0, 2, 5]
    private static let loopback = Wire.record(1, ttl: 0, [127, 0, 1, 1])
    private static let own = Wire.record(1, ttl: 0, node)
    /// With nil, the response stays as it is.
    private static let madeUp: [(name: String, flags: UInt8, [[UInt8]], [[UInt8]]?)] = [
        ("node1", 0x85, [loopback], [own]),
        ("node1.local", 0x85, [Wire.record(1, ttl: 0, [10, 244, 1, 1]), own], [own]),
        ("node1", 0x85, [Wire.record(28, ttl: 0, [0xFE, 0x80] + Array(1...14))], []),
        ("node1", 0x85, [Wire.record(28, ttl: 0, Array(repeating: 0, count: 15) + [1])], []),
        ("nas", 0x85, [Wire.address(ttl: 0)], nil),
        ("a.LocalHost", 0x85, [loopback], nil),
        ("localhost.localdomain", 0x85, [loopback], nil),
        ("forwarded.example", 0x81, [loopback], nil),
        ("2.0.0.127.blocklist.example", 0x85, [Wire.record(1, ttl: 60, [127, 0, 0, 2])], nil),
    ]

    @Test(arguments: madeUp)
    func `what the node's resolver says of its own machine becomes the node's address`(
        name: String, flags: UInt8, answers: [[UInt8]], expected: [[UInt8]]?
    ) throws {
        var query = Wire.query(name, id: 0x0102)
        query.hasOPT = true
        func message(_ answers: [[UInt8]]) -> [UInt8] {
            Wire.message(flags: [flags, 0x80], name: name, answers, additional: [Wire.opt()])
        }
        let response = try UpstreamResponse(message(answers), to: Wire.sent(query))
            .forOtherHosts(than: try #require(IPv4Address("192.0.2.5")), to: Wire.sent(query))
        #expect(response.bytes(for: query, bytesMax: 512) == message(expected ?? answers))
    }

    private static let mismatches: [(String, [UInt8])] = [
        ("nothing", []),
        ("another ID", Wire.message(id: [1, 3])),
        ("a query", Wire.message(flags: [0x01, 0])),
        ("another opcode", Wire.message(flags: [0xA9, 0x80])),
        ("another name", Wire.message(name: "www.example.org")),
        ("another type", Wire.message().dropLast(3) + [28, 0, 1]),
        ("another class", Wire.message().dropLast() + [3]),
        ("NXDOMAIN without a question", [1, 2, 0x81, 0x83, 0, 0, 0, 0, 0, 0, 0, 0]),
        ("half a record", Wire.message([Wire.address(ttl: 5)]).dropLast()),
        ("OPT as an answer", Wire.message([Wire.opt()])),
    ]

    @Test("what does not match the query is rejected", arguments: mismatches.indices)
    func mismatch(_ index: Int) {
        let (title, bytes) = Self.mismatches[index]
        #expect(throws: DecodeError.self, "\(title)") { try Wire.response(bytes) }
    }

    @Test func `a rejection without a question gets one`() throws {
        let response = try Wire.response([1, 2, 0x81, 0x85, 0, 0, 0, 0, 0, 0, 0, 0])
        #expect(
            response.bytes(for: Wire.query(), bytesMax: 512)
                == Wire.message(id: [0, 7], flags: [0x81, 0x85]))
    }

    private static let nxdomain: [UInt8] = [0x81, 0x83]
    private static let lifetimes: [(String, [UInt8], UInt32)] = [
        ("the least TTL", Wire.message([Wire.alias, Wire.address(ttl: 60)]), 60),
        ("a long TTL", Wire.message([Wire.address(ttl: 86_400)]), 300),
        ("a TTL with the highest bit", Wire.message([Wire.address(ttl: 1 << 31)]), 0),
        ("OPT has no TTL", Wire.message([Wire.address(ttl: 9)], additional: [Wire.opt()]), 9),
        ("BADVERS", Wire.message([Wire.address(ttl: 9)], additional: [Wire.opt(code: 1)]), 0),
        ("NXDOMAIN", Wire.message(flags: nxdomain, authority: [Wire.soa(ttl: 99, minimum: 8)]), 8),
        ("NODATA", Wire.message(authority: [Wire.soa(ttl: 6, minimum: 99)]), 6),
        ("a long negative TTL", Wire.message(authority: [Wire.soa(ttl: 900, minimum: 900)]), 30),
        ("NXDOMAIN without SOA", Wire.message(flags: nxdomain), 0),
        ("an alias to nothing without SOA", Wire.message([Wire.alias]), 0),
        ("SERVFAIL", Wire.message(flags: [0x81, 0x82], [Wire.address(ttl: 9)]), 0),
        ("TC", Wire.message(flags: [0x83, 0x80], [Wire.address(ttl: 9)]), 0),
    ]

    @Test("a response says how long it may be cached", arguments: lifetimes.indices)
    func lifetime(_ index: Int) throws {
        let (title, bytes, seconds) = Self.lifetimes[index]
        #expect(try Wire.response(bytes).lifetimeSeconds == seconds, "\(title)")
    }

    @Test func `a cached response has the client's ID and case, and aged TTLs`() throws {
        let response = try Wire.response(
            Wire.message(
                flags: [0x85, 0x80], name: "WWW.example.com", [Wire.address(ttl: 60)],
                authority: [Wire.soa(ttl: 900, minimum: 50)], additional: [Wire.opt(flags: 0x80)]))
        #expect(
            response.bytes(for: Wire.query("wWw.ExamplE.cOm"), bytesMax: 512, ageSeconds: 20)
                == Wire.message(
                    id: [0, 7], name: "wWw.ExamplE.cOm", [Wire.address(ttl: 40)],
                    authority: [Wire.soa(ttl: 30, minimum: 50)],
                    additional: [Wire.opt(flags: 0x80)]))
    }

    @Test func `a large response passes whole, or in whole records with TC`() throws {
        let records = Array(repeating: Wire.address(ttl: 5), count: 200)
        let response = try Wire.response(Wire.message(records, additional: [Wire.opt()]))
        var query = Wire.query(id: 0x0102)
        query.hasOPT = true
        #expect(
            response.bytes(for: query, bytesMax: 65_535)
                == Wire.message(records, additional: [Wire.opt()]))
        #expect(
            response.bytes(for: query, bytesMax: 1_232)
                == Wire.message(
                    flags: [0x83, 0x80], Array(records.prefix(74)), additional: [Wire.opt()]))
    }

    @Test func `additional records are dropped without TC`() throws {
        let records = Array(repeating: Wire.address(ttl: 5), count: 40)
        let response = try Wire.response(Wire.message([records[0]], additional: records))
        #expect(
            response.bytes(for: Wire.query(id: 0x0102), bytesMax: 512) == Wire.message([records[0]])
        )
    }

    @Test func `a response truncated within a record keeps the whole ones`() throws {
        let record = Wire.address(ttl: 5)
        let cut = Wire.message(flags: [0x83, 0x80], [record, record]).dropLast(3)
        #expect(
            try Wire.response(Array(cut)).bytes(for: Wire.query(id: 0x0102), bytesMax: 512)
                == Wire.message(flags: [0x83, 0x80], [record]))
    }

    @Test func `whatever is accepted fits its limit and is accepted again`() {
        var random = Random(seed: 2_308)
        let valid = Wire.message(
            [Wire.alias, Wire.address(ttl: 5)], authority: [Wire.soa(ttl: 5, minimum: 5)],
            additional: [Wire.opt()])
        for _ in 0..<20_000 {
            var bytes = valid
            for _ in 0...random.below(4) {
                bytes[random.below(bytes.count)] = UInt8(random.below(256))
            }
            guard let response = try? Wire.response(bytes.dropLast(random.below(3))) else {
                continue
            }
            let limit = 44 + random.below(80)
            let served = response.bytes(for: Wire.query(id: 0x0102), bytesMax: limit, ageSeconds: 1)
            #expect(served.count <= limit && (try? Wire.response(served)) != nil, "\(bytes)")
        }
    }
}

@Suite struct DNSCacheTests {
    private func key(_ number: Int) -> UpstreamQuery { UpstreamQuery(Wire.query("n\(number).x")) }

    private func response(ttl: UInt32) throws -> UpstreamResponse {
        try Wire.response(Wire.message([Wire.address(ttl: ttl)]))
    }

    @Test func `an entry ages and expires`() throws {
        var cache = DNSCache(bytesMax: 10_000)
        cache.insert(try response(ttl: 10), to: key(1), at: .zero)
        let ages = [0, 9_999, 10_000].map {
            cache.response(to: key(1), at: .zero + .milliseconds($0))?.ageSeconds
        }
        #expect(ages == [0, 9, nil])
        let size = cache.sizeBytes
        cache.insert(try response(ttl: 10), to: key(1), at: .zero + .seconds(10))
        #expect(cache.count == 1 && cache.sizeBytes == size)
    }

    @Test(arguments: [(0, 60), (10_000, 0)] as [(Int, UInt32)])
    func `nothing is kept without room or without a TTL`(bytesMax: Int, ttl: UInt32) throws {
        var cache = DNSCache(bytesMax: bytesMax)
        cache.insert(try response(ttl: ttl), to: key(1), at: .zero)
        #expect(cache.count == 0 && cache.sizeBytes == 0)
    }

    @Test func `a flood of names stays within the bound and evicts none in use`() throws {
        var cache = DNSCache(bytesMax: 10_000)
        for number in 0..<1_000 {
            cache.insert(try response(ttl: 60), to: key(number), at: .zero)
            let favourite = cache.response(to: key(0), at: .zero)
            #expect(favourite != nil && cache.sizeBytes <= 10_000)
        }
        let kept = [1, 999].map { cache.response(to: key($0), at: .zero) != nil }
        #expect(kept == [false, true])
    }
}
