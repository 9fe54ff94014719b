package import Base

/// Finds `"nodeName":"NAME"` in the text of a Pod without parsing it. A node does that for every
/// Pod at its start and with every change, so it looks for the rare capital N, 8 bytes at a time.
package struct NodeMention: Sendable {
    private let wanted: [UInt8]

    private static let capital: UInt8 = UInt8(ascii: "N")
    /// Where the capital is in `wanted`. At least 8 bytes follow it, so it is in a whole word.
    private static let lead: Int = 5
    private static let ones: UInt64 = 0x0101_0101_0101_0101

    package init(of name: MachineName) { wanted = Array("\"nodeName\":\"\(name)\"".utf8) }

    package func isFound(in bytes: [UInt8]) -> Bool {
        bytes.withUnsafeBytes { text in
            for offset in stride(from: 0, through: text.count - 8, by: 8) {
                let word: UInt64 =
                    text.loadUnaligned(fromByteOffset: offset, as: UInt64.self)
                    ^ (Self.ones &* UInt64(Self.capital))
                // Nonzero when a byte of the word is zero (Warren, "Hacker's Delight", §6-1).
                guard (word &- Self.ones) & ~word & (Self.ones &* 0x80) != 0 else { continue }
                for index in offset..<offset + 8
                where text[index] == Self.capital && index >= Self.lead {
                    if text[(index - Self.lead)...].starts(with: wanted) { return true }
                }
            }
            return false
        }
    }
}
