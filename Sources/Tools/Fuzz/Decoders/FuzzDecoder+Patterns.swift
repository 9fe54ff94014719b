import Patterns

/// Regular expressions, which schemas of clients hold.
extension FuzzDecoder {
    static let pattern = FuzzDecoder(
        "pattern", "regular expressions: one on the first line, and a text on the others",
        isText: true,
        tokens: [
            "(", ")", "(?:", "(?i)", "(?P<n>", "|", "*", "+?", "{2}", "{0,9}", "{1000}", "[", "]",
            "[^", "[:alpha:]", "-", "\\d", "\\W", "\\pL", "\\p{Greek}", "\\b", "\\Q", "\\E", "^",
            "$", ".", "\\x{10FFFF}", "\n",
        ],
        seeds: {
            [
                "^[a-z0-9]([-a-z0-9]*[a-z0-9])?$\nweb-1", "(a*)*b\naaaaaaaaaaaaaaaaaaaa",
                "(?i)\\bstra(ß|ss)e\\b\nHauptstraße, STRASSE", "[\\p{Han}\\W]{2,5}?x|$\n日本語x",
                "(?m:^)(?P<n>[[:alpha:]]+)\\x20\\Q.*\\E\na\nb .*",
            ].map { Array($0.utf8) }
        },
        check: { bytes in
            guard let input = String(validating: bytes, as: UTF8.self) else { return .refused }
            let source = input.unicodeScalars.prefix { $0 != "\n" }
            guard let pattern = try? Pattern(String(source)) else { return .refused }
            // A large program takes long for a long text.
            let text = String(input.unicodeScalars.dropFirst(source.count + 1).prefix(50))
            let search = pattern.search(text)
            guard pattern.matches(text) == (search.range != nil) else {
                return .broken("there is a match, and there is none")
            }
            guard search.steps <= (text.utf8.count + 1) * (PatternLimits.instructionsMax + 1) else {
                return .broken("\(search.steps) steps")
            }
            return .accepted
        })
}
