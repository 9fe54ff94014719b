import APIResources
import Base
import JSON
import Objects
import Store

/// A CRD that podmesh has installed gives way to the user's, which keeps the objects of its kind.
extension Evaluation {
    /// Server-side apply has no conflicts with such a manager.
    func isDefault(_ manager: ManagedFields.Manager, of target: ResourceTarget) -> Bool {
        target.resource == .customResourceDefinitions
            && manager.name == CustomResource.defaultManager
    }

    /// Turns a create into an update, for a user who may do both; nil for any other create. After
    /// AlreadyExists, Helm 3 would skip its chart's CRD and report success.
    mutating func replaceDefaultCRD(
        with document: JSON, _ collection: ResourceTarget, _ warnings: [String]
    ) throws(StatusError) -> Planned? {
        let resource: Resource = collection.resource
        guard resource == .customResourceDefinitions, options.isOfClient else { return nil }
        let name: String = ObjectMeta(document["metadata"] ?? [:]).name
        var target: ResourceTarget = collection
        target.name = name
        guard let current = try current(target) else { return nil }
        let old: JSON = current.parse()
        let metadata: ObjectMeta = ObjectMeta(old["metadata"] ?? [:])
        let owners: [ManagedFields.Entry] = ManagedFields(json: metadata.json["managedFields"])
            .entries.filter { $0.fields.contains([.field("spec"), .field("versions")]) }
        let update: Action = Action(
            verb: "update", group: resource.group, version: resource.version,
            resource: resource.plural, namespace: "", name: name)
        guard owners.count == 1, isDefault(owners[0].manager, of: target),
            metadata.deletionTimestamp == nil,
            user.isMaster || (try? authorizer.check(update, by: user)) != nil
        else { return nil }
        var replacement: JSON = document
        replacement[path: ["metadata", "uid"]] = JSON?.none
        return try replace(current, old, with: replacement, target, warnings: warnings)
    }
}
