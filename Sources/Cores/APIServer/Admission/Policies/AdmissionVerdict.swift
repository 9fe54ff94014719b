import APIResources
import JSON
import Objects

/// What the policies say together about one write.
struct AdmissionVerdict {
    /// The first refusal; no other one is told.
    private(set) var refusal: (message: String, reason: StatusError.Reason)?
    private(set) var warnings: [String] = []
    private var failures: [JSON] = []
    private var ofPolicies: [AuditAnnotation] = []
    /// The notes of the policy that judges now, by their keys.
    private var notes: [(key: String, texts: [String])] = []

    /// More validations that failed are not noted, so that the log stays readable.
    private static let failuresMax = 50
    private static let noteBytesMax = 10 * 1_024

    private mutating func refuse(
        _ policy: AdmissionPolicy, _ binding: AdmissionBinding?, _ message: String,
        _ reason: StatusError.Reason = .invalid
    ) {
        guard refusal == nil else { return }
        let place = binding.map { " with binding '\($0.name)'" } ?? ""
        refusal = (
            "ValidatingAdmissionPolicy '\(policy.name)'\(place) denied request: \(message)", reason
        )
    }

    /// Adds that a policy or a binding cannot be evaluated at all.
    mutating func add(
        faultOf policy: AdmissionPolicy, _ binding: AdmissionBinding?, _ words: String
    ) {
        if !policy.mayFail { refuse(policy, binding, words) }
    }

    mutating func add(
        _ findings: AdmissionPolicy.Findings, of policy: AdmissionPolicy,
        _ binding: AdmissionBinding
    ) {
        for failure in findings.failures {
            for action in binding.actions { act(action, on: failure, of: policy, binding) }
        }
        for note in findings.notes { add(note.key, note.text) }
        if let fault = findings.faultOfNote { refuse(policy, binding, fault) }
    }

    private mutating func act(
        _ action: String, on failure: AdmissionPolicy.Failure, of policy: AdmissionPolicy,
        _ binding: AdmissionBinding
    ) {
        switch action {
        case "Deny": refuse(policy, binding, failure.message, failure.reason)
        case "Warn":
            warnings.append(
                "Validation failed for ValidatingAdmissionPolicy '\(policy.name)' with binding "
                    + "'\(binding.name)': \(failure.message)")
        case "Audit" where failures.count < Self.failuresMax:
            failures.append([
                "message": .string(failure.message), "policy": .string(policy.name),
                "binding": .string(binding.name),
                "expressionIndex": .integer(Int64(failure.index)),
                "validationActions": .array(binding.actions.map(JSON.string)),
            ])
        default: break
        }
    }

    private mutating func add(_ key: String, _ text: String) {
        let text = String(decoding: text.utf8.prefix(Self.noteBytesMax), as: UTF8.self)
        if let place = notes.firstIndex(where: { $0.key == key }) {
            if !notes[place].texts.contains(text) { notes[place].texts.append(text) }
        } else {
            notes.append((key, [text]))
        }
    }

    /// Ends the notes of one policy, which several bindings may have made.
    mutating func close(_ policy: AdmissionPolicy) {
        ofPolicies += notes.map {
            AuditAnnotation(
                name: "\(policy.name)/\($0.key)", value: $0.texts.joined(separator: ", "))
        }
        notes = []
    }

    /// What the audit log says of it.
    var annotations: [AuditAnnotation] {
        guard !failures.isEmpty else { return ofPolicies }
        return ofPolicies + [
            AuditAnnotation(
                name: "validation.policy.admission.k8s.io/validation_failure",
                value: JSON.array(failures).text)
        ]
    }
}
