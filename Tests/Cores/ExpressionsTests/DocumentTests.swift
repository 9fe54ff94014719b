import Expressions
import JSON
import Testing

@Suite struct DocumentTests {
    /// Rules of definitions that many clusters have, with a value that fulfils each of them and
    /// one that does not.
    @Test(arguments: [
        (
            "self.all(l, l.protocol.matches('(?i)^(HTTP|TCP|UDP)$') ? !has(l.tls) : true)",
            #"[{"protocol":"http"},{"protocol":"TLS","tls":{}}]"#, #"[{"protocol":"TCP","tls":{}}]"#
        ),
        (
            "self.all(l1, self.exists_one(l2, l1.port == l2.port && l1.protocol == l2.protocol && "
                + "(has(l1.hostname) && has(l2.hostname) ? l1.hostname == l2.hostname : "
                + "!has(l1.hostname) && !has(l2.hostname))))",
            #"[{"port":80,"protocol":"HTTP"},{"port":80,"protocol":"HTTP","hostname":"a"}]"#,
            #"[{"port":80,"protocol":"HTTP"},{"port":80,"protocol":"HTTP"}]"#
        ),
        (
            "(self.type in ['Exact','PathPrefix']) ? "
                + #"self.value.matches(r"""^(?:[-A-Za-z0-9/._~!$&'()*+,;=:@]|"#
                + #"[%][0-9a-fA-F]{2})+$""") : true"#,
            #"{"type":"Exact","value":"/a%20b"}"#, #"{"type":"Exact","value":"/a b"}"#
        ),
        (
            #"self.all(x, x in ["kubernetes.io/arch"] || "#
                + #"!x.find("^([^/]+)").endsWith("kubernetes.io"))"#,
            #"{"kubernetes.io/arch":"amd64","a":"b"}"#, #"{"node.kubernetes.io/size":"1"}"#
        ),
        (
            "has(self.consolidateAfter) ? self.consolidationPolicy != 'WhenUnderutilized' || "
                + "self.consolidateAfter == 'Never' : true",
            #"{"consolidationPolicy":"WhenEmpty","consolidateAfter":"5m"}"#,
            #"{"consolidationPolicy":"WhenUnderutilized","consolidateAfter":"5m"}"#
        ),
        (
            "has(self.minCount) ? self.minCount <= self.count : true", #"{"count":2,"minCount":2}"#,
            #"{"count":2,"minCount":3}"#
        ),
        (
            "!isCIDR(self.to) || cidr(self.to).ip().family() == (self.family == 'ipv4' ? 4 : 6)",
            #"{"to":"10.0.0.0/8","family":"ipv4"}"#, #"{"to":"fd00::/8","family":"ipv4"}"#
        ),
        ("quantity(string(self)).isGreaterThan(quantity('0'))", "\"1Gi\"", "0"),
    ])
    func `rules of known definitions`(_ rule: String, _ good: String, _ bad: String) throws {
        #expect(try evaluated(rule, ["self": good]) == true)
        #expect(try evaluated(rule, ["self": bad]) == false)
    }

    @Test(arguments: [
        "self.a__dash__b == 1", "self.__namespace__ == 'x'", "has(self.a__dot__b__slash__c)",
        "self.__underscores__x == 2", "has(self.a__dash__b) && !has(self.c__dash__d)",
        "self.in__x == 3", "self['a-b'] == 1", "!has(self.nothing)", "self.nothing == null",
        "'nothing' in self", "!self.?nothing.hasValue()", "self == oldSelf",
        "self.list == [1, 2.5, 'a']", "self.list[1] > 2", "self.all(k, k != '')",
        "self.__namespace__.__if__ == 0 || true",
    ])
    func `fields have escaped names, and null ones are absent`(_ source: String) throws {
        let document = """
            {"a-b":1,"namespace":"x","a.b/c":true,"__x":2,"in__x":3,"nothing":null,
            "list":[1,2.5,"a"]}
            """
        let schema = ExpressionSchema(["type": "object", "properties": ["nothing": [:]]])
        let value = ExpressionValue(try JSON(parsing: document), schema: schema)
        let expression = try Expression(source, variables: ["self", "oldSelf"])
        #expect(try expression.evaluate(["self": value, "oldSelf": value]) == true)
    }

    @Test(arguments: [
        "type(self.number) == double", "self.number / 2.0 == 0.5", "self.bytes == b'AB'",
        "self.date.getDate() == 16",
        "self.time + duration('1h') == timestamp('2024-01-01T01:00:00Z')",
        "self.span.getMinutes() == 90", "self.numbers.all(n, type(n) == double)",
        "self.set == ['c', 'b', 'a']", "self.set != ['a', 'b']",
        "self.set + ['c', 'd'] == ['a', 'b', 'c', 'd']",
        "self.map == [{'k': 'b'}, {'k': 'a', 'v': 1}]",
        "(self.map + [{'k': 'a', 'v': 2}])[0].v == 2", "size(self.map + [{'k': 'c'}]) == 3",
        "type(self.wrong) == string", "self.spans.sum() == duration('0')",
        "type(self.weights.a) == double",
    ])
    func `a schema says what a value is`(_ source: String) throws {
        let schema = """
            {"type": "object", "properties": {
              "number": {"type": "number"},
              "bytes": {"type": "string", "format": "byte"},
              "date": {"type": "string", "format": "date"},
              "time": {"type": "string", "format": "date-time"},
              "span": {"type": "string", "format": "duration"},
              "spans": {"type": "array", "items": {"type": "string", "format": "duration"}},
              "numbers": {"type": "array", "items": {"type": "number"}},
              "weights": {"type": "object", "additionalProperties": {"type": "number"}},
              "set": {"type": "array", "x-kubernetes-list-type": "set"},
              "map": {"type": "array", "x-kubernetes-list-type": "map",
                      "x-kubernetes-list-map-keys": ["k"]},
              "wrong": {"type": "string", "format": "date-time"},
              "plain": {"type": "string"}}}
            """
        let document: JSON = [
            "number": 1, "bytes": "QUI=", "date": "1997-07-16", "time": "2024-01-01T00:00:00Z",
            "span": "90m", "numbers": [1, 2], "set": ["a", "b", "c"],
            "map": [["k": "a", "v": 1], ["k": "b"]], "wrong": "tomorrow", "weights": ["a": 2],
            "spans": [],
        ]
        let value = ExpressionValue(document, schema: ExpressionSchema(try JSON(parsing: schema)))
        let expression = try Expression(source, variables: ["self"])
        #expect(try expression.evaluate(["self": value]) == true)
    }

    @Test func `a long list that stayed is soon compared`() throws {
        let schema: JSON = [
            "type": "array", "x-kubernetes-list-type": "map", "x-kubernetes-list-map-keys": ["k"],
        ]
        let list = JSON.array((0..<5_000).map { ["k": .integer($0)] })
        let value = ExpressionValue(list, schema: ExpressionSchema(schema))
        let expression = try Expression("self == oldSelf", variables: ["self", "oldSelf"])
        #expect(try expression.evaluate(["self": value, "oldSelf": value], budget: 50_000) == true)
    }
}
