import APIResources
import APISchema
import APIServer
import JSON
import Objects
import Testing

/// The limits on the estimated cost of a CRD's CEL rules.
@Suite struct RuleCostTests {
    private typealias Harness = CustomResourceHarness

    private static let root = "spec.versions[0].schema.openAPIV3Schema"
    private static let spec = root + ".properties[spec]"
    private static let advice =
        " (try simplifying the rule, or adding maxItems, maxProperties, and maxLength where "
        + "arrays, maps, and strings are declared)"

    private static func strings(_ rule: JSON, maxItems: JSON? = nil) -> JSON {
        var list: JSON = ["type": "array", "items": ["type": "string"]]
        list["maxItems"] = maxItems
        list["x-kubernetes-validations"] = [rule]
        return list
    }

    private func errors(_ properties: JSON) throws -> [String] {
        var harness = try VerbsHarness()
        let definition = Harness.definition(specSchema(properties))
        let response = try harness.run(harness.request(.post, Harness.definitions, definition))
        guard response.code != 201 else { return [] }
        #expect(response.code == 422)
        let causes = try JSON(parsing: response.body)["details"]?.list("causes") ?? []
        return causes.map { "\($0.text("field")): \($0.text("message"))" }
    }

    @Test(arguments: [(200, nil), (201, "1.004940x"), (1_000, "5.0x")] as [(Int64, String?)])
    func `a rule costs once for each value that it validates`(_ count: Int64, _ factor: String?)
        throws
    {
        let inner = Self.strings(["rule": "self.all(s, s == 'a')"], maxItems: 9_999)
        let expected = factor.map {
            "\(Self.spec).properties[x].items.x-kubernetes-validations[0].rule: Forbidden: "
                + "estimated rule cost exceeds budget by factor of \($0)\(Self.advice)"
        }
        let list: JSON = ["type": "array", "maxItems": .integer(count), "items": inner]
        #expect(try errors(["x": list]) == [expected].compactMap { $0 })
    }

    @Test func `the request size bounds a list without maxItems`() throws {
        let inner = Self.strings(["rule": "self.all(s, s == 'a')"])
        #expect(try errors(["x": inner]) == [])
        #expect(
            try errors(["x": ["type": "array", "items": inner]]).first?
                .contains("estimated rule cost exceeds budget by factor of more than 100x") == true)
    }

    @Test func `a messageExpression has the same limit but counts once`() throws {
        let rule: JSON = ["rule": "true", "messageExpression": "self.join()"]
        let cheap = Self.strings(rule, maxItems: 31)
        #expect(try errors(["x": ["type": "array", "items": cheap]]) == [])
        #expect(
            try errors(["x": Self.strings(rule, maxItems: 64)]) == [
                "\(Self.spec).properties[x].x-kubernetes-validations[0].messageExpression: "
                    + "Forbidden: estimated messageExpression cost exceeds budget by factor of 2.0x"
                    + Self.advice
            ])
    }

    @Test func `the rules of a schema share a limit, and the four largest are named`() throws {
        var properties: JSON = [:]
        for index in 0..<16 {
            properties["p\(index)"] = Self.strings(
                ["rule": "self.all(s, true)"], maxItems: .integer(3_125_000 + Int64(index)))
        }
        let named = [15, 14, 13, 12].map {
            "\(Self.spec).properties[p\($0)].x-kubernetes-validations[0].rule: Forbidden: "
                + "contributed to estimated rule cost total exceeding cost limit for entire "
                + "OpenAPIv3 schema"
        }
        let total =
            "\(Self.root): Forbidden: x-kubernetes-validations estimated rule cost total for "
            + "entire OpenAPIv3 schema exceeds budget by factor of 1.5x\(Self.advice)"
        #expect(try errors(properties) == named + [total])
    }

    @Test func `an update checks only the schemas that it changes`() throws {
        let crds = try #require(ResourceRegistry.builtIn[.customResourceDefinitions])
        let costly = Self.strings(["rule": "self.all(a, self.all(b, a == b))"])
        func definition(_ properties: JSON) -> JSON {
            var definition = Harness.definition(specSchema(properties))
            definition[path: ["spec", "names", "listKind"]] = "CronTabList"
            definition["status"] = ["storedVersions": ["v1"]]
            definition[path: ["metadata", "resourceVersion"]] = "1"
            return definition
        }
        let stored = definition(["x": costly])
        var renamed = stored
        renamed[path: ["spec", "names", "shortNames"]] = ["tab"]
        #expect(crds.validateUpdate(renamed, from: stored) == [])
        let changed = definition(["x": costly, "y": ["type": "string"]])
        #expect(
            crds.validateUpdate(changed, from: stored).first?.field
                == "\(Self.spec).properties[x].x-kubernetes-validations[0].rule")
    }
}
