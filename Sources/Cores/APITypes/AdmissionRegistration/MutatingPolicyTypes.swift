package import APISchema
import JSON

/// Policies that change what is written by expressions, and where they hold.
extension AdmissionregistrationV1 {
    package static let mutatingAdmissionPolicy = ObjectSchema(
        .admissionregistration, "MutatingAdmissionPolicy",
        "Expressions that change what is written. It changes nothing until it is bound."
    ) {
        MetaV1.header
        Field(
            "spec", mutatingAdmissionPolicySpec, "The expressions, and the writes they change.",
            default: [:])
    }

    package static let mutatingAdmissionPolicyBinding = ObjectSchema(
        .admissionregistration, "MutatingAdmissionPolicyBinding",
        "Puts a MutatingAdmissionPolicy into force, with parameters if it has any."
    ) {
        MetaV1.header
        Field("spec", mutatingAdmissionPolicyBindingSpec, "Which policy, and where.", default: [:])
    }

    private static let mutatingAdmissionPolicySpec = ObjectSchema(
        .admissionregistration, "MutatingAdmissionPolicySpec",
        "Expressions, and the writes that they change."
    ) {
        Field(
            "failurePolicy", .choice(["Fail", "Ignore"]),
            "What becomes of a write that a mutation cannot be made in.", default: "Fail")
        Field(
            "matchConditions", .list(matchCondition, by: "name"),
            "Expressions that must be true of a write, or it is not changed.")
        Field("matchConstraints", matchResources, "The writes to change.", required: true)
        Field(
            "mutations", .atomicList(mutation), "The changes, in the order in which they are made.",
            required: true, missing: "mutations must contain at least one item")
        Field("paramKind", paramKind, "The kind of the objects that hold parameters.")
        Field(
            "reinvocationPolicy", .choice(["IfNeeded", "Never"]),
            "Whether the changes may be made again after others have changed the object.",
            required: true)
        Field(
            "variables", .atomicList(variable),
            "Values that expressions know as variables.NAME; each may use those before it.")
    }

    private static let mutation = ObjectSchema(
        .admissionregistration, "Mutation", "A change to what is written."
    ) {
        Field(
            "applyConfiguration", applyConfiguration,
            "What the object is to hold, merged as server-side apply merges.")
        Field("jsonPatch", jsonPatch, "Operations on the object.")
        Field(
            "patchType", .choice(["ApplyConfiguration", "JSONPatch"]),
            "Which of the two it is.", required: true)
    }

    private static let applyConfiguration = ObjectSchema(
        .admissionregistration, "ApplyConfiguration", "Fields with the values that they shall have."
    ) {
        Field(
            "expression", .string,
            "An expression, in CEL, that makes an Object: Object{spec: Object.spec{replicas: 3}}.",
            required: true)
    }

    private static let jsonPatch = ObjectSchema(
        .admissionregistration, "JSONPatch", "A JSON patch."
    ) {
        Field(
            "expression", .string,
            "An expression, in CEL, that makes a list of JSONPatch{op, path, from, value}.",
            required: true)
    }

    private static let mutatingAdmissionPolicyBindingSpec = ObjectSchema(
        .admissionregistration, "MutatingAdmissionPolicyBindingSpec", "Which policy holds where."
    ) {
        Field("matchResources", matchResources, "Chooses among the writes that the policy changes.")
        Field("paramRef", paramRef, "The objects that hold the parameters.")
        Field("policyName", .string(.dnsSubdomain), "Name of the policy.", required: true)
    }
}
