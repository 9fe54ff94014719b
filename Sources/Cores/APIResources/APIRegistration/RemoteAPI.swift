package import Objects
package import Store

/// A group version that another server serves, and what that one has told of it.
package struct RemoteAPI: Sendable {
    package let served: RemoteGroupVersion
    /// Nil until the server was reached once.
    package let discovery: RemoteDiscovery?
}

/// The group versions of other servers, as the Store tells of them. Each document is read once.
package struct RemoteAPIIndex: Sendable {
    private struct Origin<Value: Sendable>: Sendable {
        let revision: Revision
        let value: Value?
    }

    /// In the order of their APIServices' names.
    package private(set) var all: [RemoteAPI] = []
    private var services: [Key: Origin<RemoteGroupVersion>] = [:]
    private var discoveries: [Key: Origin<RemoteDiscovery>] = [:]

    package init() {}

    private static let services = KeyRange.resource(
        group: Resource.apiServices.group, resource: Resource.apiServices.plural)

    /// Whether a change of that document may change what is served.
    package static func isAbout(_ key: Key) -> Bool {
        services.contains(key) || RemoteDiscovery.range.contains(key)
    }

    /// Brings the index up to date; true when others are served now, or served otherwise.
    package mutating func refresh(from snapshot: Snapshot) -> Bool {
        let areServicesNew = Self.renew(&services, Self.services, snapshot) {
            StoredObject.read($0.bytes, resourceVersion: 0)
                .flatMap(RemoteGroupVersion.init(apiService:))
        }
        let areDiscoveriesNew = Self.renew(
            &discoveries, RemoteDiscovery.range, snapshot, RemoteDiscovery.init(stored:))
        guard areServicesNew || areDiscoveriesNew else { return false }
        let wereNone = all.isEmpty
        all = services.sorted { $0.key < $1.key }.compactMap { key, origin in
            origin.value.map {
                RemoteAPI(
                    served: $0, discovery: discoveries[RemoteDiscovery.key(of: key.name)]?.value)
            }
        }
        // Most APIServices are this server's own, and no news.
        return !(wereNone && all.isEmpty)
    }

    private static func renew<Value: Sendable>(
        _ known: inout [Key: Origin<Value>], _ range: KeyRange, _ snapshot: Snapshot,
        _ read: (Document) -> Value?
    ) -> Bool {
        var fresh: [Key: Origin<Value>] = [:]
        var isChanged = false
        snapshot.forEach(in: range) { key, document in
            if let origin = known[key], origin.revision == document.modRevision {
                fresh[key] = origin
            } else {
                isChanged = true
                fresh[key] = Origin(revision: document.modRevision, value: read(document))
            }
            return true
        }
        guard isChanged || fresh.count != known.count else { return false }
        known = fresh
        return true
    }
}
