import APIResources
import APISchema
import JSON
import Objects

extension AdmissionPlugin {
    static let parameterRights = AdmissionPlugin(
        resources: [
            .mutatingAdmissionPolicies, .mutatingAdmissionPolicyBindings,
            .validatingAdmissionPolicies, .validatingAdmissionPolicyBindings,
        ],
        validate: { write, evaluation throws(StatusError) in
            try evaluation.checkParameterRights(write.document, replacing: write.old, write.target)
        })
}

/// Who makes a policy learns from its answers what its parameters say, so he must be allowed to
/// read them (`pkg/registry/admissionregistration/validatingadmissionpolicy/authz.go`).
extension Evaluation {
    func checkParameterRights(
        _ document: JSON, replacing old: JSON?, _ target: ResourceTarget
    ) throws(StatusError) {
        let bound: [Resource: Resource] = [
            .mutatingAdmissionPolicyBindings: .mutatingAdmissionPolicies,
            .validatingAdmissionPolicyBindings: .validatingAdmissionPolicies,
        ]
        let policies = bound[target.resource]
        let isBinding = policies != nil
        let field = isBinding ? "paramRef" : "paramKind"
        guard !user.isMaster, let params = document["spec"]?[field],
            params != old?["spec"]?[field]
        else { return }
        var action = Action(verb: "get", group: "*", version: "*", resource: "*")
        (action.namespace, action.name) = ("*", "*")
        let policy =
            policies.map { stored($0, name: document["spec"]?.text("policyName") ?? "")?.parse() }
            ?? document
        if let kind = policy?["spec"]?["paramKind"] {
            let wanted = AdmissionPolicy.ParamKind(kind)
            (action.group, action.version) = (wanted.group, wanted.version)
            action.resource =
                registry.definition(
                    group: wanted.group, version: wanted.version, kind: wanted.kind)?
                .resource.plural ?? "*"
        }
        if isBinding {
            if !params.text("namespace").isEmpty { action.namespace = params.text("namespace") }
            if !params.text("name").isEmpty { action.name = params.text("name") }
        }
        guard !authorizer.allows(action, for: user) else { return }
        let words =
            isBinding
            ? "does not have \"get\" permission on the object referenced by paramRef"
            : "must have \"get\" permission on all objects of the referenced paramKind "
                + "(kind=\(params.text("kind")), apiVersion=\(params.text("apiVersion")))"
        throw target.definition.invalid(
            document, [FieldError(.forbidden, "spec.\(field)", "user \(user.name) \(words)")])
    }
}
