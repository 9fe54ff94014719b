import APIResources
import Objects
import Store

/// The admission policies that are bound, by their names. Read once from a Store and kept until a
/// policy or a binding changes.
struct AdmissionPolicyIndex: Sendable {
    /// Those that change writes.
    private(set) var mutators: [AdmissionPolicy] = []
    /// Those that judge writes.
    private(set) var validators: [AdmissionPolicy] = []
    private var read = KindsRead([
        .mutatingAdmissionPolicies, .mutatingAdmissionPolicyBindings,
        .validatingAdmissionPolicies, .validatingAdmissionPolicyBindings,
    ])

    var isEmpty: Bool { mutators.isEmpty && validators.isEmpty }

    /// Brings the index up to date with a state that it may know nothing of.
    mutating func refresh(from snapshot: Snapshot) {
        guard read.isOutdated(by: snapshot) else { return }
        mutators = Self.policies(
            .mutatingAdmissionPolicies, boundBy: .mutatingAdmissionPolicyBindings, in: snapshot)
        validators = Self.policies(
            .validatingAdmissionPolicies, boundBy: .validatingAdmissionPolicyBindings,
            in: snapshot)
    }

    /// Follows changes that led from one state to another.
    mutating func follow(_ changes: [Change], from: Revision, to: Revision) {
        read.follow(changes, from: from, to: to)
    }

    private static func policies(
        _ policies: Resource, boundBy bindings: Resource, in snapshot: Snapshot
    ) -> [AdmissionPolicy] {
        let bindings = Dictionary(
            grouping: snapshot.list(.all(of: bindings)).map { AdmissionBinding($0.document.json) },
            by: \.policyName)
        guard !bindings.isEmpty else { return [] }
        return snapshot.list(.all(of: policies)).compactMap { item in
            bindings[item.key.name].map { AdmissionPolicy(item.document.json, bindings: $0) }
        }
    }
}

extension AdmissionPolicyIndex {
    /// Made once, as every evaluation begins with it.
    static let empty = AdmissionPolicyIndex()
}
