import JSON
import Testing
import YAML

/// Manifests in YAML mean what they mean to Kubernetes (`sigs.k8s.io/yaml`).
@Suite("YAML bodies")
struct YAMLBodyTests {
    private static func json(_ yaml: String) throws -> JSON {
        try YAMLBody.json(Array(yaml.utf8))
    }

    @Test(
        "a plain scalar stands for a word, a number or itself",
        arguments: [
            ("~", "null"), ("yes", "true"), ("Off", "false"), ("y", "true"), ("yEs", "\"yEs\""),
            ("0x1F", "31"), ("-0b11", "-3"), ("010", "8"), ("0o17", "15"), ("1_000", "1000"),
            ("08", "8"), ("+7", "7"), ("2.50", "2.5"), ("1e3", "1000"), (".5", "0.5"),
            ("--1", "\"--1\""), ("0x-1", "\"0x-1\""), ("infinity", "\"infinity\""),
            ("100m", "\"100m\""), ("8080:80", "\"8080:80\""), ("2001-12-14", "\"2001-12-14\""),
            ("'1'", "\"1\""), ("!!str 1", "\"1\""),
        ])
    func scalars(yaml: String, expected: String) throws {
        #expect(try Self.json(yaml) == JSON(parsing: expected))
    }

    @Test("numbers with colons are text, however long: their value to base 60 would overflow")
    func longColons() throws {
        let text = "1844674404467440446:74467440446744"
        #expect(try Self.json(text) == .string(text))
    }

    @Test("merged mappings give what is not there, and names become text")
    func mappings() throws {
        let yaml = """
            base: &base {image: busybox, tag: 1}
            web: {<<: *base, tag: 2, on: x, 80: y}
            """
        let expected = """
            {"base": {"image": "busybox", "tag": 1},
             "web": {"tag": 2, "true": "x", "80": true, "image": "busybox"}}
            """
        #expect(try Self.json(yaml) == JSON(parsing: expected))
        #expect(throws: YAMLBody.Malformed.self) { try Self.json("<<: 1") }
    }

    @Test(
        "a name that occurs twice does so in the text of JSON too",
        arguments: [
            ("a: 1\nb: 2\na: 3", #"{"a":1,"b":2,"a":3}"#),
            ("ä: {'x': 1, \"x\": 2, x: 3}", #"{"ä":{"x":1,"x":2,"x":3}}"#),
            ("- a: {b: 1, b: 2}\n  a: \u{E000}a", #"[{"a":{"b":1,"b":2},"a":"\#u{E000}a"}]"#),
            ("a: 1", #"{"a":1}"#),
        ])
    func repeatedNames(yaml: String, expected: String) throws {
        let text = try YAMLBody.jsonText(Array(yaml.utf8))
        #expect(String(decoding: text.bytes, as: UTF8.self) == expected)
    }

    @Test("a client is told in which line a name stands again")
    func repeatedLines() throws {
        let yaml = "\nspec:\n  foo: foo1\n  foo: foo2\n  list:\n  - {a: 1, a: 2}\n"
        #expect(
            try YAMLBody.jsonText(Array(yaml.utf8)).repetitions == [
                #"line 4: key "foo" already set in map"#, #"line 6: key "a" already set in map"#,
            ])
    }

    @Test("a name that occurs twice is refused where no one would be told")
    func refusedNames() {
        #expect(throws: YAMLBody.Malformed.self) { try Self.json("a: 1\na: 2") }
        let merges = Array("{<<: {a: 1}, <<: {b: 2}}".utf8)
        #expect(throws: YAMLBody.Malformed.self) { try YAMLBody.jsonText(merges) }
    }

    @Test("aliases stand for what has their anchor, and other asterisks for themselves")
    func aliases() throws {
        let yaml = """
            a: &a x*
            b: &b [*a, "*a", 2 * 3]
            *a : *b
            """
        let expected = #"{"a": "x*", "b": ["x*", "*a", "2 * 3"], "x*": ["x*", "*a", "2 * 3"]}"#
        #expect(try Self.json(yaml) == JSON(parsing: expected))
        #expect(throws: YAMLBody.Malformed.self) { try Self.json("a: &a [*a]") }
        #expect(throws: YAMLBody.Malformed.self) { try Self.json("a: *a") }
    }

    private static let fortyDoublings = "- &a0 x\n" + (1...40)
        .map { "- &a\($0) [*a\($0 - 1), *a\($0 - 1)]\n" }.joined()

    @Test(
        "aliases that would fill the memory are refused",
        arguments: [
            fortyDoublings,
            // Far too much for so short a text.
            "- &a0 x\n" + (1...15).map { "- &a\($0) [*a\($0 - 1), *a\($0 - 1)]\n" }.joined(),
            // A key of a mapping, which is compared with the others.
            fortyDoublings + "- {*a40 : 1}\n",
            // So deep that to free it would overflow the stack.
            "- &a0 x\n" + (1...100_000).map { "- &a\($0) [*a\($0 - 1)]\n" }.joined(),
            "- &a \(String(repeating: "x", count: 100_000))\n"
                + String(repeating: "- *a\n", count: 100_000),
        ])
    func endlessAliases(yaml: String) {
        #expect(throws: YAMLBody.Malformed.self) { try YAMLBody.jsonText(Array(yaml.utf8)) }
    }
}
