import APIResources
import Objects
import Store

/// Whether an evaluation may take long. The state loop and the connections' threads serve everybody
/// in order, so they evaluate in a hurry, and leave costly work to the scan threads.
package enum Pace: Sendable {
    case unhurried
    case hurried
    /// The evaluation came to costly work and stopped. Its outcome means nothing.
    case abandoned
}

extension Evaluation {
    /// Called before work that can take more than a few milliseconds, such as any CEL.
    mutating func beginCostlyWork() throws(StatusError) {
        guard pace != .unhurried else { return }
        pace = .abandoned
        throw WebhookInquiry.unanswered
    }

    /// Whether a request is costly because of what it is about, however short it is.
    func isCostly(_ request: APIRequest, _ target: RequestTarget) -> Bool {
        switch target {
        case .openAPIv2, .openAPIv3Index, .openAPIv3: true
        case .usage(_, let target): target.name == nil
        case .resource(let target): request.method != .get && isCostly(request, to: target)
        default: false
        }
    }

    private func isCostly(_ write: APIRequest, to target: ResourceTarget) -> Bool {
        switch (write.method, target.resource) {
        case (.delete, _) where target.name == nil: return true
        // Their schemas and expressions are compiled, and a quota counts its namespace.
        case (_, .customResourceDefinitions), (_, .resourceQuotas): return true
        case (_, let resource) where resource.group == "admissionregistration.k8s.io": return true
        case (.post, .pods) where target.subresource?.name == "eviction":
            let budgets: Resource = .podDisruptionBudgets
            let range: KeyRange = .namespace(
                group: budgets.group, resource: budgets.plural, namespace: target.namespace)
            return snapshot.count(range) >= configuration.limits.scanObjectsMin
        default:
            // Whoever has a large body to parse is on another thread already.
            return target.name != nil && target.proxiedPath == nil
                && write.body.count < HeavyWorkPolicy.bytesMin
                && snapshot[target.key]?.bytes.count ?? 0 >= HeavyWorkPolicy.bytesMin
        }
    }
}
