import Base
import Expressions
import Testing

@Suite struct OperatorTests {
    @Test(arguments: [
        "1 == 1.0", "1u == 1", "dyn(1) != '1'", "1 < 1.5", "2u > 1.5", "-1 < 0u",
        "9223372036854775807 == 9223372036854775808.0", "9007199254740993 <= 9007199254740992.0",
        "!(0.0 / 0.0 == 0.0 / 0.0)", "!(1 < 0.0 / 0.0)", "1.0 / 0.0 > 9223372036854775807",
        "'a' < 'b'", "'Z' < 'a'", "b'a' < b'ab'", "false < true", "-7 / 2 == -3", "-7 % 2 == -1",
        "'a' + 'b' == 'ab'", "[1] + [2] == [1, 2]", "b'a' + b'b' == b'ab'", "1u + 2u == 3u",
        "[1, [2]] == [1.0, [2u]]", "{'a': 1} == {'a': 1.0}", "{'a': 1} != {'a': 1, 'b': 2}",
        "{1: 'a'}[1u] == 'a'", "{1: 'a'}[1.0] == 'a'", "[1, 2][1.0] == 2", "1 in [1.0]",
        "'a' in {'a': null}", "!('b' in {'a': 1})", "[] != {}", "type(1u) == uint",
        "type(type(1)) == type", "type([]) == list", "has({'a': null}.a)", "!has({'a': 1}.b)",
        "duration('1h') + duration('30m') == duration('90m')",
        "timestamp('2024-01-01T00:00:00Z') + duration('24h') == timestamp('2024-01-02T00:00:00Z')",
        "timestamp('2024-01-02T00:00:00Z') - timestamp('2024-01-01T00:00:00Z') == duration('24h')",
        "timestamp('2024-01-01T00:00:00Z') < timestamp('2024-01-01T00:00:00.1Z')",
        "true || 1 / 0 == 1", "1 / 0 == 1 || true", "!(1 / 0 == 1 && false)",
        "[1, 2, 3].all(x, x > 0)", "[].all(x, false)", "![].exists(x, true)",
        "[1, 2].exists(x, 1 / (x - 1) == 1)", "![0, 1].all(x, 1 / x > 5)",
        "[1, 2, 3].exists_one(x, x > 2)", "![1, 2, 3].existsOne(x, x > 1)",
        "[1, 2, 3].filter(x, x % 2 == 1) == [1, 3]", "[1, 2].map(x, x * 2) == [2, 4]",
        "[1, 2, 3].map(x, x > 1, x * x) == [4, 9]", "{'a': 1, 'b': 2}.all(k, k in ['a', 'b'])",
        "[1, 2].all(x, [3, 4].all(y, x < y))", "[[1], [2]].all(x, x.all(x, x > 0))",
        "[5, 6].all(i, v, v == i + 5)", "{'a': 1}.exists(k, v, k == 'a' && v == 1)",
        "[3, 4].transformList(i, v, i * v) == [0, 4]",
        "[3, 4].transformList(i, v, i > 0, v) == [4]", "[3, 4].transformMap(i, v, v)[1] == 4",
        "{'a': 1, 'b': 2}.transformMap(k, v, v > 1, v + 1) == {'b': 3}",
        "{'a': 1}.transformMapEntry(k, v, {k + '2': v}) == {'a2': 1}", "cel.bind(x, 3, x * x) == 9",
        "cel.bind(a, [1, 2], a + a).size() == 4", "{'a': 1}.?a.orValue(0) == 1",
        "{'a': 1}.?b.orValue(0) == 0", "{}.?a.b.c.hasValue() == false",
        "[1, 2][?5].orValue(7) == 7", "{'a': {'b': 2}}.?a.b.value() == 2", "[?{}.?a, 1] == [1]",
        "{?'a': {}.?a, 'b': 1} == {'b': 1}", "optional.of(2).optMap(x, x + 1).value() == 3",
        "optional.none().optMap(x, x).hasValue() == false",
        "optional.of(1).optFlatMap(x, optional.of(x + 1)).value() == 2",
        "optional.ofNonZeroValue(timestamp('0001-01-01T00:00:00Z')) == optional.none()",
        "optional.ofNonZeroValue('').or(optional.of('a')).value() == 'a'",
    ])
    func `an expression holds`(_ source: String) throws {
        #expect(try evaluated(source) == true)
    }

