import Gossip
import Services

/// A DNS response that the zone makes in place must have the bytes of the general path.
extension FuzzDecoder {
    static let dnsInPlace: FuzzDecoder = FuzzDecoder(
        "dns-in-place", "DNS queries that the zone responds to without decoding them",
        seeds: { DNSSamples.queries },
        check: { bytes in
            var message: [UInt8] = bytes
            guard zone.respond(inPlace: &message) else {
                return message == bytes ? .refused : .broken("a query was changed")
            }
            guard let query = try? DNSCodec.decodeQuery(bytes), query.opcode == 0,
                case .answer(let answer) = zone.resolve(query.question),
                message == DNSCodec.encode(answer, to: query, bytesMax: query.payloadBytesMax)
            else { return .broken("a response differs from that of the general path") }
            return .accepted
        })

    private static let zone: DNSZone = {
        var zone: DNSZone = DNSZone(domain: "cluster.local")
        let service: AssignmentValue = .service(ServiceAssignment(clusterIP: "10.96.0.10"))
        zone.update(AssignmentEntry(key: .service("default", "web"), revision: 1, value: service))
        zone.isComplete = true
        return zone
    }()
}
