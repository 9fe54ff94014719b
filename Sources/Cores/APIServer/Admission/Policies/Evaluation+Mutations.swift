import APIResources
import Expressions
import JSON
import Objects

/// What the mutating policies have done to one write so far.
struct MutationRound {
    /// A policy with what it is evaluated for.
    struct Entry {
        let policy: AdmissionPolicy
        let binding: AdmissionBinding
        let params: JSON?
    }

    /// Why a policy did not change the write as it should have.
    struct Fault {
        let message: String
        let reason: StatusError.Reason
    }

    /// Those that want to see what comes of the write after them.
    var reinvoked: [Entry] = []
    /// Whether there is anything for them to see.
    var hasPatched = false
    var faults: [Fault] = []

    mutating func add(
        _ words: String, of policy: AdmissionPolicy, _ binding: AdmissionBinding?,
        _ reason: StatusError.Reason = .invalid
    ) {
        guard !policy.mayFail else { return }
        let name =
            binding.map { "'\(policy.name)' with binding '\($0.name)'" } ?? quotedText(policy.name)
        faults.append(Fault(message: "policy \(name) denied request: \(words)", reason: reason))
    }
}

/// Changes by expressions (`apiserver/pkg/admission/plugin/policy/mutating`).
extension Evaluation {
    /// Lets policies change a document one after the other, by their names.
    mutating func change(
        _ request: inout WebhookRequest, by policies: [AdmissionPolicy],
        _ round: inout MutationRound
    ) throws(StatusError) {
        var entries: [MutationRound.Entry] = []
        for policy in policies where selects(policy.writes, request) {
            for use in uses(of: policy, for: request) {
                switch use {
                case .evaluation(let binding, let params):
                    entries.append(
                        MutationRound.Entry(policy: policy, binding: binding, params: params))
                case .fault(let binding, let words):
                    round.add(words, of: policy, binding, .forbidden)
                }
            }
        }
        for entry in entries {
            let isMeant = try change(&request, by: entry, &round)
            if isMeant, entry.policy.isReinvoked { round.reinvoked.append(entry) }
        }
        try refuse(request, for: round.faults)
    }

    /// Lets those policies change a document again that want to. Returns whether they did.
    mutating func changeAgain(
        _ request: inout WebhookRequest, by round: inout MutationRound
    ) throws(StatusError) -> Bool {
        guard round.hasPatched, !round.reinvoked.isEmpty else { return false }
        let before = request.object
        for entry in round.reinvoked where selects(entry.policy.writes, request) {
            _ = try change(&request, by: entry, &round)
        }
        try refuse(request, for: round.faults)
        return request.object != before
    }

    /// Makes the mutations of a policy in their order. Returns false when its conditions are not
    /// true of the write.
    private mutating func change(
        _ request: inout WebhookRequest, by entry: MutationRound.Entry,
        _ round: inout MutationRound
    ) throws(StatusError) -> Bool {
        let policy = entry.policy
        guard let version = policy.writes.version(of: request) else { return false }
        let definition = request.type
        let shownType: ResourceDefinition = request.type(as: version)
        var values = self.values(of: try translated(request, to: version), as: version)
        values["params"] = entry.params.map { ExpressionValue($0) } ?? .null
        let holds: Result<Bool, ExpressionFault> = try once(
            PolicyTask(.conditions, entry.binding, entry.params, request),
            in: AdmissionScope(values, variables: policy.variables, zones: configuration.zones),
            policy.conditions.hold)
        do throws(ExpressionFault) {
            guard try holds.get() else { return false }
        } catch {
            round.add(error.message, of: policy, entry.binding)
            return false
        }
        for (index, mutation) in policy.mutations.enumerated() {
            let shown = try translated(request, to: version)
            guard let object = shown.shownObject(as: version) else { break }
            values["object"] = shown.value(of: object, as: version)
            // The variables are made anew from what the last mutation has left.
            let result: Result<JSON, AdmissionMutation.Fault> = try once(
                PolicyTask(.mutation(index), entry.binding, entry.params, request),
                in: AdmissionScope(values, variables: policy.variables, zones: configuration.zones)
            ) { scope throws(AdmissionMutation.Fault) in
                try mutation.change(object, as: shownType, in: &scope)
            }
            let changed: JSON
            do throws(AdmissionMutation.Fault) {
                changed = try result.get()
            } catch {
                switch error {
                case .failed(let words): round.add(words, of: policy, entry.binding)
                case .refused(let refusal): throw refusal
                }
                continue
            }
            _ = try request.take(
                converted(changed, from: shownType, to: definition),
                from: "policy \(quotedText(policy.name))",
                bytesMax: configuration.limits.bodyBytesMax)
            round.hasPatched = true
        }
        return true
    }

    /// The first fault is told; the others are its causes, too.
    private func refuse(
        _ request: WebhookRequest, for faults: [MutationRound.Fault]
    ) throws(StatusError) {
        guard let first = faults.first else { return }
        let target = request.target
        var error = StatusError.forbidden(
            target.resource, target.name ?? "", "",
            causes: faults.map { StatusError.Cause(reason: "", message: $0.message, field: "") })
        error.message = first.message
        error.reason = first.reason
        error.statedCode = StatusError.Reason.forbidden.code
        throw error
    }
}