    @Test(arguments: [
        ("1 / 0", "division by zero"), ("1 % 0", "modulus by zero"),
        ("1u / 0u", "division by zero"), ("9223372036854775807 + 1", "integer overflow"),
        ("-9223372036854775808 - 1", "integer overflow"),
        ("-(-9223372036854775808)", "integer overflow"),
        ("-9223372036854775808 / -1", "integer overflow"),
        ("9223372036854775807 * 2", "integer overflow"), ("0u - 1u", "unsigned integer overflow"),
        ("18446744073709551615u + 1u", "unsigned integer overflow"),
        ("timestamp('9999-12-31T23:59:59Z') + duration('1s')", "timestamp overflow"),
        (
            "timestamp('0001-01-01T00:00:00Z') - timestamp('9999-01-01T00:00:00Z')",
            "duration overflow"
        ),
        ("{'a': 1}.b", "no such key: b"), ("{'a': 1}['c']", "no such key: c"),
        ("[1][1]", "index out of bounds: 1"), ("[1][-1]", "index out of bounds: -1"),
        ("1 + 'a'", "no such overload"), ("'a' < 1", "no such overload"),
        ("!1", "no such overload"), ("1.a", "no such key: a"), ("1 ? 2 : 3", "no such overload"),
        ("1 in 2", "no such overload"), ("true && 1", "no such overload"),
        ("[1, 2].transformMapEntry(i, v, {'a': v})", "Failed with repeated key: a"),
        ("{[]: 1}", "unsupported key type: list"),
        ("optional.none().value()", "optional.none() dereference"),
        ("[1, 0].all(x, 1 / x > 0)", "division by zero"),
        ("[1, 0].exists_one(x, 1 / x > 0)", "division by zero"),
    ])
    func `a value that is not there is a fault`(_ source: String, _ message: String) throws {
        let fault = try #require(refusal(of: source), "\(source)")
        #expect(fault == ExpressionFault(.failed, message))
    }

    @Test func `a variable that is not given is a fault only where it matters`() throws {
        let expression = try Expression("self > 1 || oldSelf > 1", variables: ["self", "oldSelf"])
        #expect(expression.variables == ["self", "oldSelf"])
        #expect(try expression.evaluate(["self": 2]) == true)
        #expect(throws: ExpressionFault(.failed, "no such attribute(s): oldSelf")) {
            try expression.evaluate(["self": 1])
        }
    }

    @Test func `a timestamp is read in a named zone`() throws {
        let zones = TimeZones { $0 == "Asia/Tokyo" ? ZoneRules(offset: 32_400) : nil }
        let expression = try Expression("timestamp(0).getHours('Asia/Tokyo')", variables: [])
        var budget = 10_000
        #expect(try expression.evaluate([:], spending: &budget, zones: zones) == 9)
    }

    @Test func `several expressions share a budget`() throws {
        let expression = try Expression("[1, 2, 3].all(x, x > 0)", variables: [])
        var budget = 25
        #expect(try expression.evaluate([:], spending: &budget) == true)
        #expect((1..<20).contains(budget))
        #expect(throws: ExpressionFault.self) {
            try expression.evaluate([:], spending: &budget)
        }
        #expect(budget == 0)
    }

    @Test func `one expression cannot take a large budget alone`() throws {
        let expression = try Expression("lists.range(9000000).size() > 0", variables: [])
        var budget = 10_000_000
        #expect(throws: ExpressionFault.self) {
            try expression.evaluate([:], spending: &budget)
        }
        #expect(budget == 9_000_000)
    }

    @Test(arguments: [
        "self.all(a, self.all(b, self.all(c, self.all(d, a + b + c + d >= 0))))",
        "self.map(a, self.map(b, self.map(c, self.map(d, a))))",
        "self.map(x, 'aaaaaaaaaa').join().findAll('(a*b)|a')", "lists.range(10000000)",
        "cel.bind(a, self + self, cel.bind(b, a + a, cel.bind(c, b + b, cel.bind(d, c + c, "
            + "cel.bind(e, d + d, cel.bind(f, e + e, f + f))))))",
        "cel.bind(a, [self, self], cel.bind(b, [a, a, a], cel.bind(c, [b, b, b], "
            + "cel.bind(d, [c, c, c], cel.bind(e, [d, d, d], e == [d, d, d])))))",
        "cel.bind(s, self.map(x, 'aaaaaaaaaa').join(), s.replace('', s))",
        "cel.bind(s, self.map(x, 'aaaaaaaaaa').join(), self.map(x, s).join(s + s + s + s))",
    ])
    func `an evaluation ends with its budget`(_ source: String) throws {
        let list = "[" + (0..<100).map(String.init).joined(separator: ",") + "]"
        let fault = try #require(refusal(of: source, ["self": list], budget: 10_000))
        #expect(fault.kind == .exhausted)
        #expect(fault.message == "operation cancelled: actual cost limit exceeded")
    }
}
