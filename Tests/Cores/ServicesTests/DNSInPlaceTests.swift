import Base
import Gossip
import Services
import Testing

@Suite struct DNSInPlaceTests {
    private static func zone(_ domain: String = SampleZone.domain) -> DNSZone {
        var zone = DNSZone(domain: domain)
        for entry in SampleZone.services + SampleZone.pods { zone.update(entry) }
        zone.isComplete = true
        return zone
    }

    private static func query(_ name: String, _ type: DNSType = .a) -> [UInt8] {
        DNSCodec.encodeQuery(DNSQuestion(name: name, type: type)) ?? []
    }

    /// Also compares the response with that of the general path.
    private static func isInPlace(_ bytes: [UInt8], _ zone: DNSZone) throws -> Bool {
        var message = bytes
        guard zone.respond(inPlace: &message) else {
            try #require(message == bytes)
            return false
        }
        let query = try DNSCodec.decodeQuery(bytes)
        for client in [nil, "10.244.3.3"] {
            var expected: [UInt8]?
            if query.opcode == 0,
                case .answer(let answer) = zone.resolve(query.question, client: client)
            {
                expected = DNSCodec.encode(answer, to: query, bytesMax: query.payloadBytesMax)
            }
            try #require(message == expected, "\(query)")
        }
        return true
    }

    @Test(
        arguments: [
            "web.default.svc", "WEB.Default.SVC", "missing.default.svc", "example.com.default.svc",
            "example.com.svc", "default.svc", "web.svc", "example.com",
        ], [DNSType.a, .aaaa])
    func `a cluster IP and the names of a search path need no decoding`(name: String, type: DNSType)
        throws
    {
        #expect(try Self.isInPlace(Self.query("\(name).cluster.local", type), Self.zone()))
    }

    @Test func `a zone that is not complete denies nothing`() throws {
        var zone = Self.zone()
        zone.isComplete = false
        #expect(try !Self.isInPlace(Self.query("missing.default.svc.cluster.local"), zone))
    }

    @Test func `a domain that starts beyond byte 255 is pointed to`() throws {
        let labels = [63, 63, 63, 56].map { String(repeating: "a", count: $0) }
        #expect(
            try Self.isInPlace(Self.query(labels.joined(separator: ".") + ".k"), Self.zone("k")))
    }

    @Test(arguments: [
        "cluster.local", "k", "svc", "dns.dns", "a-long-domain.example.internal", "Cluster.Local",
        "cluster.local.", "", "arpa", "in-addr.arpa",
        [63, 63, 63, 55].map { String(repeating: "d", count: $0) }.joined(separator: "."),
    ])
    func `generated and damaged queries get the bytes of the general path`(domain: String) throws {
        let zone = Self.zone(domain)
        let words =
            SampleZone.services.map(\.key.name) + [
                "default", "other", "svc", "pod", "dns", "ns", "hostmaster", "dns-version", "_http",
                "_tcp", "web-0", "10-244-1-5", "in-addr", "x", String(repeating: "y", count: 63),
            ]
        let types = DNSText.types.values.sorted { $0.rawValue < $1.rawValue }
        var random = Random(seed: 1)
        var count = 0
        for _ in 0..<20_000 {
            let labels = (0..<random.below(4)).map { _ in words[random.below(words.count)] }
            let middle = ["default.svc.", "default.svc.", "svc.", "", "x"][random.below(5)]
            var name = labels.map { "\($0)." }.joined() + middle + domain
            if random.chance(0.2) { name = name.uppercased() }
            var bytes = Self.query(name, types[random.below(types.count)])
            guard !bytes.isEmpty else { continue }
            bytes[0] = UInt8(random.below(256))
            if random.chance(0.5) {
                bytes[11] = 1
                bytes += [0, 0, 41, UInt8(random.below(8)), 0, 0, 0, 0x80, 0, 0, 4, 0, 10, 0, 0]
            }
            if random.chance(0.4) { bytes[random.below(bytes.count)] ^= 1 << random.below(8) }
            if random.chance(0.1) { bytes.removeLast(random.below(bytes.count)) }
            if random.chance(0.1) { bytes.append(0) }
            if try Self.isInPlace(bytes, zone) { count += 1 }
        }
        if domain == SampleZone.domain { #expect(count > 5_000) }
    }
}
