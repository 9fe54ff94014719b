import Base
import Diagnosis
import JSON
import Objects
import ReplicatedStorage
import Store
import StoreViews

/// How many Pods of a workload were Ready before one of their nodes rebooted.
struct ReadyCount: Sendable, Equatable, Codable {
    let kind: String
    let namespace: String
    let name: String
    let count: Int
}

/// Decides whether the workloads and the storage can spare a node.
///
/// A node that shuts down stops all its Pods at once, except for replicas, which serve for a while
/// until their replacements are Ready. Only those that start quickly are *handed over* in time.
struct RebootGate {
    enum Verdict {
        case go
        case wait(String)
        case evict(ObjectKey, workload: String)
    }

    /// Of the 15 s that a replica serves on by default, the rest is for scheduling and the sandbox.
    private static let startupMax: Span = .seconds(10)

    private let node: String
    private let evidence: Evidence
    /// The Ready Pods on all nodes, of the workloads that have one on this node.
    private let replicas: [(workload: ObjectKey, pods: [Pod])]
    private let forecast: [ForecastRow]

    init(_ node: String, _ view: RolloutView, _ forecast: JSON) {
        let evidence: Evidence = Evidence(view.daemon.snapshot, at: WallTime(seconds: 0))
        let own: [Pod] = evidence.servingPods(in: "", mentioning: node).filter {
            $0.nodeName == node
        }
        let workloads: Set<ObjectKey> = Set(own.map(evidence.workload))
        let pods: [ObjectKey: [Pod]] = Self.pods(in: workloads.map(\.namespace), evidence)
        (self.node, self.evidence) = (node, evidence)
        replicas = workloads.sorted().map { ($0, pods[$0] ?? []) }
        self.forecast = (forecast["nodes"]?[0]?["workloads"]?.array ?? []).map(ForecastRow.init)
    }

    private static func pods(in namespaces: [String], _ evidence: Evidence) -> [ObjectKey: [Pod]] {
        Dictionary(
            grouping: Set(namespaces).sorted().flatMap { evidence.servingPods(in: $0) },
            by: evidence.workload)
    }

    var readyCounts: [ReadyCount] {
        replicas.map { key, pods in
            ReadyCount(
                kind: key.resource.kind, namespace: key.namespace, name: key.name, count: pods.count
            )
        }
    }

    /// A workload that has been scaled down or deleted since then is not waited for.
    static func shortfall(of counts: [ReadyCount], _ view: RolloutView) -> String? {
        let evidence: Evidence = Evidence(view.daemon.snapshot, at: WallTime(seconds: 0))
        let pods: [ObjectKey: [Pod]] = pods(in: counts.map(\.namespace), evidence)
        for former in counts {
            guard
                let (key, wanted) = evidence.demand(
                    kind: former.kind, namespace: former.namespace, name: former.name),
                case let ready = pods[key]?.count ?? 0, ready < min(former.count, wanted)
            else { continue }
            return "\(key.namespace)/\(key.title) has \(ready) of \(min(former.count, wanted)) "
                + "Pods Ready; see \"podmesh why \(key.arguments)\""
        }
        return nil
    }

    // MARK: Pods

    /// - Parameter thinned: the workloads of which a Pod has been evicted for this node already.
    func verdict(thinned: [String]) -> Verdict {
        let budgets: [(budget: DisruptionBudget, pods: [Pod])] = budgets
        if let (budget, _) = budgets.first(where: { $0.budget.allowed == 0 }) {
            return .wait("PodDisruptionBudget \(budget.title) allows no disruption")
        }
        for (key, pods) in replicas where pods.count > 1 {
            guard pods.allSatisfy({ $0.nodeName == node && row(of: $0)?.moves == true }),
                !pods.contains(where: isHandedOver), let last = pods.last
            else { continue }
            let workload: String = "\(key.namespace)/\(key.title)"
            guard thinned.contains(workload) else { return .evict(last.key, workload: workload) }
            return .wait(
                "all Pods of \(workload) would stop with it; cordon it, delete one of them, and "
                    + "uncordon it")
        }
        for (budget, pods) in budgets {
            let stopping: Int = pods.count { !isHandedOver($0) }
            guard stopping > budget.allowed else { continue }
            return .wait(
                "\(stopping) Pods of PodDisruptionBudget \(budget.title) would stop with it, and "
                    + "only \(budget.allowed) may; drain it, and uncordon it after its reboot")
        }
        return .go
    }

    /// With their Pods on this node. As in a drain, those of DaemonSets do not count.
    private var budgets: [(budget: DisruptionBudget, pods: [Pod])] {
        let own: [String: [Pod]] = Dictionary(
            grouping: replicas.filter { $0.workload.resource != .daemonSets }.flatMap(\.pods)
                .filter { $0.nodeName == node }, by: \.namespace)
        let all: [DisruptionBudget] = evidence.snapshot.all()
        return all.map { ($0, own[$0.namespace]?.filter($0.selects) ?? []) }
            .filter { !$0.1.isEmpty }
    }

    private func row(of pod: Pod) -> ForecastRow? { forecast.first { $0.has(pod) } }

    private func isHandedOver(_ pod: Pod) -> Bool {
        guard let row = row(of: pod), row.moves, row.isReplaced else { return false }
        return pod.startupTime.map { $0 <= Self.startupMax } ?? false
    }

    // MARK: Storage

    /// The storage node that is to ask Ceph; nil if there is no need.
    static func witness(in view: RolloutView) -> String? {
        guard storageObstacle(view, found: []) == nil else { return nil }
        return view.daemon.cluster?.members.map(\.name).first(where: view.daemon.alive.contains)
    }

    /// Too few storage nodes are no obstacle, since waiting adds none.
    ///
    /// - Parameter found: what the witness has said.
    static func storageObstacle(_ view: RolloutView, found: [String]?) -> String? {
        guard let cluster = view.daemon.cluster, !cluster.members.isEmpty else { return nil }
        let problems: [String] =
            (view.daemon.report?.problems ?? []) + (found ?? ["no storage node reports on it"])
        return problems.first { !(cluster.missingProtection.map($0.hasBytePrefix) ?? false) }
            .map { "replicated storage is not healthy: \($0)" }
    }
}

/// A view of `policy/v1.PodDisruptionBudget`.
private struct DisruptionBudget: KubernetesObject {
    static var resource: Resource { .podDisruptionBudgets }
    var json: JSON

    init(_ json: JSON) { self.json = json }

    var title: String { "\(namespace)/\(name)" }

    var allowed: Int {
        guard json["status"]?["observedGeneration"]?.integer ?? 0 >= metadata.generation else {
            return 0
        }
        return Int(clamping: max(0, json["status"]?["disruptionsAllowed"]?.integer ?? 0))
    }

    func selects(_ pod: Pod) -> Bool {
        json["spec"]?["selector"].map { LabelSelector($0).matches(pod.metadata.labels) } ?? false
    }
}

/// A view of a workload in the output of `podmesh failover`.
private struct ForecastRow {
    let json: JSON

    init(_ json: JSON) { self.json = json }

    var isReplaced: Bool { json["class"] == "replace" }
    /// The only voter still leads while it shuts down.
    var moves: Bool {
        json["outcome"] == "moves" || (json["cause"] == "quorum" && json["class"] != "wait")
    }

    func has(_ pod: Pod) -> Bool {
        json["namespace"]?.string == pod.namespace && json["pods"].strings.contains(pod.name)
    }
}
