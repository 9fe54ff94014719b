import APIServer
import JSON
import Objects
import Store
import Testing

/// Which CEL rules a CRD may have.
@Suite struct RuleCompilationTests {
    private typealias Harness = CustomResourceHarness

    private static let properties = #"""
        {"s": {"type": "string", "maxLength": 9}, "i": {"type": "integer"},
         "d": {"type": "number"}, "b": {"type": "boolean"}, "namespace": {"type": "string"},
         "t": {"type": "string", "format": "date-time"}, "x": {"x-kubernetes-int-or-string": true},
         "l": {"type": "array", "maxItems": 9, "items": {"type": "integer"}},
         "m": {"type": "object", "maxProperties": 9, "additionalProperties": {"type": "integer"}},
         "o": {"type": "object", "properties": {"a": {"type": "integer"}}},
         "p": {"type": "object", "properties": {"a": {"type": "integer"}}},
         "free": {"type": "object", "x-kubernetes-preserve-unknown-fields": true},
         "untyped": {"x-kubernetes-preserve-unknown-fields": true}}
        """#

    private static let good = #"""
        self.s.startsWith('a') && size(self.s) > 3 && self.s.find('a') != ''
        ['a', ?optional.none()] == ['a'] && {?'k': optional.none(), 'l': 1} == {'l': 1}
        self.i < self.d && self.namespace == self.__namespace__
        self.b
        self.?b.orValue(true)
        self.?o.a.orValue(0) + self.m[?'a'].orValue(1) + self.?l[0].value() > 0
        has(self.?o.a) && has(self.m.any) && has(self.free)
        self.o == oldSelf.o && self.o != null && self.t != null
        type(self.x) == string ? self.x.endsWith('%') : self.x + 1 > 0
        self.l.filter(n, n > 0).map(n, string(n)).exists_one(s, s == 'a')
        self.l.all(i, n, i < n) && self.m.all(k, v, size(k) < v)
        self.m.transformMapEntry(k, v, {v: k})[1] == 'a'
        self.m.transformMap(k, v, v > 0).a
        self.l.sortBy(n, -n).first().optMap(n, n > 0).orValue(true)
        self.?i.optFlatMap(n, self.l[?n]).or(optional.none()).hasValue()
        self.l + [] == [] && self.m != {} && [[], [1]].flatten().sum() == 1
        [has(self.s), has(self.i)].filter(b, b).size() == [?self.?i, 1].max()
        '%s'.format([1, 2].filter(n, n > 1)) != ''
        [dyn(1), dyn('a')].size() == 2
        '%s: %d%% %.1f'.format([self.s, self.i, self.d]) != ''
        self.t - oldSelf.t < duration('1h') && self.t.getHours('UTC') > 0
        quantity(self.s).add(1).isLessThan(quantity('1Gi')) && cidr(self.s).containsIP(self.s)
        !format.dns1123Label().validate(self.s).hasValue()
        """#

    private static let bad = #"""
        self.s.startswith('a') => undeclared reference to 'startswith'
        len(self.s) > 3 => undeclared reference to 'len'
        math.abs(self.i) > 3 => undeclared reference to 'math'
        cel.bind(n, 1, n > 0) => undeclared reference to 'bind'
        self.l.includes(1) => undeclared reference to 'includes'
        self.s != 0 => overload for '_!=_' applied to '(string, int)'
        self.d == 1 => overload for '_==_' applied to '(double, int)'
        self.s != null => overload for '_!=_' applied to '(string, null)'
        self.o == self.p => overload for '_==_'
        self.t > '2020' => overload for '_>_' applied to '(timestamp, string)'
        self.s in self.l => overload for '@in' applied to '(string, list(int))'
        self.l.contains(1) => overload for 'contains' applied to 'list(int).(int)'
        self.s.matches() => overload for 'matches' applied to 'string.()'
        self.l.all(n, n != '') => overload for '_!=_' applied to '(int, string)'
        self.m.all(k, k > 0) => overload for '_>_' applied to '(string, int)'
        self.?i > 0 => overload for '_>_' applied to '(optional_type(int), int)'
        self.i.orValue(0) > 0 => overload for 'orValue'
        self.o['a'] > 0 => overload for '_[_]'
        self.b ? true : 'no' => overload for '_?_:_'
        !self.s => overload for '!_'
        quantity(self.s) > quantity('1') => overload for '_>_'
        self.s.find('a') => must evaluate to a bool
        self.x => must evaluate to a bool
        self.l.map(n, n > 0) => must evaluate to a bool
        self.b && self.i => expected type 'bool' but found 'int'
        self.l.exists(n, n) => expected type 'bool' but found 'int'
        self.x in [1, 'a'] => expected type 'int' but found 'string'
        size({'a': 1, 'b': self.x}) > 0 => expected type 'int' but found 'dyn'
        self.s.length > 0 => type 'string' does not support field selection
        self.s.all(c, true) => cannot be range of a comprehension
        [self.o].all(o, o.b > 0) => undefined field 'b'
        has(self.free.a) => undefined field 'a'
        has(self.untyped) => undefined field 'untyped'
        has(self.?s) => invalid argument to has() macro
        '%d'.format([self.s]) != '' => error during formatting
        '%s %s'.format([1]) != '' => index 1 out of range
        '%s'.format([1, 2]) != '' => too many arguments
        """#

    private func schema(_ rules: JSON...) throws -> JSON {
        specSchema(try JSON(parsing: Self.properties), ["x-kubernetes-validations": .array(rules)])
    }

    private func expect(_ schema: JSON, rejectedWith words: String?) throws {
        var harness = try VerbsHarness()
        let response = try harness.expect(
            .post, Harness.definitions, Harness.definition(schema), code: words == nil ? 201 : 422)
        if let words {
            #expect(response["message"]?.string?.contains(words) == true, "\(response.text)")
        }
    }

    @Test(arguments: good.split(separator: "\n"))
    func `a well-typed rule is accepted`(_ rule: Substring) throws {
        try expect(schema(["rule": .string(String(rule))]), rejectedWith: nil)
    }

    @Test(arguments: bad.split(separator: "\n"))
    func `a rule that does not compile is rejected`(_ row: Substring) throws {
        let parts = row.split(separator: " => ").map(String.init)
        try expect(schema(["rule": .string(parts[0])]), rejectedWith: parts[1])
    }

    @Test(
        arguments: [
            (["messageExpression": "self.s"], nil),
            (["messageExpression": "self.i"], "must evaluate to a string"),
            (["messageExpression": "'got ' + self.i"], "messageExpression compilation failed"),
            (["optionalOldSelf": true], "may not be set if oldSelf is not used"),
            (["optionalOldSelf": true, "rule": "self == oldSelf"], "no matching overload"),
            (["fieldPath": ".m['a.b']"], nil), (["fieldPath": ".o.b"], "must be a valid path"),
            (["fieldPath": "s"], "must be a valid path"),
            (["rule": "self.i > int('one')"], "invalid int argument"),
        ] as [(JSON, String?)])
    func `the other fields of a rule are checked`(_ fields: JSON, _ words: String?) throws {
        var rule = fields
        rule["rule"] = fields["rule"] ?? "true"
        try expect(schema(rule), rejectedWith: words)
    }

    @Test func `a transition rule that could never run is rejected`() throws {
        let item: JSON = [
            "type": "integer", "x-kubernetes-validations": [["rule": "self == oldSelf"]],
        ]
        try expect(
            specSchema(["x": ["type": "array", "items": item]]), rejectedWith: "uncorrelatable")
    }

    @Test(arguments: [("name", nil), ("uid", "undefined field 'uid'")] as [(String, String?)])
    func `a rule at the root sees only the names in metadata`(_ field: String, _ words: String?)
        throws
    {
        var root = try schema()
        let rule = "self.kind + self.spec.s != self.metadata.\(field)"
        root["x-kubernetes-validations"] = [["rule": .string(rule)]]
        try expect(root, rejectedWith: words)
    }

    @Test func `a type that grows exponentially is rejected`() throws {
        let rule = "self.l" + String(repeating: ".map(x, {x: x})", count: 60) + " == []"
        try expect(schema(["rule": .string(rule)]), rejectedWith: "too complex")
    }

    @Test func `a stored rule keeps working, and is applied again with a warning`() throws {
        let unknown: JSON = ["rule": "len(self.s) > 3"]
        let mistyped: JSON = ["rule": "self.d == 1"]
        var harness = try Harness(schema())
        #expect(try harness.apply(schema(), code: 200) == [])
        try harness.store(schema(unknown, mistyped))
        #expect(try harness.faults(of: ["s": "a", "d": 1]) == [])
        #expect(try harness.faults(of: ["s": "a", "d": 2]).count == 1)
        for next in [
            try schema(unknown, mistyped), try schema(["rule": "true"], unknown, mistyped),
        ] {
            let warnings = try harness.apply(next, code: 200)
            #expect(warnings.count == 2)
            #expect(warnings.first?.contains("undeclared reference to 'len'") == true)
        }
        _ = try harness.apply(schema(unknown, ["rule": "len(self.s) > 4"]), code: 422)
    }
}

extension CustomResourceHarness {
    private mutating func stored(with schema: JSON) throws -> JSON {
        var definition = try verbs.expect(.get, "\(Self.definitions)/\(Self.name)", code: 200)
        definition[path: ["spec", "versions"]] = Self.definition(schema)["spec"]?["versions"]
        return definition
    }

    /// Stores a schema past validation, as an older podmesh may have.
    mutating func store(_ schema: JSON) throws {
        var definition = try stored(with: schema)
        definition[path: ["metadata", "resourceVersion"]] = nil
        try verbs.put(
            definition,
            at: Key(
                group: "apiextensions.k8s.io", resource: "customresourcedefinitions", namespace: "",
                name: Self.name))
    }

    /// Updates the schema, and returns the warnings.
    mutating func apply(_ schema: JSON, code: Int) throws -> [String] {
        try update("\(Self.definitions)/\(Self.name)", stored(with: schema), code: code)
    }

    mutating func update(_ path: String, _ object: JSON, code: Int) throws -> [String] {
        let response = try verbs.run(verbs.request(.put, path, object))
        #expect(response.code == code)
        return response.headers.filter { $0.name.lowercased() == "warning" }.map(\.value)
    }
}
