package import Base
import JSON
package import Objects
import Store
import StoreViews

/// What a planned reboot needs to know of workloads.
extension Evidence {
    /// The Pods that are Ready, and meant to stay so.
    ///
    /// - Parameter namespace: empty for all.
    package func servingPods(in namespace: String, mentioning part: String = "") -> [Pod] {
        ((try? list(.pods, in: namespace, mentioning: part)) ?? []).map(Pod.init).filter {
            $0.isReady && !$0.isBeingDeleted && $0.restartPolicy == "Always"
        }
    }

    /// How many Pods a workload, or a Pod without one, should have; nil if it is gone or over.
    package func demand(kind: String, namespace: String, name: String) -> (ObjectKey, Int)? {
        guard let resource = Subject.resource(named: kind),
            case let key = ObjectKey(resource, namespace: namespace, name: name),
            let json = snapshot[key]?.parseObject(), case let workload = Workload(resource, json),
            workload.metadata.deletionTimestamp == nil, resource != .pods || !Pod(json).isFinished
        else { return nil }
        return (key, workload.wantedCount)
    }
}

extension Pod {
    /// From the start of its first container until it last became Ready.
    package var startupTime: Span? {
        guard let ready = condition("Ready")?.json["lastTransitionTime"].time,
            let start = reports.compactMap({ $0.runningSince ?? $0.end?.startedAt }).min()
        else { return nil }
        return ready - start
    }
}

extension Node {
    package var bootID: String? {
        json[path: ["status", "nodeInfo", "bootID"]]?.string.map {
            String(decoding: $0.utf8.prefix(36), as: UTF8.self)
        }
    }
}
