import APIResources
import JSON
import Objects

/// A piece of CEL work for one request.
struct PolicyTask: Sendable {
    enum Part: Hashable, Sendable {
        case validations, conditions, webhookConditions
        case mutation(Int)
    }

    struct Key: Hashable, Sendable {
        let part: Part
        /// The binding or the webhook.
        let owner: String
        let objectName: String?
    }

    let key: Key
    /// A result holds only for exactly these.
    let inputs: [JSON?]

    init(_ part: Part, _ binding: AdmissionBinding, _ params: JSON?, _ request: WebhookRequest) {
        key = Key(part: part, owner: binding.name, objectName: request.target.name)
        inputs = [params, request.object, request.old]
    }

    init(conditionsOf webhook: Webhook, _ request: WebhookRequest) {
        key = Key(part: .webhookConditions, owner: webhook.id, objectName: request.target.name)
        inputs = [request.object, request.old]
    }
}

/// The results of costly expressions in earlier evaluations of a request.
///
/// Each binding has its own budget, so all together may take seconds, in which a scan thread serves
/// nobody else. The evaluation therefore pauses, as it does for a webhook.
struct PolicyProgress: Sendable {
    /// The steps after which the evaluation pauses: about 50 ms.
    static let stepsPerTurn: Int = 500_000
    /// Cheaper work is repeated instead of kept, and so must not count towards a pause.
    static let stepsKeptMin: Int = 5_000

    private var states: [PolicyTask.Key: [(inputs: [JSON?], state: any Sendable)]] = [:]

    func state(of task: PolicyTask) -> (any Sendable)? {
        states[task.key]?.first { $0.inputs == task.inputs }?.state
    }

    mutating func keep(_ state: any Sendable, of task: PolicyTask) {
        states[task.key]?.removeAll { $0.inputs == task.inputs }
        states[task.key, default: []].append((task.inputs, state))
    }
}

extension Evaluation {
    func progress<State>(of task: PolicyTask) -> State? {
        inquiry?.answers.policies.state(of: task) as? State
    }

    /// Keeps the state for the next evaluation, and ends this one if it has taken long enough.
    mutating func keep(
        _ state: some Sendable, of task: PolicyTask, steps: Int
    ) throws(StatusError) {
        guard steps >= PolicyProgress.stepsKeptMin else { return }
        inquiry?.keep(state, of: task)
        policySteps -= steps
        if policySteps <= 0 { try inquiry?.pause() }
    }

    /// Does work that is not divided further, unless an earlier evaluation has done it.
    mutating func once<Value: Sendable, Fault: Error>(
        _ task: PolicyTask, in scope: AdmissionScope,
        _ work: (inout AdmissionScope) throws(Fault) -> Value
    ) throws(StatusError) -> Result<Value, Fault> {
        if let known: Result<Value, Fault> = progress(of: task) { return known }
        try beginCostlyWork()
        var used: AdmissionScope = scope
        let result: Result<Value, Fault>
        do throws(Fault) {
            result = .success(try work(&used))
        } catch {
            result = .failure(error)
        }
        try keep(result, of: task, steps: scope.budget - used.budget)
        return result
    }
}
