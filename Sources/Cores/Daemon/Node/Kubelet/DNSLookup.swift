import APIServer
import Base
import JSON
import Objects
import Services

/// What a node's DNS server responds to a client outside the Pod network. Nothing is sent to an
/// upstream server.
struct DNSLookup {
    /// Of the kubelet's pages.
    static let pathPrefix: String = "/stats/dns/"
    private static let types: [Substring: DNSType] = ["A": .a, "PTR": .ptr, "SRV": .srv]
    private static let nameBytesMax: Int = 253

    let zone: DNSZone

    /// - Parameter question: such as `A/web.default`.
    func response(to question: Substring) -> APIResponse {
        let parts: [Substring] = question.splitBytes(separator: "/")
        guard parts.count == 2, let type = Self.types[parts[0]],
            parts[1].utf8.count <= Self.nameBytesMax
        else {
            let message: String =
                "expected /stats/dns/TYPE/NAME, with the type A, PTR or SRV and a name of at most "
                + "\(Self.nameBytesMax) bytes"
            return .status(StatusError(.badRequest, message))
        }
        let json: JSON = result(of: DNSQuestion(name: String(parts[1]), type: type))
        return APIResponse(code: 200, body: json.bytes)
    }

    private func result(of question: DNSQuestion) -> JSON {
        var resolution: DNSZone.Resolution = zone.resolve(question)
        guard !zone.isPremature(resolution) else {
            return ["code": "STARTING", "records": [], "isForwarded": false]
        }
        // A short name that could be public is asked upstream first.
        let isForwarded: Bool = resolution == .forward
        if isForwarded {
            let missing: [UInt8] = [0, 0, 0, DNSResponseCode.nameError.rawValue]
            resolution = zone.resolve(question, client: nil, after: missing) ?? .forward
        }
        switch resolution {
        case .answer(let answer):
            return [
                "code": .string(Self.text(of: answer.code)),
                "records": .array(answer.answers.compactMap(Self.json)),
                "isForwarded": .bool(isForwarded),
            ]
        case .follow(let aliases, _):
            return [
                "code": "NOERROR", "records": .array(aliases.compactMap(Self.json)),
                "isForwarded": true,
            ]
        case .forward: return ["code": "FORWARDED", "records": [], "isForwarded": true]
        }
    }

    private static func text(of code: DNSResponseCode) -> String {
        switch code {
        case .noError: "NOERROR"
        case .formatError: "FORMERR"
        case .serverFailure: "SERVFAIL"
        case .nameError: "NXDOMAIN"
        case .notImplemented: "NOTIMP"
        case .refused: "REFUSED"
        }
    }

    /// The type and data as a zone file has them; nil for a type that cannot be asked for.
    private static func json(_ record: DNSRecord) -> JSON? {
        switch record.data {
        case .a(let octets): .string("A " + octets.map(String.init).joined(separator: "."))
        case .cname(let target): .string("CNAME \(target)")
        case .ptr(let target): .string("PTR \(target)")
        case .srv(let priority, let weight, let port, let target):
            .string("SRV \(priority) \(weight) \(port) \(target)")
        case .aaaa, .ns, .txt, .soa: .none
        }
    }
}
