import Base
import Services

/// A hit in the DNS packet cache must have the bytes that encoding the response anew would give.
extension FuzzDecoder {
    static let dnsPacketCache: FuzzDecoder = FuzzDecoder(
        "dns-packet-cache", "DNS queries and upstream responses in the packet cache",
        seeds: { DNSSamples.queries + DNSSamples.answers },
        check: { bytes in checkCaching(ofQuery: bytes).and(checkCaching(ofResponse: bytes)) })

    private static func checkCaching(ofQuery bytes: [UInt8]) -> Outcome {
        var cache: DNSPacketCache = DNSPacketCache()
        // Bytes that are no DNS message must not trap, as a query or as a response.
        cache.insert(bytes, to: bytes, from: client, origin: .init(zoneVersion: 0))
        guard hit(bytes, in: &cache, turn: 1)?.count ?? bytes.count == bytes.count else {
            return .broken("a cached response has another length")
        }
        guard let query = try? DNSCodec.decodeQuery(bytes) else { return .refused }
        let records: [DNSRecord] = (0..<bytes[0] % 40).map {
            DNSRecord(name: query.question.name, timeToLive: 5, data: .a([10, 244, 0, $0]))
        }
        for answer in DNSSamples.replies + [DNSAnswer(answers: records)] {
            func encoded(_ turn: Int) -> [UInt8] {
                DNSCodec.encode(answer.rotated(by: turn), to: query, bytesMax: 512)
            }
            cache = DNSPacketCache()
            cache.insert(encoded(0), to: bytes, from: client, origin: .init(zoneVersion: 0))
            let turn: Int = Int(bytes[1])
            if let found = hit(bytes, in: &cache, turn: turn), found != encoded(turn) {
                return .broken("a cached response differs from the zone's")
            }
            if hit(bytes + [0], in: &cache) != nil { return .broken("another query has a hit") }
        }
        return .accepted
    }

    private static func checkCaching(ofResponse bytes: [UInt8]) -> Outcome {
        var outcome: Outcome = .refused
        for packet in DNSSamples.queries {
            guard let query = try? DNSCodec.decodeQuery(packet),
                let sent = UpstreamQuery(query).bytes(id: 0),
                let response = try? UpstreamResponse(bytes, to: sent)
            else { continue }
            var upstream: DNSCache = DNSCache(bytesMax: 1 << 20)
            upstream.insert(response, to: UpstreamQuery(query), at: .zero)
            guard let first = upstream.response(to: UpstreamQuery(query), at: .zero) else {
                continue
            }
            var cache: DNSPacketCache = DNSPacketCache()
            cache.insert(
                response.bytes(for: query, bytesMax: 512, ageSeconds: 0), to: packet, from: client,
                origin: .init(zoneVersion: 0, aging: first.aging))
            for milliseconds: Int64 in [0, 1_500, 4_000, 29_000, 100_000_000] {
                let now: Instant = .zero + .milliseconds(milliseconds)
                guard let found = hit(packet, in: &cache, at: now) else { continue }
                guard let age = upstream.response(to: UpstreamQuery(query), at: now)?.ageSeconds,
                    found == response.bytes(for: query, bytesMax: 512, ageSeconds: age)
                else { return .broken("a cached response is wrong after \(milliseconds) ms") }
                outcome = .accepted
            }
        }
        return outcome
    }

    private static let client: IPv4Address = IPv4Address(number: 1)

    private static func hit(
        _ query: [UInt8], in cache: inout DNSPacketCache, turn: Int = 0, at now: Instant = .zero
    ) -> [UInt8]? {
        var response: [UInt8] = []
        let isHit: Bool = query.withUnsafeBytes { bytes in
            cache.respond(to: bytes, from: client, zoneVersion: 0, turn: turn, at: now) {
                response += $0
            } != nil
        }
        return isHit ? response : nil
    }
}
