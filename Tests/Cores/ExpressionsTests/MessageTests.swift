import Expressions
import JSON
import Testing

/// Messages that expressions make, and values as documents have them.
@Suite struct MessageTests {
    private let messages = [
        MessageType("Object"), MessageType("Step", fields: ["name": .string, "value": .any]),
    ]

    private func value(_ source: String) throws -> ExpressionValue {
        try Expression(source, variables: ["x"], messages: messages)
            .evaluate(["x": ExpressionValue(try JSON(parsing: #"{"a":[1,{"b":null}]}"#))])
    }

    private func json(_ source: String, budget: Int = 10_000) throws -> JSON {
        var budget = budget
        return try value(source).json(spending: &budget)
    }

    private func message(of body: () throws -> Void) -> String {
        do {
            try body()
            return ""
        } catch {
            return (error as? ExpressionFault)?.message ?? "\(error)"
        }
    }

    @Test(arguments: [
        ("Object{}", "{}"), ("Object{a: 1, b: Object.b{c: 'd',},}", #"{"a":1,"b":{"c":"d"}}"#),
        ("Object.a.b{in_: [x.a[0]]}", #"{"in_":[1]}"#),
        ("Object{?a: x.?c, ?b: x.?a}", #"{"b":[1,{"b":null}]}"#),
        ("Object{a: x.a.size() > 1 ? {'b': Object.a{c: 2.5}} : {}}", #"{"a":{"b":{"c":2.5}}}"#),
        ("[1, 2].map(i, Step{name: string(i), value: x})[1].value", #"{"a":[1,{"b":null}]}"#),
        ("Step{name: 'a', value: Object.b{}}", #"{"name":"a","value":{}}"#),
        ("{'t': timestamp('2026-01-02T03:04:05Z'), 'd': duration('90s'), 'b': b'a', 'u': 1u}",
            #"{"t":"2026-01-02T03:04:05Z","d":"90s","b":"YQ==","u":1}"#),
        ("jsonpatch.escapeKey('k8s.io/x~y')", #""k8s.io~1x~0y""#),
    ])
    func `a value becomes part of a document`(_ source: String, _ text: String) throws {
        #expect(try json(source) == JSON(parsing: text))
    }

    @Test(arguments: [
        "Step{name: 'a'}.name == 'a'", "Step{}.name == ''", "!has(Step{}.name)",
        "has(Step{value: 1}.value)", "Step{name: 'a'} == Step{name: 'a'}",
        "Step{name: 'a'} != Step{name: 'b'}", "Step{} != Object{}", "Object.a{b: 1}.b == 1",
    ])
    func `a message has fields`(_ source: String) throws {
        #expect(try value(source) == true)
    }

    @Test(arguments: [
        ("Object{a: Object.b{}}",
            "type mismatch: unexpected type name \"Object.b\", expected \"Object.a\", which "
                + "matches field name path from root Object type"),
        ("Object{a: [Object{}]}", "type mismatch: unexpected type name \"Object\""),
        ("{1: 2}", "map key 1 is of type int, not string"),
        ("quantity('1')", "a document has no value of type kubernetes.Quantity"),
        ("Step{name: x.a[0]}", "unexpected type int for Step 'name' field"),
        ("Step{name: 1}", "ERROR: <input>:1:6: expected type of field 'name' is 'string' but"),
        ("Step{what: 1}", "ERROR: <input>:1:6: undefined field 'what'"),
        ("Steps{}", "ERROR: <input>:1:1: undeclared reference to 'Steps'"),
        ("Object{a 1}", "ERROR: <input>:1:10: Syntax error: mismatched input '1' expecting ':'"),
        ("Object{true: 1}", "ERROR: <input>:1:8: Syntax error: mismatched input 'true' expecting"),
    ])
    func `what cannot be made says why`(_ source: String, _ words: String) {
        let found = message { _ = try json(source) }
        #expect(found.hasPrefix(words), "\(found)")
    }

    @Test func `who may make no messages hears so`() {
        let found = message { _ = try Expression("Object{a: 1}", variables: []) }
        #expect(found.hasPrefix("ERROR: <input>:1:1: undeclared reference to 'Object'"))
    }

    @Test func `what stands in a document many times is paid for each time`() throws {
        let text = "cel.bind(t, lists.range(100), lists.range(100).map(i, t))"
        #expect(try json(text, budget: 20_000).array?.count == 100)
        #expect(message { _ = try json(text) } == "operation cancelled: actual cost limit exceeded")
    }

    @Test(arguments: [
        ("'a'", "string"), ("Object.a{}", "Object.a"), ("x", nil), ("Object{}.a", nil),
    ] as [(String, String?)])
    func `the type of a value may be known before it`(_ source: String, _ name: String?) throws {
        #expect(try Expression(source, variables: ["x"], messages: messages).typeName == name)
    }
}
