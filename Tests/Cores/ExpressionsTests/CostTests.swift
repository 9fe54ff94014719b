import Expressions
import JSON
import Testing

/// The static cost estimate of CRD rules.
@Suite struct CostTests {
    private static let schema = """
        {"type": "object", "properties": {
          "text": {"type": "string"},
          "name": {"type": "string", "maxLength": 50},
          "mode": {"type": "string", "enum": ["Off", "AlwaysAndEverywhere"]},
          "port": {"x-kubernetes-int-or-string": true, "maxLength": 15},
          "count": {"type": "integer"},
          "numbers": {"type": "array", "items": {"type": "integer"}},
          "names": {"type": "array", "maxItems": 10, "items": {"type": "string", "maxLength": 50}},
          "labels": {"type": "object", "additionalProperties": {"type": "string", "maxLength": 5}},
          "routes": {"type": "array", "items": {
            "type": "object", "required": ["id", "weight"], "properties": {
              "id": {"type": "integer"}, "weight": {"type": "integer", "default": 1},
              "hops": {"type": "array", "maxItems": 4, "items": {"type": "integer"}}}}}}}
        """

    private func cost(_ source: String) throws -> Double {
        let bounds = SchemaBounds(try JSON(parsing: Self.schema))
        return try Expression(source, variables: ["self"]).estimatedCost(["self": bounds])
    }

    @Test(
        arguments: [
            ("has(self.text) && !(self.count > 1)", 5),
            ("self.text == 'a'", 3),
            ("self.text.contains(self.name)", 6_291_464),
            ("self.mode.matches('^[A-Z][a-z]+$')", 10),
            ("self.port == self.text", 10),
            ("self.name.lowerAscii().startsWith(self.mode)", 26),
            ("(self.count > 0 ? self.name : self.mode) + 'a' < self.text", 49),
            ("self.name in self.names || self.name in self.labels", 19),
            ("self.name in ['a', 'b']", 14),
            ("self.names.isSorted()", 212),
            ("self.names.join(', ') == self.text", 408),
            ("self.name.split('/').all(part, true)", 643),
            ("sets.contains(self.names, self.names)", 105),
            ("isIP(self.names[0])", 23),
            ("self.numbers.all(n, n > 0)", 7_864_318),
            ("self.names.exists_one(a, self.names.exists(b, a == b))", 2_654),
            ("self.names.filter(n, true).map(n, 1).size() > 0", 276),
            ("self.labels.all(key, key.matches('a+'))", 1_966_078),
            ("self.labels.all(key, value, value.matches('a+'))", 2_752_508),
            ("self.routes.all(r, r.hops.all(h, h > 0))", 8_178_875),
            ("self.routes.all(r, r.hops.all(h, h != r.id))", 1_887_435),
        ] as [(String, Double)])
    func `the estimate is that of Kubernetes`(_ source: String, _ expected: Double) throws {
        #expect(try cost(source) == expected)
    }

    @Test func `a size that the schema does not give counts as zero`() throws {
        #expect(try cost("self.?text.orValue('').contains('a')") == 3)
    }

    @Test func `deeply nested loops reach a ceiling`() throws {
        let loops = String(repeating: "self.numbers.all(x, ", count: 60)
        #expect(try cost(loops + "true" + String(repeating: ")", count: 60)) == 0x1p64)
    }
}
