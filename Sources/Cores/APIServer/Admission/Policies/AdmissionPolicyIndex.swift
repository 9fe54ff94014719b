import APIResources
import Objects
import Store

/// The admission policies that are bound, by their names. Each is compiled once.
struct AdmissionPolicyIndex: Sendable {
    private struct Family: Sendable {
        var policies: KindCache<AdmissionPolicy>
        var bindings: KindCache<AdmissionBinding>
        var bound: [AdmissionPolicy] = []

        mutating func refresh(from snapshot: Snapshot) {
            let count: Int =
                policies.refresh(from: snapshot) { AdmissionPolicy($1, bindings: []) }.count
                + bindings.refresh(from: snapshot) { AdmissionBinding($1) }.count
            guard count > 0 else { return }
            let byPolicy: [String: [AdmissionBinding]] =
                Dictionary(grouping: bindings.values, by: \.policyName)
            bound = policies.values.compactMap { policy in
                var policy: AdmissionPolicy = policy
                policy.bindings = byPolicy[policy.name] ?? []
                return policy.bindings.isEmpty ? nil : policy
            }
        }

        mutating func follow(_ changes: [Change], from: Revision, to: Revision) {
            policies.follow(changes, from: from, to: to)
            bindings.follow(changes, from: from, to: to)
        }
    }

    private var mutation: Family = Family(
        policies: KindCache(.mutatingAdmissionPolicies),
        bindings: KindCache(.mutatingAdmissionPolicyBindings))
    private var validation: Family = Family(
        policies: KindCache(.validatingAdmissionPolicies),
        bindings: KindCache(.validatingAdmissionPolicyBindings))

    var all: Admitters<AdmissionPolicy> {
        Admitters(mutators: mutation.bound, validators: validation.bound)
    }
    var isEmpty: Bool { mutation.bound.isEmpty && validation.bound.isEmpty }

    /// Brings the index up to date with a state that it may know nothing of.
    mutating func refresh(from snapshot: Snapshot) {
        mutation.refresh(from: snapshot)
        validation.refresh(from: snapshot)
    }

    /// Follows changes that led from one state to another.
    mutating func follow(_ changes: [Change], from: Revision, to: Revision) {
        mutation.follow(changes, from: from, to: to)
        validation.follow(changes, from: from, to: to)
    }
}

/// The policies or the webhooks in force, in the order in which they are asked.
struct Admitters<Admitter: Sendable>: Sendable {
    /// Those that change writes.
    var mutators: [Admitter] = []
    /// Those that judge writes.
    var validators: [Admitter] = []

    var isEmpty: Bool { mutators.isEmpty && validators.isEmpty }
}
