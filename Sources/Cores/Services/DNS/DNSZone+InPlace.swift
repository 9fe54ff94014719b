import Base
import Gossip

/// The most common queries, without decoding them: those for a Service's cluster IP, and for the
/// missing names that a search path produces. This is as quick as the ``DNSPacketCache``, so it
/// does not matter whether a name was asked before, or when the zone last changed.
///
/// Invariant: a response has the bytes that ``DNSCodec`` makes of ``resolve(_:client:)``, for any
/// client.
extension DNSZone {
    /// Turns a query into its response. Returns false, and changes nothing, if the query needs
    /// the general path.
    package func respond(inPlace message: inout [UInt8]) -> Bool {
        guard isComplete, let nameEnd = Self.nameEnd(inQuery: message),
            let domainStart = domainStart(in: message, nameEnd: nameEnd),
            let found = find(message, domainStart: domainStart)
        else { return false }
        let type: DNSType = DNSType(rawValue: message.integer(at: nameEnd + 1))
        if case .address = found, type == .srv { return false }
        message.removeLast(message.count - nameEnd - 5)
        message[2] = 0x84 | message[2] & 0x01
        message[3] = 0x80
        if case .address(let address) = found, type == .a || type == .any {
            message[7] = 1
            message += Self.addressStart
            withUnsafeBytes(of: address.number.bigEndian) { message += $0 }
        } else {
            if case .missing = found { message[3] |= DNSResponseCode.nameError.rawValue }
            message[9] = 1
            let start: Int = message.count
            message += Self.authority
            // The domain may start beyond byte 255.
            for offset in Self.authorityPointers {
                message[start + offset] |= UInt8(domainStart >> 8)
                message[start + offset + 1] = UInt8(domainStart & 0xFF)
            }
        }
        if message[11] == 1 { message += Self.opt }
        return true
    }

    private enum Found {
        case missing
        /// A name without records.
        case empty
        case address(IPv4Address)
    }

    private func find(_ message: [UInt8], domainStart: Int) -> Found? {
        // Where the three labels before the domain start; zero for one that is not there.
        var (service, namespace, kind): (Int, Int, Int) = (0, 0, 0)
        var cursor: Int = DNSCodec.headerBytes
        while cursor < domainStart {
            (service, namespace, kind) = (namespace, kind, cursor)
            cursor += 1 + Int(message[cursor])
        }
        guard cursor == domainStart, kind > 0 else { return nil }
        switch Self.text(message, kind..<domainStart) {
        case "svc": break
        // The last two share a suffix with a name in the SOA record, which is compressed further.
        case "pod", "dns-version", "dns", "hostmaster": return nil
        default: return .missing
        }
        guard namespace > 0 else { return .empty }
        let space: String = Self.text(message, namespace..<kind)
        guard service > 0 else { return namespaces[space] == nil ? .missing : .empty }
        let name: Name = Name(namespace: space, name: Self.text(message, service..<namespace))
        guard let assignment = services[name] else { return .missing }
        guard service == DNSCodec.headerBytes, assignment.externalName == nil else { return nil }
        return assignment.clusterIP.flatMap { IPv4Address($0) }.map { .address($0) }
    }

    /// Nil for a name outside the domain. Also for a domain that reverse names may be in, or that
    /// is too long for the names in the SOA record.
    private func domainStart(in message: [UInt8], nameEnd: Int) -> Int? {
        let start: Int = nameEnd - domain.utf8.count - 1
        guard start > DNSCodec.headerBytes, (1...240).contains(domain.utf8.count),
            Self.text(message, start..<nameEnd) == domain, !domain.hasByteSuffix("arpa")
        else { return nil }
        return start
    }

    /// Where the question's name has its final zero, if this is a standard query of class IN with
    /// an uncompressed name and no record but OPT.
    private static func nameEnd(inQuery message: [UInt8]) -> Int? {
        guard message.count > DNSCodec.headerBytes, message[2] & 0xF8 == 0,
            message.integer(at: 4) == 1, message.integer(at: 6) == 0, message.integer(at: 8) == 0,
            message.integer(at: 10) <= 1
        else { return nil }
        var end: Int = DNSCodec.headerBytes
        while case let length = Int(message[end]), length > 0 {
            guard length <= DNSCodec.labelBytesMax, end + length + 1 < message.count,
                (end + 1...end + length).allSatisfy({ DNSCodec.isLabelByte(message[$0]) })
            else { return nil }
            end += length + 1
        }
        let rest: Int = message.count - end - 5
        guard end - DNSCodec.headerBytes < DNSCodec.nameBytesMax, rest >= 0,
            message.integer(at: end + 3) == 1
        else { return nil }
        if message[11] == 0 { return end }
        guard rest >= DNSCodec.optBytes, message[end + 5] == 0,
            message.integer(at: end + 6) == DNSType.opt.rawValue,
            Int(message.integer(at: end + 14)) <= rest - DNSCodec.optBytes
        else { return nil }
        return end
    }

    /// The labels in a range, in lower case and joined by dots.
    private static func text(_ message: [UInt8], _ range: Range<Int>) -> String {
        String(unsafeUninitializedCapacity: range.count - 1) { text in
            var dot: Int = range.lowerBound + 1 + Int(message[range.lowerBound])
            for (index, position) in zip(text.indices, range.dropFirst()) {
                let byte: UInt8 = message[position]
                let isUppercase: Bool = byte &- UInt8(ascii: "A") < 26
                text[index] = position == dot ? UInt8(ascii: ".") : isUppercase ? byte + 32 : byte
                if position == dot { dot += 1 + Int(byte) }
            }
            return range.count - 1
        }
    }

    /// An A record for the question's name, without the address.
    private static let addressStart: [UInt8] = encode(
        [DNSRecord(name: "x", timeToLive: timeToLive, data: .a([0, 0, 0, 0]))]
    ).dropLast(4)
    /// The SOA record of any domain, once its pointers lead there.
    private static let authority: [UInt8] = encode([DNSZone(domain: "x").startOfAuthority])
    private static let authorityPointers: [Int] = authority.indices.filter { authority[$0] == 0xC0 }
    private static let opt: [UInt8] = encode([], hasOPT: true)

    /// What follows the question for the name `x` in a response.
    private static func encode(_ records: [DNSRecord], hasOPT: Bool = false) -> [UInt8] {
        let question: DNSQuestion = DNSQuestion(name: "x", type: .a)
        let query: DNSQuery = DNSQuery(id: 0, question: question, hasOPT: hasOPT)
        let bytes: [UInt8] = DNSCodec.encode(DNSAnswer(answers: records), to: query, bytesMax: 512)
        return Array(bytes.dropFirst(DNSCodec.headerBytes + 7))
    }
}
