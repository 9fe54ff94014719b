import Patterns
import Testing

struct MatchTests {
    /// A pattern, a text, and all matches in it, as Go's `FindAllString` tells them.
    struct Case: Sendable {
        var pattern: String
        var text: String
        var matches: [String]

        init(_ pattern: String, _ text: String, _ matches: [String]) {
            self.pattern = pattern
            self.text = text
            self.matches = matches
        }
    }

    private static let literalsAndClasses = [
        Case("", "", [""]), Case("", "ab", ["", "", ""]), Case("a+", "baaab", ["aaa"]),
        Case("abcd..", "abcdef", ["abcdef"]), Case("x", "y", []),
        Case("a*", "baaab", ["", "aaa", ""]),
        Case("[a-z]+", "abcd", ["abcd"]), Case("[^a-z]+", "ab1234cd", ["1234"]),
        Case(#"[a\-\]z]+"#, "az]-bcz", ["az]-", "z"]), Case("[^\n]+", "abcd\n", ["abcd"]),
        Case("[日本語]+", "日本語日本語", ["日本語日本語"]), Case("日本語+", "日本語語語", ["日本語語語"]),
        Case("[^日]", "a日é", ["a", "é"]), Case("[a-c]*", "日", ["", ""]),
        Case(#"\a\f\n\r\t\v"#, "\u{7}\u{C}\n\r\t\u{B}", ["\u{7}\u{C}\n\r\t\u{B}"]),
        Case("[.]", ".a", ["."]), Case(".", "a\nb", ["a", "b"]), Case("(?s).", "a\n", ["a", "\n"]),
        Case(#"[^\S\s]"#, "abcd", []), Case(#"[^\D[:digit:]]"#, "a1", []),
        Case(##"\!\"\#\_\-\/"##, "!\"#_-/", ["!\"#_-/"]), Case("[]a]+", "a]b", ["a]"]),
        Case("[a-]+", "-a-b", ["-a-"]), Case("[a-b-c]+", "a-c", ["a-c"]),
        Case(#"\x41\x{42}\103\0"#, "ABC\0", ["ABC\0"]),
        Case(#"\Q+|*?{[\E+"#, "+|*?{[[", ["+|*?{[["]),
        Case(#"\Qa.b"#, "axb a.b", ["a.b"]), Case("a{,2}", "aa{,2}", ["a{,2}"]),
        Case("x{2,1", "x{2,1", ["x{2,1"]), Case("a*{", "aa{", ["aa{"]),
        Case(#"\s+"#, "a \t\n\u{B}", [" \t\n"]), Case("[[:space:]]+", " \u{B}", [" \u{B}"]),
        Case(#"\w+"#, "a_1-é", ["a_1"]), Case("[[:^alpha:]x]+", "ax1b", ["x1"]),
        Case("[[:alpha]+", "[:alph", ["[:alph"]), Case("e\u{301}", "e\u{301}", ["e\u{301}"]),
    ]

    private static let choicesAndRepetitions = [
        Case("fo|foo", "foo", ["fo"]), Case("foo|fo", "foo", ["foo"]),
        Case("(|a)*", "aa", ["", "", ""]),
        Case("(|a)+", "aa", ["", "", ""]), Case("(a|)+", "aab", ["aa", ""]),
        Case("a*(|(b))c*", "aacc", ["aacc"]), Case("(a+|b)+", "xabx", ["ab"]),
        Case("a+?", "aaa", ["a", "a", "a"]), Case("a??b", "ab", ["ab"]),
        Case("(?U)a+", "aa", ["a", "a"]),
        Case("(?U)a+?", "aa", ["aa"]), Case("a{2}", "aaaaa", ["aa", "aa"]),
        Case("a{2,}", "a aaaaa", ["aaaaa"]), Case("a{1,3}?b", "aaaab", ["aaab"]),
        Case("a{2,3}", "aaaa", ["aaa"]), Case("(a){0}", "a", ["", ""]),
        Case("(ab){0,2}c", "ababc", ["ababc"]),
        Case("ab*", "abbaab", ["abb", "a", "ab"]), Case("h.*od?", "hello\ngoodbye\n", ["hello"]),
        Case("(?P<year>[0-9]+)-(?<month>[0-9]+)", "on 2026-12", ["2026-12"]),
    ]

    private static let places = [
        Case("^", "ab", [""]), Case("$", "ab", [""]), Case("^bcd", "abcd", []),
        Case("/$", "/abc/", ["/"]),
        Case("(foo|bar)$", "foo\n", []), Case("(?m)^.", "ab\ncd", ["a", "c"]),
        Case("(?m).$", "ab\ncd", ["b", "d"]), Case(#"(?m)\A.|.\z"#, "ab\ncd", ["a", "d"]),
        Case(#"\bfoo\b"#, "nofoo foo that", ["foo"]), Case(#"\b"#, "x y", ["", "", "", ""]),
        Case(#"\b"#, "", []), Case(#"\B"#, "", [""]), Case(#"\B"#, "xx yy", ["", ""]),
        Case("^^^$$$", "", [""]), Case("(?:(?:^).)", "\n", []), Case("a$b", "a\nb", []),
    ]

    private static let lettersAndScripts = [
        Case("(?i)straße", "STRAßE", ["STRAßE"]),
        Case("(?i)[k-l]+", "KkL\u{212A}", ["KkL\u{212A}"]),
        Case(#"(?i)\W"#, "ks\u{17F}", []), Case("(?i)i", "Iiıİ", ["I", "i"]),
        Case("(?i)σ", "Σσς", ["Σ", "σ", "ς"]), Case("(?i:a)b", "AbAB", ["Ab"]),
        Case("a(?i)b|c", "aBC", ["aB", "C"]),
        Case("((?i)a)a", "AaAA", ["Aa"]), Case("(?i-s:A.)", "a\n", []),
        Case("(?i)[^a]", "Aab", ["b"]),
        Case(#"\pL+"#, "aé日1", ["aé日"]), Case(#"\p{Lu}"#, "aÉ", ["É"]),
        Case(#"(?i)\p{Lu}+"#, "aÉ1", ["aÉ"]),
        Case(#"\PL"#, "a1", ["1"]), Case(#"[^\pL\pN]"#, "a1-", ["-"]),
        Case(#"\p{^L}"#, "a1", ["1"]),
        Case(#"\p{Greek}+"#, "abγδ", ["γδ"]), Case(#"[\p{Han}\p{Hiragana}]+"#, "日のa", ["日の"]),
        Case(#"\P{Latin}"#, "aб", ["б"]), Case(#"\p{Any}"#, "\n", ["\n"]),
        Case(#"\p{Uppercase_Letter}\p{Zs}"#, "A\u{A0}", ["A\u{A0}"]),
    ]

    private static let cases = [
        literalsAndClasses, choicesAndRepetitions, places, lettersAndScripts,
    ].flatMap(\.self)

    @Test(arguments: cases.indices)
    func `the matches are those that Go finds`(_ index: Int) throws {
        let example = Self.cases[index]
        let pattern = try Pattern(example.pattern)
        let matches = pattern.allMatches(in: example.text)
        // As scalars, of which strings may differ and be equal.
        #expect(
            matches.map { Array($0.unicodeScalars) }
                == example.matches.map { Array($0.unicodeScalars) }, "\(example)")
        #expect(pattern.matches(example.text) == !example.matches.isEmpty, "\(example)")
        #expect(pattern.firstMatch(in: example.text) == matches.first, "\(example)")
    }

    @Test func `only as many matches are told as are wanted`() throws {
        let pattern = try Pattern("[0-9]+")
        #expect(pattern.allMatches(in: "1 22 333", limit: 2) == ["1", "22"])
        #expect(pattern.allMatches(in: "1 22 333", limit: 0) == [])
    }

    @Test func `patterns of Kubernetes' own resources are read`() throws {
        let label = try Pattern(
            "^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$")
        for name in ["a", "web-1", "a.example.org"] { #expect(label.matches(name)) }
        for name in ["", "-a", "a-", "a..b", "A", "a\n"] { #expect(!label.matches(name)) }
        let path = try Pattern(#"^(?:[-A-Za-z0-9/._~!$&'()*+,;=:]|[%][0-9a-fA-F]{2})+$"#)
        #expect(path.matches("/a%2Fb"))
        #expect(!path.matches("/a%2"))
        let duration = try Pattern("^([0-9]{1,5}(h|m|s|ms)){1,4}$")
        #expect(duration.matches("1h30m"))
        #expect(!duration.matches("1d"))
    }
}
