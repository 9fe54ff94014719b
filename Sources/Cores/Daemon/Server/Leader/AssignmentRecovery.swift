import Gossip
import JSON
import Objects
import Store
import StoreViews

/// Reads the rows of the assignment table from a restarted node's own Store, a page a step, so that
/// a large cluster does not keep the node from responding to probes.
struct AssignmentRecovery: Sendable {
    private let snapshot: Snapshot
    private var publisher: AssignmentPublisher = AssignmentPublisher()
    /// In this order, a row is complete when its own object has been read.
    private var resources: ArraySlice<Resource> = [.endpointSlices, .services, .pods]
    private var cursor: Key?

    init(_ snapshot: Snapshot) { self.snapshot = snapshot }

    var isDone: Bool { resources.isEmpty }

    /// Reads up to `limit` objects, and returns their rows where the table has none.
    mutating func nextRows(missingFrom table: AssignmentTable, limit: Int) -> [AssignmentEntry] {
        var rows: [AssignmentEntry] = []
        var left: Int = limit
        while left > 0, let resource = resources.first {
            let range: KeyRange = .resource(group: resource.group, resource: resource.plural)
            let page: [(key: Key, document: Document)] = snapshot.list(
                range, after: cursor, limit: left)
            for (key, document) in page
            where resource != .pods || table[.pod(key.namespace, key.name)] == nil {
                rows += publisher.update(
                    ObjectKey(resource, namespace: key.namespace, name: key.name),
                    document.parseObject(), revision: snapshot.revision.number)
            }
            left -= page.count
            cursor = left > 0 ? nil : page.last?.key
            if left > 0 { resources.removeFirst() }
        }
        return rows.filter { table[$0.key] == nil }
    }
}
