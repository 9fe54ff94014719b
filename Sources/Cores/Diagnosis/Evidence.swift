package import Base
import JSON
package import Objects
package import Store
import StoreViews

/// The cluster as one user may see it.
package struct Evidence: Sendable {
    /// The user may not read this object or list.
    struct Hidden: Error {
        let key: ObjectKey
    }

    package let snapshot: Snapshot
    package let now: WallTime
    /// Gossip knows of these before their Nodes tell, and also without a quorum.
    package var lostNodes: Set<String> = []
    /// Takes a key without a name for a list.
    package var mayRead: @Sendable (ObjectKey) -> Bool = { _ in true }

    package init(_ snapshot: Snapshot, at now: WallTime) {
        (self.snapshot, self.now) = (snapshot, now)
    }

    func get(_ key: ObjectKey) throws(Hidden) -> JSON? {
        guard mayRead(key) else { throw Hidden(key: key) }
        return snapshot[key]?.parseObject()
    }

    /// False also if the user may not know.
    func lacks(_ key: ObjectKey) -> Bool { mayRead(key) && snapshot[key] == nil }

    /// Parses only the objects whose text has one of these parts.
    ///
    /// - Parameter namespace: empty for all.
    func forEach(
        _ resource: Resource, in namespace: String, mentioning parts: [String] = [""],
        _ body: (JSON) -> Void
    ) throws(Hidden) {
        let list: ObjectKey = ObjectKey(resource, namespace: namespace, name: "")
        guard mayRead(list) else { throw Hidden(key: list) }
        let range: KeyRange =
            namespace.isEmpty
            ? KeyRange(resource)
            : .namespace(group: resource.group, resource: resource.plural, namespace: namespace)
        let searches: [ByteSearch] = parts.map { ByteSearch(for: Array($0.utf8)) }
        snapshot.forEach(in: range) { _, document in
            if searches.contains(where: { $0.isFound(in: document.bytes) }),
                let json = try? JSON(parsing: document.bytes)
            {
                body(json)
            }
            return true
        }
    }

    func list(_ resource: Resource, in namespace: String, mentioning part: String = "")
        throws(Hidden) -> [JSON]
    {
        var all: [JSON] = []
        try forEach(resource, in: namespace, mentioning: [part]) { all.append($0) }
        return all
    }

    /// The newest first. An earlier object of the same name has another UID, and so other Events.
    func events(ofUID uid: String, in namespace: String) -> [Event] {
        ((try? list(.events, in: namespace, mentioning: uid)) ?? []).map(Event.init)
            .filter { $0.subjectUID == uid }.sorted { $0.time > $1.time }
    }

    /// The topmost object that manages the Pod, or the Pod itself.
    package func workload(of pod: Pod) -> ObjectKey {
        pod.workloads.last { snapshot[$0] != nil } ?? pod.key
    }

    /// The Jobs of a CronJob, the newest first.
    func jobs(of cronJob: Workload) throws(Hidden) -> [Workload] {
        try list(.jobs, in: cronJob.key.namespace, mentioning: cronJob.metadata.uid)
            .map { Workload(.jobs, $0) }
            .filter { $0.metadata.controller?.uid == cronJob.metadata.uid }
            .sorted { ($0.createdAt, $0.key) > ($1.createdAt, $1.key) }
    }

    /// What a Pod's workloads must include, and its labels match, for it to belong to an object.
    package func logScope(of key: ObjectKey) throws(StatusError) -> (
        workloads: [String], selector: String
    ) {
        let json: JSON? = snapshot[key]?.parseObject()
        switch key.resource {
        case .pods: return ([], "")
        case .services:
            guard let selector = json.map(Service.init)?.selector, !selector.isEmpty else {
                throw StatusError(.notFound, "\(key.title) does not exist, or has no selector")
            }
            return ([], selector.text)
        case .cronJobs:
            // The names of those that somebody has started by hand tell nothing.
            let jobs: [Workload] =
                json.flatMap { try? self.jobs(of: Workload(.cronJobs, $0)) } ?? []
            return (([key] + jobs.prefix(50).map(\.key)).map(\.workloadName), "")
        case .deployments, .statefulSets, .daemonSets, .replicaSets, .jobs:
            return ([key.workloadName], "")
        default:
            throw StatusError(
                .badRequest, "\(key.title) has no logs; name a Pod, a workload or a Service")
        }
    }

    func isRecent(_ time: WallTime?, within span: Span = .minutes(2)) -> Bool {
        time.map { now - $0 < span && $0 - now < span } ?? false
    }
}
