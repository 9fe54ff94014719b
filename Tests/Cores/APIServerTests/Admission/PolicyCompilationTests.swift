import APIServer
import JSON
import Testing

/// Which admission expressions are accepted when they are written. kube-apiserver gives the same
/// verdicts.
@Suite struct PolicyCompilationTests {
    /// Where the expression stands, the expression, and a part of the error if it is rejected.
    private static let table = #"""
        validation: object.metadata.name.startsWith('a')
        validation: object.metadata.name.startswith('a') => undeclared reference to 'startswith'
        validation: objct.metadata.name.startsWith('a') => undeclared reference to 'objct'
        validation: math.greatest(1, 2) == 2 => undeclared reference to 'math'
        validation: object.a.startsWith(1) => found no matching overload for 'startsWith'
        validation: object.spec.paused => must evaluate to bool but got dyn; wrap it in bool()
        validation: bool(object.spec.paused) && !object.?spec.?a.orValue(false)
        validation: request.userInfo.user == 'a' => undefined field 'user'
        validation: request.userInfo.groups.contains('a') => no matching overload for 'contains'
        validation: request.dryRun || request.userInfo.extra['a'][0] == request.namespace
        validation: namespaceObject == null || namespaceObject.metadata.labels.a == 'b'
        validation: namespaceObject.metadata.label.a == 'b' => undefined field 'label'
        validation: authorizer.requestResource.check('get').allowed()
        validation: authorizer.path('/').check('get') => but got kubernetes.authorization.Decision
        validation: object.a in ['a', object.b] => expected type 'string' but found 'dyn'
        validation: variables.flag && variables.names[0] == 'a' && variables.user.any == 1
        validation: variables.names[0] == 1 => no matching overload for '_==_'
        validation: jsonpatch.escapeKey('a') == 'a' => undeclared reference to 'jsonpatch
        variable: variables.names.lenght() => undeclared reference to 'lenght'
        variable: variables.last => undefined field 'last'
        variable: Object.spec{} => undeclared reference to 'Object'
        message: 'not ' + object.metadata.name
        message: object.metadata.name => must evaluate to string but got dyn; wrap it in string()
        message: authorizer.path('/').check('get').reason() => undeclared reference to 'authorizer'
        audit: null
        audit: variables.names[0]
        audit: variables.flag => must evaluate to string or null but got bool
        condition: request.name.startswith('a') => undeclared reference to 'startswith'
        condition: variables.flag => undeclared reference to 'variables'
        webhook: request.resource.group != 'a'
        webhook: request.resource.groups != 'a' => undefined field 'groups'
        webhook: request.name => must evaluate to bool but got string
        jsonPatch: object.a ? [] : [JSONPatch{op: 'add', path: '/' + jsonpatch.escapeKey('a')}]
        jsonPatch: object.a.map(x, JSONPatch{path: x, value: Object.spec{a: 1}})
        jsonPatch: [JSONPatch{path: jsonpatch.escapekey('a')}] => undeclared reference
        jsonPatch: [] => must evaluate to list(JSONPatch) but got list(dyn)
        jsonPatch: [object] => must evaluate to list(JSONPatch) but got list(dyn)
        applyConfiguration: Object{a: Object.spec{}.b, c: [Object.c{}] + object.c}
        applyConfiguration: Object{a: object.a.toLower()} => undeclared reference to 'toLower'
        applyConfiguration: object.data => must evaluate to Object but got dyn
        """#

    private func object(with source: JSON, at place: String) -> (resource: String, object: JSON) {
        let conditions: JSON = [["name": "c", "expression": source]]
        var variables: [JSON] = [
            ["name": "flag", "expression": "object.a == 1"],
            ["name": "names", "expression": "['a']"],
            ["name": "user", "expression": "request.userInfo"],
        ]
        if place == "variable" { variables.append(["name": "last", "expression": source]) }
        var spec: JSON = [
            "matchConstraints": ["resourceRules": [Hook.rule("pods", ["CREATE"])]],
            "variables": .array(variables), "validations": [["expression": "true"]],
        ]
        switch place {
        case "validation": spec["validations"] = [["expression": source]]
        case "message": spec["validations"] = [["expression": "true", "messageExpression": source]]
        case "audit": spec["auditAnnotations"] = [["key": "k", "valueExpression": source]]
        case "condition": spec["matchConditions"] = conditions
        case "variable": break
        case "webhook":
            let webhook: JSON = [
                "name": "a.example.com", "clientConfig": ["url": "https://a.example.com"],
                "sideEffects": "None", "admissionReviewVersions": ["v1"],
                "matchConditions": conditions,
            ]
            return (
                "validatingwebhookconfigurations",
                ["metadata": ["name": "p"], "webhooks": [webhook]]
            )
        default:
            var mutation: JSON = [
                "patchType": place == "jsonPatch" ? "JSONPatch" : "ApplyConfiguration"
            ]
            mutation[place] = ["expression": source]
            spec["validations"] = JSON?.none
            spec["mutations"] = [mutation]
            spec["reinvocationPolicy"] = "Never"
            return ("mutatingadmissionpolicies", ["metadata": ["name": "p"], "spec": spec])
        }
        return ("validatingadmissionpolicies", ["metadata": ["name": "p"], "spec": spec])
    }

    @Test(arguments: table.split(separator: "\n"))
    func `an expression that does not compile is rejected`(_ row: Substring) throws {
        let place = String(row.prefix { $0 != ":" })
        let parts = row.dropFirst(place.count + 2).split(separator: " => ")
        let (resource, object) = object(with: .string(String(parts[0])), at: place)
        var harness = try VerbsHarness()
        let response = try harness.expect(
            .post, "/apis/admissionregistration.k8s.io/v1/" + resource, object,
            code: parts.count == 1 ? 201 : 422)
        guard parts.count == 2 else { return }
        #expect(response["message"]?.string?.contains(parts[1]) == true, "\(response.text)")
    }
}
