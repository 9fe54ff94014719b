import Base
import Testing

/// Each method against the same operation on an array of bytes.
@Suite struct ByteTextTests {
    /// With a prepended mark, a combining mark, NUL, CRLF, and other spellings of "K" and "é".
    private static let pieces = [
        "a", "K", "/", "/", ".", "..", "\u{600}", "\u{301}", "\0", "\r", "\n", "\u{212A}", "é", "e",
    ]

    private func text(_ random: inout Random, piecesMax: Int = 9) -> String {
        (0..<random.below(piecesMax)).map { _ in Self.pieces[random.below(Self.pieces.count)] }
            .joined()
    }

    @Test(arguments: 1...5 as ClosedRange<UInt64>)
    func `text is searched, cut and compared by its bytes`(seed: UInt64) {
        var random = Random(seed: seed)
        for _ in 0..<1_000 {
            let (text, other) = (text(&random), text(&random, piecesMax: 3))
            let (bytes, part) = (Array(text.utf8), Array(other.utf8))
            #expect(text.hasBytePrefix(other) == bytes.starts(with: part))
            #expect(text.hasByteSuffix(other) == bytes.reversed().starts(with: part.reversed()))
            #expect(text.containsBytes(other) == (part.isEmpty || bytes.contains(part)))
            #expect(text.isExactly(other) == (bytes == part))
            #expect((ExactText(text) < ExactText(other)) == bytes.lexicographicallyPrecedes(part))
            #expect(Array((other + text).dropFirstBytes(part.count).utf8) == bytes)
            #expect(Array((text + other).dropLastBytes(part.count).utf8) == bytes)
            #expect(Array(text.prefix(beforeByte: "/").utf8) == Array(bytes.prefix { $0 != 47 }))
            #expect(Array(text.suffix(fromByte: "/").utf8) == Array(bytes.drop { $0 != 47 }))
            let last = text.lastByteIndex(of: "/").map { text[..<$0].utf8.count }
            #expect(last == bytes.lastIndex(of: 47))
            let (limit, omits) = (random.below(4), random.chance(0.5))
            for separator in ["/", "\n"] as [Unicode.Scalar] {
                let found = text.splitBytes(
                    separator: String(separator), maxSplits: limit, omittingEmptySubsequences: omits
                )
                let expected = bytes.split(
                    separator: UInt8(ascii: separator), maxSplits: limit,
                    omittingEmptySubsequences: omits)
                #expect(found.map { Array($0.utf8) } == expected.map(Array.init))
            }
        }
    }

    @Test(arguments: [
        ("\u{E9}", "e\u{301}"), ("K", "\u{212A}"), ("q\u{307}\u{323}", "q\u{323}\u{307}"),
    ])
    func `normalizations differ`(left: String, right: String) {
        #expect(left == right && !left.isExactly(right))
        #expect(Set([left, right].map(ExactText.init)).count == 2)
    }

    @Test(arguments: 1...5 as ClosedRange<UInt64>)
    func `a path is valid if the kernel would stay below its start`(seed: UInt64) {
        var random = Random(seed: seed)
        for _ in 0..<2_000 {
            let text = text(&random)
            let bytes = Array(text.utf8)
            let names = bytes.split(separator: 47).map(Array.init).filter { $0 != [46] }
            let isValid = bytes.first != 47 && !bytes.contains(0) && !names.contains([46, 46])
            let path = try? RelativePath(validating: text)
            #expect(path?.components.map { Array($0.utf8) } == (isValid ? names : nil))
        }
    }

    @Test func `a path has at most 4,096 bytes`() {
        #expect(throws: RelativePath.Fault.tooLong) {
            try RelativePath(validating: String(repeating: "a/", count: 2_049))
        }
    }
}
