import APISchema
import Base
import JSON
import Objects

/// What the objects of a namespace take of one ResourceQuota. It is counted once, and then follows
/// their changes.
struct QuotaTally: Sendable {
    /// A sum that is too wide to saturate, so that each amount can be taken off again.
    private struct Sum: Sendable {
        var milli: Int128 = 0
        /// How many of its amounts other than zero have each notation.
        var notations: [Amount.Notation: Int] = [:]

        var amount: Amount {
            let notation: Amount.Notation? = [.binary, .decimal, .exponent].max {
                notations[$0, default: 0] < notations[$1, default: 0]
            }
            return Amount(Quantity(milli: Int64(clamping: milli)), notation ?? .decimal)
        }
    }

    private let quota: ResourceQuota
    private var sums: [String: Sum]

    init(of record: ObjectRecord, in state: ClusterState) {
        quota = ResourceQuota(["spec": record.parseSpec()])
        sums = Dictionary(uniqueKeysWithValues: quota.hard.names.map { ($0, Sum()) })
        for resource in state.resources {
            let keys: SortedSet<ObjectKey> = state.keys(resource, inNamespace: record.key.namespace)
            guard !keys.isEmpty, counts(resource) else { continue }
            for other in state.records(keys) { count(other.parse(), resource, 1) }
        }
    }

    func isFor(_ record: ObjectRecord?) -> Bool { record?.parseSpec() == quota.json["spec"] }

    /// Whether objects of this type take of anything that the quota bounds.
    func counts(_ resource: Resource) -> Bool {
        sums.keys.contains {
            QuotaUsage.resources(behind: $0, among: [resource]).contains(resource)
        }
    }

    /// - Parameter document: of the object after the change.
    mutating func follow(_ change: ObjectChange, _ document: JSON?) {
        guard counts(change.key.resource) else { return }
        if let old = change.old { count(old.parse(), change.key.resource, -1) }
        if let document { count(document, change.key.resource, 1) }
    }

    /// - Parameter overdue: Pods that take nothing any more, although they still exist.
    func used(without overdue: [PodRecord], at wall: WallTime) -> ResourceList {
        var tally: QuotaTally = self
        for pod in overdue where counts(.pods) {
            let document: JSON = pod.parse().json
            tally.count(document, .pods, -1)
            tally.count(document, .pods, 1, at: wall)
        }
        var used: ResourceList = ResourceList()
        for (name, sum) in tally.sums { used[name] = sum.amount }
        return used
    }

    private mutating func count(
        _ document: JSON, _ resource: Resource, _ change: Int, at wall: WallTime? = nil
    ) {
        guard quota.covers(document, resource) else { return }
        let usage: ResourceList = QuotaUsage.usage(of: document, resource, at: wall)
        for name in usage.names {
            guard let amount = usage[name], amount.quantity != .zero else { continue }
            sums[name]?.milli += Int128(amount.quantity.milli) * Int128(change)
            sums[name]?.notations[amount.notation, default: 0] += change
        }
    }
}
