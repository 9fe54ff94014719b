import Base
import Control
import JSON
import Objects
import Store
import StoreViews

extension KeyRange {
    /// Every CustomResourceDefinition.
    static let definitions = KeyRange.resource(
        group: Resource.customResourceDefinitions.group,
        resource: Resource.customResourceDefinitions.plural)
}

extension ResourceName {
    /// The type that a CustomResourceDefinition makes.
    init(definedBy name: String) {
        let names = CustomResource.names(ofDefinition: name)
        self.init(group: names.group, plural: names.plural)
    }
}

/// The types of objects that CustomResourceDefinitions add to those of every cluster.
extension ServerCore {
    /// Takes a definition in that the controllers hear of next, or its end. Returns what they must
    /// hear then of objects that have become known, or unknown: those of a definition that somebody
    /// took away by force stay in the Store.
    mutating func follow(
        definition key: ObjectKey, _ document: JSON?, revision: UInt64
    ) -> [(ObjectKey, StoredObject?)] {
        // They may have been told something newer when they began.
        guard revision > control.state.record(key)?.resourceVersion ?? 0 else { return [] }
        let name = ResourceName(definedBy: key.name)
        let newest = document.flatMap(CustomResource.init(definition:))?.stored
        let former = leadership.define(name, as: newest)
        if let former, newest == nil { return control.state.keys(former).map { ($0, nil) } }
        guard let newest, former == nil else { return [] }
        let range = KeyRange.resource(group: name.group, resource: name.plural)
        return node.store.snapshot.list(range).map { key, document in
            let key = ObjectKey(newest, namespace: key.namespace, name: key.name)
            return (key, Self.stored(document, nil))
        }
    }

    /// Watches tell of objects as the definition said when they began. When it changes they end,
    /// and their clients begin others.
    mutating func endOutdatedWatches(_ change: Change, into out: inout Outbox<DaemonEffect>) {
        guard watches.count > 0, KeyRange.definitions.contains(change.key) else { return }
        let tickets = watches.tickets(of: ResourceName(definedBy: change.key.name))
        guard !tickets.isEmpty, Self.look(change.previous) != Self.look(change.document)
        else { return }
        for ticket in tickets {
            watches.remove(ticket)
            out.append(.endWatch(ticket))
        }
    }

    /// What a definition says of its objects.
    private static func look(_ definition: Document?) -> [JSON?] {
        let document = definition?.parseObject()
        return [document?["spec"], document?["status"]?["acceptedNames"]]
    }
}
