package import JSON
import Objects

/// A limit on the bytes that one worker keeps in the Store. Its Node and CSINode are in none,
/// since it has only one of each.
package enum WorkerQuota: String, Sendable, CaseIterable {
    case events
    /// Mirror Pods, and what the status of any other Pod has beyond ``statusBytesFree``.
    case pods

    /// About 10,000 ordinary Events.
    package static let bytesMax: Int = 8 << 20
    /// An ordinary Pod's status is smaller, so a full quota does not keep it from being reported.
    private static let statusBytesFree: Int = 8 << 10
    /// For an Event, and for the status of a PVC.
    private static let reportBytesMax: Int = 16 << 10

    package var title: String {
        let subject: String = self == .events ? "Events" : "mirror Pods and large Pod statuses"
        return "quota of \(Self.bytesMax >> 20) MiB for \(subject)"
    }

    /// The node that a stored object of so many bytes counts against, and by how much.
    package func charge(for object: JSON, bytes: Int) -> (node: String, bytes: Int)? {
        guard self == .pods else {
            // Only a client can have written a larger one.
            return Self.source(of: object).map { ($0, min(bytes, 2 * Self.reportBytesMax)) }
        }
        guard let node = Pod(object).nodeName else { return nil }
        if object["metadata"]?["annotations"]?["kubernetes.io/config.mirror"] != nil {
            return (node, bytes)
        }
        guard bytes > Self.statusBytesFree else { return nil }
        let excess: Int = Self.statusBytes(of: object) - Self.statusBytesFree
        return excess > 0 ? (node, excess) : nil
    }

    /// Why a worker's write would store too much, or escape its quota; nil if it would not.
    static func fault(
        of new: JSON, replacing old: JSON?, _ resource: Resource, by worker: String,
        exhausted: Set<WorkerQuota>
    ) -> String? {
        switch resource {
        case .events:
            guard source(of: new) == worker, source(of: old ?? new) == worker else {
                return "write an Event whose source.host is not its own name"
            }
            guard ObjectMeta(new["metadata"] ?? [:]).finalizers.isEmpty else {
                return "keep an Event with a finalizer"
            }
            let bytes: Int = new.bytes.count
            if bytes > reportBytesMax { return "write an Event of over \(reportBytesMax) bytes" }
            return exhausted.contains(.events) && bytes > old?.bytes.count ?? 0
                ? "exceed its \(events.title)" : nil
        case .pods where exhausted.contains(.pods):
            return old == nil || hasGrown(new, from: old, beyond: statusBytesFree)
                ? "exceed its \(pods.title)" : nil
        case .persistentVolumeClaims where hasGrown(new, from: old, beyond: reportBytesMax):
            return "write a status of over \(reportBytesMax) bytes"
        default: return nil
        }
    }

    private static func hasGrown(_ new: JSON, from old: JSON?, beyond bytes: Int) -> Bool {
        statusBytes(of: new) > max(bytes, statusBytes(of: old ?? [:]))
    }

    private static func source(of event: JSON) -> String? { event["source"]?["host"]?.string }

    private static func statusBytes(of object: JSON) -> Int { object["status"]?.bytes.count ?? 0 }
}
