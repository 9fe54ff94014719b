import APIServer
import JSON
import Testing

/// Expressions whose results follow from how cel-go and Go's JSON work, not from CEL's definition.
@Suite struct PolicyExpressionTests {
    private static let expressions = #"""
        object.rules == null && has(object.rules) && 'rules' in object
        object.?rules.orValue([]) == null && !has(object.metadata.labels)
        !has(object.rules.a) && !has(object.kind.a) && !has(oldObject.metadata)
        oldObject.?metadata.labels.orValue({}) == {} && !object.rules[?0].hasValue()
        object.kind.orValue('') == 'Role' && dyn(object.kind.or(optional.none())) == 'Role'
        object.?kind.orValue(object.missing) == 'Role'
        object.?kind.or(object.missing).hasValue()
        !(object.missing in [])
        {'a': 1, 'a': 2} == {'a': 2}
        quantity('1n').isLessThan(quantity('2n')) && quantity('2Ei') != quantity('1Ei')
        quantity('1E').asInteger() == 1000000000000000000 && quantity('0.1n') == quantity('1n')
        !quantity('1000m').isInteger() && !quantity('1.5Gi').isInteger()
        quantity('1.5k').isInteger() && quantity('1.5Gi') == quantity('1536Mi')
        !isQuantity('1Gi ') && !isQuantity('') && !isQuantity('1.1.1') && isQuantity('1e40')
        isQuantity('Ti') && !isQuantity('Ei') && isQuantity('0Ei')
        object.metadata.?labels[object.missing].orValue('b') == 'b'
        optional.ofNonZeroValue(optional.none()).hasValue()
        size(strings.quote('\u0001\t')) == 5 && -dyn(duration('1s')) == duration('-1s')
        format.byte().validate('').hasValue()
        """#

    private func expect(_ expression: String, _ resource: String, group: String, _ object: JSON)
        throws
    {
        let base = "/apis/admissionregistration.k8s.io/v1/validatingadmission"
        let path =
            (group.isEmpty ? "/api" : "/apis/" + group) + "/v1/namespaces/default/" + resource
        for (expression, code) in [(expression, 201), ("!(\(expression))", 422)] {
            var harness = try VerbsHarness()
            let policy: JSON = [
                "matchConstraints": [
                    "resourceRules": [Hook.rule(resource, group: group, ["CREATE"])]
                ],
                "validations": [["expression": .string(expression)]],
            ]
            let binding: JSON = ["policyName": "p", "validationActions": ["Deny"]]
            for (name, spec) in [("policies", policy), ("policybindings", binding)] {
                try harness.expect(
                    .post, base + name, ["metadata": ["name": "p"], "spec": spec], code: 201)
            }
            try harness.expect(.post, path, object, code: code)
        }
    }

    @Test(arguments: expressions.split(separator: "\n"))
    func `an expression is true of a Role without rules`(_ expression: Substring) throws {
        try expect(
            String(expression), "roles", group: "rbac.authorization.k8s.io",
            ["metadata": ["name": "a"]])
    }

    @Test func `an unset field inside a list is null`() throws {
        var pod = Sample.pod("a")
        pod[path: ["spec", "volumes"]] = [["name": "v", "projected": [:]]]
        try expect("object.spec.volumes[0].projected.sources == null", "pods", group: "", pod)
    }
}
