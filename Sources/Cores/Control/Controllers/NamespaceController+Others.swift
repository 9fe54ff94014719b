import Base
import JSON
import Objects

/// What is known of the objects that servers which extend the API keep in a namespace.
struct ForeignContent {
    /// Whether none is left.
    var isGone = true
    /// Why some are; nil while that is being found out.
    var refusal: String?
}

extension NamespaceController {
    /// Has one server after the other delete what it keeps in the namespace, by the names of their
    /// APIServices. One that cannot be reached holds the namespace up, as in Kubernetes: nobody
    /// would delete its objects later (`namespaced_resources_deleter.go`).
    static func emptyOthers(
        _ namespace: String, in state: ClusterState, _ context: ControlContext,
        _ result: inout Reconciliation
    ) -> ForeignContent {
        let known = context.extensionAnswer
        let reached = known?.probe.name ?? ""
        let isThrough = known?.answer.map { $0.refusal == nil } ?? false
        let next = state.remoteAPIServices.first {
            $0.name > reached || $0.name == reached && !isThrough
        }
        guard let next, let record = state.record(next),
            let served = RemoteGroupVersion(apiService: record.parse())
        else { return ForeignContent() }
        var content = ForeignContent(isGone: false)
        if next.name == reached { content.refusal = known?.answer?.refusal }
        do throws(APIServiceController.Finding) {
            let addresses = try APIServiceController.addresses(of: served, in: state)
            let answer = next.name == reached ? known?.answer : nil
            if let answer, answer.isGoodUntil > context.now {
                result.requeue(after: answer.isGoodUntil - context.now)
            } else {
                result.probe = ExtensionProbe(
                    name: next.name, served: served, addresses: addresses, emptied: namespace)
                result.requeue(after: ProbeMemory.answerTimeMax)
            }
        } catch {
            content.refusal = error.message
            result.requeue(after: ProbeMemory.answerTimeMax)
        }
        content.refusal = content.refusal.map { "\(served.apiVersion): \($0)" }
        return content
    }
}
