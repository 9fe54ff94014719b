import Base
import Expressions
import Testing

@Suite struct SyntaxTests {
    @Test(
        arguments: [
            ("null", .null), ("true", true), ("42", 42), ("-9223372036854775808", .int(.min)),
            ("0xFf", 255), ("-0x10", -16), ("7u", .uint(7)), ("0xAu", .uint(10)), ("1.5", 1.5),
            (".5", 0.5), ("1e3", 1_000.0), ("-2.5E-1", -0.25), ("'a'", "a"), ("\"it's\"", "it's"),
            (#"'\n\t\\\'\x41\u00e9\101\U0001F600'"#, "\n\t\\'AéA😀"), (#"r'\n'"#, "\\n"),
            ("'''a'\n'b'''", "a'\n'b"), ("\"\"\"\"a\"\"\"", "\"a"), ("b'é'", .bytes([0xC3, 0xA9])),
            (#"b'\xff\377'"#, .bytes([255, 255])), (#"br'\x'"#, .bytes([92, 120])),
            ("[1, 'a', [],]", [1, "a", []]), ("{'a': 1, 'b': {},}", ["a": 1, "b": [:]]),
            ("int", .type("int")),
            ("google.protobuf.Timestamp", .type("google.protobuf.Timestamp")),
            ("1 // one\n + 2", 3),
        ] as [(String, ExpressionValue)])
    func literals(_ source: String, _ value: ExpressionValue) throws {
        #expect(try evaluated(source) == value)
    }

    @Test(arguments: [
        "1 + 2 * 3 == 7", "(1 + 2) * 3 == 9", "10 - 3 - 2 == 5", "100 / 10 / 5 == 2",
        "7 % 4 * 2 == 6", "true || false && false", "!(true && false) || false", "!true == false",
        "1 < 2 == true", "2 in [1, 2] == true", "(false ? 1 : true ? 2 : 3) == 2",
        "true ? 1 == 1 : false", "--1 == 1", "!!true", "-(1) == 0 - 1",
        "- 5 + 6 == 1", "1 - -1 == 2", "[[1, 2]][0][1] == 2", "{'a': {'b': 3}}.a.b == 3",
        "'abc'.size() == size('abc')", ".size([1]) == 1",
    ])
    func `operators group as in CEL`(_ source: String) throws {
        #expect(try evaluated(source) == true)
    }

    @Test(arguments: [
        ("x", "1:1: undeclared reference to 'x' (in container '')"),
        ("self.a +\n  y", "2:3: undeclared reference to 'y' (in container '')"),
        ("'é' + x", "1:7: undeclared reference to 'x' (in container '')"),
        ("[1].all(i, j)", "1:12: undeclared reference to 'j' (in container '')"),
        ("[1].all(i, i > 0) && i > 0", "1:22: undeclared reference to 'i' (in container '')"),
        ("1 +", "1:4: Syntax error: mismatched input '<EOF>' expecting {'[', '{', '(', '.', "),
        ("", "1:1: Syntax error: mismatched input '<EOF>' expecting {'[', '{', '(', '.', "),
        ("1 2", "1:3: Syntax error: extraneous input '2' expecting <EOF>"),
        ("(1", "1:3: Syntax error: mismatched input '<EOF>' expecting ')'"),
        ("a & b", "1:3: Syntax error: token recognition error at: '&'"),
        ("'abc", "1:1: Syntax error: token recognition error at: ''abc'"),
        ("'a\nb'", "1:1: Syntax error: token recognition error at: ''a"),
        (#"'\q'"#, "1:2: Syntax error: unable to unescape string"),
        ("namespace == 'a'", "1:1: Syntax error: reserved identifier: namespace"),
        ("9223372036854775808", "1:1: invalid int literal"),
        ("99999999999999999999", "1:1: invalid int literal"),
        ("has(self)", "1:5: invalid argument to has() macro"),
        ("[1].map(1, 2)", "1:9: argument must be a simple name"),
        ("self.true == 1", "1:6: Syntax error: mismatched input 'true' expecting IDENTIFIER"),
        ("self.a.matches('x++')", "1:16: invalid matches argument"),
        ("self.a.find(')')", "1:13: error parsing regexp: unexpected ): `)`"),
        ("duration('1')", "1:10: invalid duration argument"),
        ("timestamp('1000-00-00T00:00:00Z')", "1:11: invalid timestamp argument"),
    ])
    func `a fault says where it is`(_ source: String, _ message: String) throws {
        let fault = try #require(refusal(of: source, ["self": "{}"]))
        #expect(fault.kind == .refused)
        #expect(fault.message.hasPrefix("ERROR: <input>:" + message), "\(fault)")
    }

    @Test func `names cannot make what brackets may not`() throws {
        func chain(_ count: Int, _ open: String, _ close: String) -> String {
            (0..<count).reduce("x") { source, _ in
                "cel.bind(x, \(open)x\(close), \(source))"
            }
        }
        let lists = String(repeating: "[", count: 20)
        let source = chain(50, lists, String(repeating: "]", count: 20))
        let fault = try #require(refusal(of: source, ["x": "1"]))
        #expect(fault.message.contains("expression recursion limit exceeded: 250"))
        // A value may be a variable of the next expression, but not for ever.
        let expression = try Expression("[[[[[[[[[[x]]]]]]]]]]", variables: ["x"])
        var value: ExpressionValue = 1
        for _ in 0..<25 { value = try expression.evaluate(["x": value]) }
        #expect(throws: ExpressionFault(.failed, "the value nests too deep")) {
            try expression.evaluate(["x": value])
        }
    }

    @Test(arguments: [
        ("frobnicate(1)", "1:11: undeclared reference to 'frobnicate' (in container '')"),
        ("frob.nicate(1)", "1:1: undeclared reference to 'frob' (in container '')"),
        ("'a'.charAt()", "1:11: found no matching overload for 'charAt' applied to 'dyn.()'"),
        ("size(1, 2)", "1:5: found no matching overload for 'size' applied to '(dyn, dyn)'"),
    ])
    func `Kubernetes may know more`(_ source: String, _ message: String) throws {
        let fault = try #require(refusal(of: source))
        #expect(fault.kind == .unknown)
        #expect(fault.message.hasPrefix("ERROR: <input>:" + message), "\(fault)")
    }

    @Test func `an expression tells which variables it names`() throws {
        let source = "[self].all(oldSelf, oldSelf == self)"
        #expect(try Expression(source, variables: ["self", "oldSelf"]).variables == ["self"])
    }

    @Test func `a fault shows its line`() {
        #expect(
            refusal(of: "true &&\nfalse || x")?.message == """
                ERROR: <input>:2:10: undeclared reference to 'x' (in container '')
                 | false || x
                 | .........^
                """)
    }

    @Test func `what nests too deep or is too long is refused`() throws {
        func nested(_ count: Int, _ open: String, _ close: String) -> String {
            String(repeating: open, count: count) + "1" + String(repeating: close, count: count)
        }
        #expect(try evaluated(nested(200, "(", ")")) == 1)
        #expect(try evaluated(nested(200, "", " + 1")) == 201)
        for (open, close) in [("(", ")"), ("[", "]"), ("-(", ")"), ("", " + 1"), ("", ".a")] {
            let fault = try #require(refusal(of: nested(10_000, open, close)))
            #expect(fault.kind == .unknown)
            #expect(fault.message.contains("expression recursion limit exceeded: 250"))
        }
        #expect(try evaluated(nested(5_000, "true || ", "") + " == 1") == true)
        #expect(try evaluated(nested(10_001, "-", "")) == -1)
        let patterns = nested(600, "'a'.matches('a{1000}') || ", "")
        #expect(refusal(of: patterns)?.message.contains("too large together") == true)
        let long = String(repeating: " ", count: 100_001)
        #expect(
            refusal(of: long)?.message
                == "expression code point size exceeds limit: size: 100001, limit 100000")
    }
}
