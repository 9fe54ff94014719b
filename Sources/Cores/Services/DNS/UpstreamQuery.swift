/// What upstream servers are asked on behalf of a client, and the key of the cache.
///
/// Clients with equal values can share a response. Their EDNS options, such as cookies, belong to
/// one hop and are left out (RFC 6891 §6.1.1).
package struct UpstreamQuery: Hashable, Sendable {
    /// In lower case.
    package let question: DNSQuestion
    private let flags: UInt16
    private let hasOPT: Bool
    private let wantsSignatures: Bool

    package init(_ query: DNSQuery) {
        var question: DNSQuestion = query.question
        question.name = question.name.lowercased()
        self.question = question
        flags =
            (query.recursionDesired ? 0x0100 : 0) | (query.wantsAuthenticData ? 0x0020 : 0)
            | (query.isCheckingDisabled ? 0x0010 : 0)
        hasOPT = query.hasOPT
        wantsSignatures = query.wantsSignatures
    }

    /// The message; nil for a name that the format cannot hold.
    package func bytes(id: UInt16) -> [UInt8]? {
        guard var bytes = DNSCodec.encodeQuery(question) else { return nil }
        bytes.setInteger(id, at: 0)
        bytes.setInteger(flags, at: 2)
        guard hasOPT else { return bytes }
        bytes.appendOPT(wantsSignatures: wantsSignatures)
        return bytes
    }
}

/// The fields of a DNS message, at offsets that the caller has checked.
extension [UInt8] {
    func integer(at offset: Int) -> UInt16 { UInt16(self[offset]) << 8 | UInt16(self[offset + 1]) }

    mutating func setInteger(_ number: UInt16, at offset: Int) {
        self[offset] = UInt8(number >> 8)
        self[offset + 1] = UInt8(number & 0xFF)
    }

    /// One with the highest bit counts as zero (RFC 2181 §8).
    func timeToLive(at offset: Int) -> UInt32 {
        guard self[offset] & 0x80 == 0 else { return 0 }
        return UInt32(integer(at: offset)) << 16 | UInt32(integer(at: offset + 2))
    }

    mutating func setTimeToLive(_ seconds: UInt32, at offset: Int) {
        setInteger(UInt16(seconds >> 16), at: offset)
        setInteger(UInt16(seconds & 0xFFFF), at: offset + 2)
    }

    /// Makes an OPT record the additional section of a message that has none.
    mutating func appendOPT(wantsSignatures: Bool) {
        setInteger(1, at: 10)
        self += [0, 0, 41, 0, 0, 0, 0, wantsSignatures ? 0x80 : 0, 0, 0, 0]
        setInteger(UInt16(DNSCodec.payloadBytesMax), at: count - 8)
    }
}
