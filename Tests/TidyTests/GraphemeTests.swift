import Foundation
import Testing

/// `String`'s own methods work on grapheme clusters, so a tenant can hide a separator from them.
@Suite struct GraphemeTests {
    /// Each with what `Base` has in its place.
    private static let forms = [
        (#"\bhas(Prefix|Suffix)\b"#, "hasBytePrefix or hasByteSuffix"),
        (#"\bsplit\(\s*separator: ""#, "splitBytes"),
        (#"\.(first|last)Index\(of: ""#, "firstByteIndex or lastByteIndex"),
        (#"\.contains\("([^\w*]|\\[nr0\\])"\)"#, "containsBytes"),
        (#"\.(prefix|drop) \{ \$0 != "." \}"#, "prefix(beforeByte:) or suffix(fromByte:)"),
        (#"\.drop(First|Last)\("[^"]*"\.count"#, "dropFirstBytes or dropLastBytes"),
    ]

    private func remedies(for text: String) throws -> [String] {
        try Self.forms.filter { form, _ in
            try NSRegularExpression(pattern: form)
                .firstMatch(in: text, range: NSRange(text.startIndex..., in: text)) != nil
        }.map(\.1)
    }

    /// `Patterns` parses arrays of scalars, and its own tables.
    @Test func `no source file searches or splits text by Character`() throws {
        for file in Repository.sources where !file.isGenerated && file.room != "Patterns" {
            for remedy in try remedies(for: file.text) {
                Issue.record("\(file.path): use \(remedy)")
            }
        }
    }

    @Test(arguments: [
        #"path.hasPrefix("/")"#, "path.split(\n    separator: \"/\")", #"a.lastIndex(of: ":")"#,
        #"name.contains("/")"#, #"a.prefix { $0 != "/" }"#, #"a.dropFirst("ab".count)"#,
    ])
    func `each form is found`(line: String) throws {
        #expect(try remedies(for: line).count == 1)
    }
}
