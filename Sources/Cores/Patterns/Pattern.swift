/// A regular expression with the syntax of RE2, which Go's `regexp` reads: no references back to
/// a group and no looking around, and so a search takes time in proportion to the text and to the
/// program, whatever they are.
package struct Pattern: Sendable {
    let program: PatternProgram

    package init(_ source: String) throws(PatternFault) {
        var parser = PatternParser(source)
        program = try parser.parse()
    }

    /// How many instructions a search may take for each byte of a text.
    package var size: Int { program.instructions.count }

    /// Whether the pattern matches the text or any part of it.
    package func matches(_ text: String) -> Bool {
        search(text, findsRange: false).range != nil
    }

    /// The leftmost match; of those that start there, the one that the pattern prefers.
    package func firstMatch(in text: String) -> Substring? {
        allMatches(in: text, limit: 1).first
    }

    /// Matches from left to right that do not overlap, without empty ones right behind another.
    package func allMatches(in text: String, limit: Int = .max) -> [Substring] {
        allMatches(in: text, limit: limit) { _ in }
    }

    /// - Parameter willSearch: hears before each search how many bytes that may have to read.
    package func allMatches<Failure>(
        in text: String, limit: Int = .max, willSearch: (Int) throws(Failure) -> Void
    ) throws(Failure) -> [Substring] {
        var matches: [Substring] = []
        var position = 0
        var end = -1
        while matches.count < limit, position <= text.utf8.count {
            try willSearch(text.utf8.count - position)
            guard let range = search(text, from: position).range else { break }
            if !range.isEmpty || range.lowerBound != end {
                let start = text.utf8.index(text.startIndex, offsetBy: range.lowerBound)
                matches.append(text[start..<text.utf8.index(start, offsetBy: range.count)])
            }
            end = range.upperBound
            position = range.isEmpty ? Self.position(after: end, in: text) : end
        }
        return matches
    }

    private static func position(after position: Int, in text: String) -> Int {
        guard position < text.utf8.count else { return position + 1 }
        let index = text.utf8.index(text.startIndex, offsetBy: position)
        return position + text.unicodeScalars[index].utf8.count
    }

    /// Where the first match from a position on is, in bytes, and how many instructions it took to
    /// know. Without `findsRange` the range tells only that there is one.
    package func search(
        _ text: String, from position: Int = 0, findsRange: Bool = true
    ) -> (range: Range<Int>?, steps: Int) {
        var text = text
        return text.withUTF8 { bytes in
            PatternSearch.run(program, on: bytes, from: position, findsRange: findsRange)
        }
    }
}
