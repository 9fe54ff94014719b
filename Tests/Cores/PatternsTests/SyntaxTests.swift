import Patterns
import Testing

struct SyntaxTests {
    /// What is no pattern, and what Go says of it.
    private static let faults = [
        ("*", "missing argument to repetition operator: `*`"),
        ("a|+?", "missing argument to repetition operator: `+?`"),
        (#"\Q\E*"#, "missing argument to repetition operator: `*`"),
        ("(a", "missing closing ): `(a`"), ("(a|b|", "missing closing ): `(a|b|`"),
        ("abc)", "unexpected ): `abc)`"), ("x[a-z", "missing closing ]: `[a-z`"),
        ("[]", "missing closing ]: `[]`"), ("[z-a]", "invalid character class range: `z-a`"),
        ("[[:foo:]]", "invalid character class range: `[:foo:]`"),
        (#"\pX"#, "invalid character class range: `\\pX`"),
        (#"a\p{Foo}"#, "invalid character class range: `\\p{Foo}`"),
        (#"\p{Greek"#, "invalid character class range: `\\p{Greek`"),
        (#"abc\"#, "trailing backslash at end of expression: ``"),
        ("a**", "invalid nested repetition operator: `**`"),
        ("a{2}{3}b", "invalid nested repetition operator: `{2}{3}`"),
        ("a++", "invalid nested repetition operator: `++`"),
        (#"\x"#, "invalid escape sequence: `\\x`"), (#"\xg1"#, "invalid escape sequence: `\\xg1`"),
        (#"\x{110000}"#, "invalid escape sequence: `\\x{110000`"),
        (#"(a)\1"#, "invalid escape sequence: `\\1`"), (#"\Z"#, "invalid escape sequence: `\\Z`"),
        (#"\C"#, "invalid escape sequence: `\\C`"), (#"[a-\d]"#, "invalid escape sequence: `\\d`"),
        ("a(?=b)", "invalid or unsupported Perl syntax: `(?=`"),
        ("a(?!b)", "invalid or unsupported Perl syntax: `(?!`"),
        ("(?i-)a", "invalid or unsupported Perl syntax: `(?i-)`"),
        ("(?<=a)b", "invalid named capture: `(?<=a)b`"),
        ("(?P<x y>a)", "invalid named capture: `(?P<x y>`"),
        ("(?P<>a)", "invalid named capture: `(?P<>`"),
        ("x{1001}", "invalid repeat count: `{1001}`"),
        ("x{2,1}", "invalid repeat count: `{2,1}`"),
        ("x{1,9876543210}", "invalid repeat count: `{1,9876543210}`"),
        ("((x{100}){11})", "invalid repeat count: `{11}`"),
    ]

    @Test(arguments: faults)
    func `a fault is told in Go's words`(_ source: String, _ message: String) {
        let fault = #expect(throws: PatternFault.self) { try Pattern(source) }
        #expect(fault?.description == "error parsing regexp: \(message)")
    }

    @Test(
        arguments: [
            ("(", 1_001, PatternFault.Reason.tooDeep), ("(a{1000})", 101, .tooLarge),
            ("a{0}", 100_001, .tooLarge), ("|", 100_001, .tooLarge),
            (#"\p{Common}"#, 1_000, .tooLarge), ("(?i)[\u{100}-\u{1E900}]", 100, .tooLarge),
        ])
    func `what costs too much is refused`(
        _ part: String, _ count: Int, _ reason: PatternFault.Reason
    ) {
        let source = String(repeating: part, count: count)
        let fault = #expect(throws: PatternFault.self) { try Pattern(source) }
        #expect(fault?.reason == reason)
    }

    @Test func `what is long or deep within reason is read`() throws {
        let deep = String(repeating: "(", count: 900) + "a" + String(repeating: ")*", count: 900)
        #expect(try Pattern(deep).firstMatch(in: "aab") == "aa")
        let long = try Pattern("^(ab?){1000}$")
        #expect(long.matches(String(repeating: "a", count: 1_000)))
        #expect(!long.matches(String(repeating: "a", count: 999)))
        #expect(try !Pattern(String(repeating: "(a{1000})", count: 99)).matches("a"))
    }

    /// The work for one scalar is at most the size of the program, however a pattern nests.
    @Test(
        arguments: [
            ("(a*)*b", "a", 10), ("(x+x+)+y", "x", 10), ("(a|a)*$b", "a", 10),
            ("(a?){20}a{20}b", "a", 65), ("(((a*)*)*)*b", "a", 20),
            ("(.*)(.*)(.*)(.*)(.*)x", "a", 25),
        ])
    func `no pattern makes a search long`(_ source: String, _ part: String, _ size: Int) throws {
        let pattern = try Pattern(source)
        let text = String(repeating: part, count: 10_000)
        let search = pattern.search(text)
        #expect(search.range == nil)
        #expect(search.steps <= size * (text.utf8.count + 1))
    }
}
