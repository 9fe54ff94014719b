package import Base

/// An upstream server's response that matches its query (RFC 5452 §9.1).
///
/// It stays in wire form, so that records of every type pass, and serving it again is a copy with
/// a few bytes patched.
package struct UpstreamResponse: Sendable {
    private var bytes: [UInt8]
    private let questionEnd: Int
    /// Where each record but OPT has its TTL, in the order of the message.
    private(set) var timeToLiveOffsets: [UInt16] = []
    /// How long a cache may keep it; zero if not at all.
    package private(set) var lifetimeSeconds: UInt32 = 0

    /// As DNS has no way to withdraw a record, these bound how long a correction takes.
    private static let lifetimeSecondsMax: UInt32 = 300
    private static let negativeLifetimeSecondsMax: UInt32 = 30
    private static let countOffsets: [Int] = [6, 8, 10]
    /// Two root names and five numbers.
    private static let soaBytesMin: Int = 22

    /// What the records say about caching.
    private struct Findings {
        var hasAnswer: Bool = false
        var hasSOA: Bool = false
        var hasExtendedError: Bool = false
    }

    /// - Parameter sent: the message that was sent, from ``UpstreamQuery/bytes(id:)``.
    package init(_ received: [UInt8], to sent: [UInt8]) throws(DecodeError) {
        var reader: DNSCodec.Reader = DNSCodec.Reader(sent)
        try reader.skip(DNSCodec.headerBytes)
        try reader.skipName()
        try reader.skip(4)
        questionEnd = reader.position
        bytes = received
        guard (DNSCodec.headerBytes...Int(UInt16.max)).contains(bytes.count),
            bytes.integer(at: 0) == sent.integer(at: 0), bytes[2] & 0xF8 == 0x80
        else { throw DecodeError(expected: "a response with the query's ID", offset: 0) }
        // A server may leave the question out of a rejection or a truncated response.
        if bytes.integer(at: 4) == 0, !isConclusive {
            bytes = bytes[..<4] + [0, 1, 0, 0, 0, 0, 0, 0] + sent[12..<questionEnd]
        }
        guard hasQuestion(of: sent) else {
            throw DecodeError(expected: "the query's question", offset: DNSCodec.headerBytes)
        }
        let findings: Findings = try readRecords()
        lifetimeSeconds = lifetime(findings)
    }

    /// Whether another server may know better.
    package var isRejection: Bool { code == .refused || code == .serverFailure }

    var messageBytes: Int { bytes.count }

    /// The memory that it needs.
    var sizeBytes: Int { bytes.count + 2 * timeToLiveOffsets.count }

    /// The message for a client whose ``UpstreamQuery`` was sent.
    ///
    /// - Parameter ageSeconds: how long it has been cached; nil if it has just arrived.
    package func bytes(for query: DNSQuery, bytesMax: Int, ageSeconds: UInt32? = nil) -> [UInt8] {
        var message: [UInt8] = bytes
        message.setInteger(query.id, at: 0)
        // Clients that mix the case of a name expect it back (draft-vixie-dnsext-dns0x20).
        for (offset, byte) in zip(DNSCodec.headerBytes + 1..<questionEnd, query.question.name.utf8)
        where Self.lowercased(message[offset]) == Self.lowercased(byte) {
            message[offset] = byte
        }
        if let ageSeconds {
            message[2] &= ~0x04  // A cache is not authoritative.
            for offset in timeToLiveOffsets {
                let seconds: UInt32 = message.timeToLive(at: Int(offset))
                message.setTimeToLive(seconds - min(seconds, ageSeconds), at: Int(offset))
            }
        }
        if message.count > bytesMax { truncate(&message, for: query, bytesMax: bytesMax) }
        return message
    }

    /// Drops the additional section, which needs no TC (RFC 2181 §9), and then whole records.
    private func truncate(_ message: inout [UInt8], for query: DNSQuery, bytesMax: Int) {
        let endMax: Int = bytesMax - (query.hasOPT ? DNSCodec.optBytes : 0)
        let answers: Int = Int(bytes.integer(at: 6))
        let needed: Int = answers + Int(bytes.integer(at: 8))
        let ends: [Int] = timeToLiveOffsets.prefix(needed)
            .map { Int($0) + 6 + Int(bytes.integer(at: Int($0) + 4)) }.filter { $0 <= endMax }
        message.removeSubrange((ends.last ?? questionEnd)...)
        if ends.count < needed { message[2] |= 0x02 }
        message.setInteger(UInt16(min(ends.count, answers)), at: 6)
        message.setInteger(UInt16(max(0, ends.count - answers)), at: 8)
        message.setInteger(0, at: 10)
        if query.hasOPT { message.appendOPT(wantsSignatures: query.wantsSignatures) }
    }

    /// What a resolver on the node itself has responded, as it holds for Pods and other machines.
    ///
    /// For the node's name and those in its `/etc/hosts`, systemd-resolved and dnsmasq make up
    /// authoritative records with a TTL of zero. A loopback address there means the node, and so
    /// does the list of all its interfaces' addresses. `localhost` is each client's own (RFC 6761).
    package func forOtherHosts(than node: IPv4Address, to sent: [UInt8]) -> UpstreamResponse {
        let records: [(type: DNSType, data: [UInt8])] =
            timeToLiveOffsets.prefix(Int(bytes.integer(at: 6))).map(Int.init).map { offset in
                let data: ArraySlice<UInt8> =
                    bytes[(offset + 6)...].prefix(Int(bytes.integer(at: offset + 4)))
                return (DNSType(rawValue: bytes.integer(at: offset - 4)), Array(data))
            }
        let name: [UInt8] = bytes[DNSCodec.headerBytes..<questionEnd - 4].map(Self.lowercased)
        let isLocalhost: Bool = ["\u{9}localhost\0", "\u{9}localhost\u{B}localdomain\0"]
            .contains { name.suffix($0.utf8.count).elementsEqual($0.utf8) }
        guard bytes[2] & 0x04 != 0, isConclusive, !isLocalhost,
            timeToLiveOffsets.allSatisfy({ bytes.timeToLive(at: Int($0)) == 0 }),
            records.allSatisfy({ $0.type == .a || $0.type == .aaaa }),
            records.contains(where: { Self.isLocal($0.data, to: node) })
        else { return self }
        var message: [UInt8] = sent
        message.setInteger(bytes.integer(at: 2), at: 2)
        // The node has no IPv6 address for Pods.
        if records.contains(where: { $0.type == .a }) {
            let record: [UInt8] = [0xC0, 12, 0, 1, 0, 1, 0, 0, 0, 0, 0, 4] + node.octets
            message.insert(contentsOf: record, at: questionEnd)
            message.setInteger(1, at: 6)
        }
        return (try? UpstreamResponse(message, to: sent)) ?? self
    }

    /// Whether an address is the node's, a loopback address, or a link-local one of IPv6.
    private static func isLocal(_ address: [UInt8], to node: IPv4Address) -> Bool {
        guard address.count == 16 else { return address.first == 127 || address == node.octets }
        return address.starts(with: [0xFE, 0x80]) || address.drop { $0 == 0 } == [1]
    }

    // MARK: Reading

    private var code: DNSResponseCode? { DNSResponseCode(rawValue: bytes[3] & 0xF) }
    private var isTruncated: Bool { bytes[2] & 0x02 != 0 }
    /// Whether it tells what the name has, or that there is no such name.
    private var isConclusive: Bool { !isTruncated && (code == .noError || code == .nameError) }

    private static func lowercased(_ byte: UInt8) -> UInt8 {
        (UInt8(ascii: "A")...UInt8(ascii: "Z")).contains(byte) ? byte | 0x20 : byte
    }

    private func hasQuestion(of sent: [UInt8]) -> Bool {
        let nameEnd: Int = questionEnd - 4
        return bytes.count >= questionEnd && bytes.integer(at: 4) == 1
            && bytes[nameEnd..<questionEnd] == sent[nameEnd..<questionEnd]
            && (DNSCodec.headerBytes..<nameEnd).allSatisfy {
                Self.lowercased(bytes[$0]) == Self.lowercased(sent[$0])
            }
    }

    private mutating func readRecords() throws(DecodeError) -> Findings {
        var reader: DNSCodec.Reader = DNSCodec.Reader(bytes)
        reader.position = questionEnd
        var findings: Findings = Findings()
        var end: Int = questionEnd
        var counts: [UInt16] = [0, 0, 0]
        do throws(DecodeError) {
            for (section, offset) in Self.countOffsets.enumerated() {
                for _ in 0..<bytes.integer(at: offset) {
                    try readRecord(&reader, section: section, &findings)
                    end = reader.position
                    counts[section] += 1
                }
            }
        } catch {
            // Some servers truncate within a record.
            guard isTruncated else { throw error }
        }
        for (count, offset) in zip(counts, Self.countOffsets) {
            bytes.setInteger(count, at: offset)
        }
        bytes.removeSubrange(end...)
        return findings
    }

    private mutating func readRecord(
        _ reader: inout DNSCodec.Reader, section: Int, _ findings: inout Findings
    ) throws(DecodeError) {
        try reader.skipName()
        let type: DNSType = DNSType(rawValue: try reader.readInteger())
        let offset: Int = reader.position + 2
        try reader.skip(6)
        let length: Int = Int(try reader.readInteger())
        try reader.skip(length)
        guard type != .opt else {
            guard section == 2 else { throw DecodeError(expected: "no OPT", offset: offset) }
            if bytes[offset] != 0 { findings.hasExtendedError = true }
            return
        }
        timeToLiveOffsets.append(UInt16(offset))
        let asked: DNSType = DNSType(rawValue: bytes.integer(at: questionEnd - 4))
        if section == 0, type == asked || asked == .any { findings.hasAnswer = true }
        guard section == 1, type == .soa, length >= Self.soaBytesMin else { return }
        // The SOA record's TTL is that of the negative response (RFC 2308 §5).
        findings.hasSOA = true
        let minimum: UInt32 = bytes.timeToLive(at: reader.position - 4)
        bytes.setTimeToLive(min(minimum, bytes.timeToLive(at: offset)), at: offset)
    }

    private func lifetime(_ findings: Findings) -> UInt32 {
        let isNegative: Bool = code == .nameError || !findings.hasAnswer
        guard isConclusive, !findings.hasExtendedError, findings.hasSOA || !isNegative else {
            return 0
        }
        let limit: UInt32 = isNegative ? Self.negativeLifetimeSecondsMax : Self.lifetimeSecondsMax
        return timeToLiveOffsets.reduce(limit) { min($0, bytes.timeToLive(at: Int($1))) }
    }
}

extension DNSCodec.Reader {
    /// Unlike ``readName()``, this accepts any byte in a label, as DNS-SD needs (RFC 6763 §4.1).
    fileprivate mutating func skipName() throws(DecodeError) {
        while true {
            let length: Int = Int(try readByte())
            if length == 0 { return }
            if length & 0xC0 == 0xC0 { return try skip(1) }
            guard length <= DNSCodec.labelBytesMax else {
                throw DecodeError(expected: "a label", offset: position - 1)
            }
            try skip(length)
        }
    }
}
