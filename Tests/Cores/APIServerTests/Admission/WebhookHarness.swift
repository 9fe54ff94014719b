import APIResources
import APISchema
import APIServer
import Base
import JSON
import Testing

/// Configurations of webhooks, and what these answer.
enum Hook {
    static let base = "/apis/admissionregistration.k8s.io/v1"

    /// A rule for writes of one resource of a group.
    static func rule(
        _ resource: String, group: String = "", version: String = "v1",
        _ operations: JSON = ["CREATE"]
    ) -> JSON {
        [
            "apiGroups": [.string(group)], "apiVersions": [.string(version)],
            "operations": operations, "resources": [.string(resource)],
        ]
    }

    static func webhook(_ name: String, _ rule: JSON, _ more: JSON = [:]) -> JSON {
        var webhook: JSON = [
            "name": .string(name), "rules": [rule], "sideEffects": "None",
            "admissionReviewVersions": ["v1"],
            "clientConfig": ["url": .string("https://hooks.example.com/\(name)")],
        ]
        for (name, value) in more.object ?? [:] { webhook[name] = value }
        return webhook
    }

    /// The answer to a call, with more members of the response.
    static func answer(
        to call: WebhookCall, allowed: Bool = true, _ more: JSON = [:]
    ) -> WebhookAnswer {
        var response: JSON = ["uid": .string(call.uid), "allowed": .bool(allowed)]
        for (name, value) in more.object ?? [:] { response[name] = value }
        let review: JSON = [
            "apiVersion": "admission.k8s.io/v1", "kind": "AdmissionReview", "response": response,
        ]
        return .answered(code: 200, body: review.bytes)
    }

    /// An answer that changes the object.
    static func answer(to call: WebhookCall, patch: JSON) -> WebhookAnswer {
        answer(
            to: call,
            ["patchType": "JSONPatch", "patch": .string(Base.Base64.encode(patch.bytes))])
    }
}

extension VerbsHarness {
    /// Has a configuration of the kind `mutating` or `validating`.
    mutating func configure(
        _ kind: String, _ name: String = "hooks", _ webhooks: JSON...
    ) throws {
        let configuration: JSON = [
            "metadata": ["name": .string(name)], "webhooks": .array(webhooks),
        ]
        try expect(
            .post, "\(Hook.base)/\(kind)webhookconfigurations", configuration, code: 201)
    }
}

extension VerbsHarness {
    /// Binds a policy of the kind `mutating` or `validating`.
    mutating func enforce(
        _ spec: JSON, on rule: JSON, kind: String = "validating", name: JSON = "p"
    ) throws {
        var spec = spec
        spec["matchConstraints"] = ["resourceRules": [rule]]
        var binding: JSON = ["policyName": name]
        if kind == "validating" {
            binding["validationActions"] = ["Deny"]
        } else {
            spec["reinvocationPolicy"] = "IfNeeded"
        }
        for (plural, spec) in [("policies", spec), ("policybindings", binding)] {
            try expect(
                .post, "\(Hook.base)/\(kind)admission\(plural)",
                ["metadata": ["name": name], "spec": spec], code: 201)
        }
    }

    mutating func require(_ expression: JSON, on rule: JSON) throws {
        try enforce(["validations": [["expression": expression]]], on: rule)
    }

    mutating func mutate(by patch: String, on rule: JSON, name: JSON = "p") throws {
        let mutation: JSON = [
            "patchType": "JSONPatch", "jsonPatch": ["expression": .string("[JSONPatch{\(patch)}]")],
        ]
        try enforce(["mutations": [mutation]], on: rule, kind: "mutating", name: name)
    }
}
