/// The data work of server-side apply and of ownership tracking for ordinary updates
/// (`structured-merge-diff`'s `merge.Updater` and the API server's field manager).
public struct ServerSideApply: Sendable {
    /// A field that another manager owns with a different value.
    public struct Conflict: Sendable, Equatable {
        public let manager: ManagedFields.Manager
        public let path: FieldSet.Path

        public init(manager: ManagedFields.Manager, path: FieldSet.Path) {
            self.manager = manager
            self.path = path
        }
    }

    public enum Failure: Error, Equatable, Sendable {
        /// The applied configuration is not well formed.
        case invalid(PatchError)
        /// Others own fields that the configuration would change, sorted by manager and path.
        case conflicts([Conflict])
    }

    public let schema: (any MergeSchema)?
    public let manager: String
    /// Of the resource, such as `apps/v1`.
    public let apiVersion: String
    public let subresource: String
    /// RFC 3339; recorded with what changes.
    public let time: String
    /// Fields that this endpoint does not let the manager own, such as `status` on the main one.
    public let ignored: FieldSet
    /// Objects and lists that a new document has before anybody writes: its maker owns only what is
    /// in them.
    public let blank: FieldSet

    public init(
        schema: (any MergeSchema)?, manager: String, apiVersion: String, subresource: String = "",
        time: String, ignored: FieldSet = FieldSet()
    ) {
        self.schema = schema
        self.manager = manager
        self.apiVersion = apiVersion
        self.subresource = subresource
        self.time = time
        self.ignored = Self.unowned(and: ignored)
        blank = FieldSet(fields: [["metadata"]])
    }

    /// As the other one, with what ``unowned(and:)`` gave, so that it is made once for many writes.
    public init(
        schema: (any MergeSchema)?, manager: String, apiVersion: String, subresource: String,
        time: String, allIgnored: FieldSet, blank: FieldSet
    ) {
        self.schema = schema
        self.manager = manager
        self.apiVersion = apiVersion
        self.subresource = subresource
        self.time = time
        ignored = allIgnored
        self.blank = blank
    }

    /// What nobody owns, and more.
    public static func unowned(and ignored: FieldSet) -> FieldSet { ignored.union(unowned) }

    /// What nobody owns, because the server sets it or it names the object.
    private static let unowned = FieldSet(fields: [
        ["apiVersion"], ["kind"], ["metadata", "name"], ["metadata", "namespace"],
        ["metadata", "creationTimestamp"], ["metadata", "selfLink"], ["metadata", "uid"],
        ["metadata", "clusterName"], ["metadata", "generation"], ["metadata", "managedFields"],
        ["metadata", "resourceVersion"],
    ])

    private func owned(_ fields: FieldSet) -> FieldSet {
        var result = fields.removing(subtrees: ignored)
        // `metadata` itself belongs to nobody, only what is in it.
        let metadata = FieldSet.PathElement.field("metadata")
        result[metadata]?.isMember = false
        if result[metadata]?.isEmpty ?? false { result[metadata] = nil }
        return result
    }

    /// Records an update: `new` (as it will be stored) with its `metadata.managedFields` brought up
    /// to date. `old` is nil for a create. An update takes fields over without conflict.
    public func update(old: JSON?, new: JSON) -> JSON {
        if old == nil, let metadata = new["metadata"]?.object, metadata["managedFields"] == nil {
            return owningAll(of: new)
        }
        return updating(old: old, new: new)
    }

    /// As ``update(old:new:)`` of a new document without managed fields, at a fraction of its cost:
    /// most writes make something new.
    ///
    /// - Parameter known: a member and what is owned in it, as an equal one had it before.
    public func owningAll(of new: JSON, known: (member: String, fields: JSON)? = nil) -> JSON {
        let who = ManagedFields.Manager(
            name: manager, operation: .update, apiVersion: apiVersion, subresource: subresource)
        var document = new
        let fields = CreatedFields.json(of: new, schema, ignoring: ignored, blank, known: known)
        if let fields {
            document[path: ["metadata", "managedFields"]] =
                [ManagedFields.json(who, time: time, fields: fields)]
        }
        return document
    }

    /// The general case of ``update(old:new:)``.
    private func updating(old: JSON?, new: JSON) -> JSON {
        var managed = carriedManagers(old: old, new: new)
        // An object that nobody owns anything of is not tracked until somebody applies to it.
        // An empty document stands for one that was not there.
        if let old, old != .object([:]), managed.entries.isEmpty {
            return writing(managed, into: new)
        }
        let comparison = (old ?? .object([:])).compared(to: new, schema: schema)
        var changed = comparison.added.union(comparison.modified)
        if old == nil { changed = changed.subtracting(blank) }
        let who = ManagedFields.Manager(
            name: manager, operation: .update, apiVersion: apiVersion, subresource: subresource)
        managed.remove(changed.union(comparison.removed), fromAllBut: who)
        managed.note(who, wrote: owned(changed), removed: comparison.removed, time: time)
        managed.foldOldUpdates()
        return writing(managed, into: new)
    }

    /// Clients send back the list that they read; one that they emptied resets ownership. Through a
    /// subresource they cannot change it.
    private func carriedManagers(old: JSON?, new: JSON) -> ManagedFields {
        let name = ["metadata", "managedFields"]
        guard subresource.isEmpty, let sent = new[path: name] else {
            return ManagedFields(json: old?[path: name])
        }
        if sent.array?.allSatisfy({ $0 == .object([:]) }) ?? false { return ManagedFields() }
        guard let managed = ManagedFields(sent: sent), !managed.entries.isEmpty else {
            return ManagedFields(json: old?[path: name])
        }
        return managed
    }

    private func writing(_ managed: ManagedFields, into document: JSON) -> JSON {
        var document = document
        document[path: ["metadata", "managedFields"]] =
            managed.entries.isEmpty ? JSON?.none : managed.json
        return document
    }

    /// Applies a configuration: the result has it merged into `live` (nil when the object does not
    /// exist yet), without what this manager applied before and nobody else owns.
    /// With `force` fields are taken over from other managers.
    ///
    /// - Parameter normalize: writes the merged document as `live` is written, so that a value
    ///   that is as good as left out is a change only where there was another.
    public func apply(
        _ applied: JSON, to live: JSON?, force: Bool,
        normalize: (inout JSON) -> Void = { _ in }
    ) throws(Failure) -> JSON {
        var managed = ManagedFields(json: live?[path: ["metadata", "managedFields"]])
        if managed.entries.isEmpty, let live { managed = ownersBeforeFirstApply(of: live) }
        for index in managed.entries.indices {
            managed.entries[index].fields = managed.entries[index].fields.fitted(to: schema)
        }
        let who = ManagedFields.Manager(
            name: manager, operation: .apply, apiVersion: apiVersion, subresource: subresource)
        let given: FieldSet
        do {
            given = try applied.fieldSet(schema: schema)
        } catch {
            throw .invalid(error)
        }
        let set = owned(given)
        var start = live ?? .object([:])
        normalize(&start)
        var result = start.merged(
            applying: withoutIgnored(applied, owning: set), schema: schema)
        normalize(&result)
        let comparison = start.compared(to: result, schema: schema)
        // Who gives a value another type is in conflict about the value, not about its old parts.
        let changed = comparison.added.union(comparison.modified)
            .union(comparison.removed.removing(subtrees: comparison.modified))
        try resolveConflicts(with: changed, by: who, &managed, force: force)
        let stale = (managed[who]?.fields ?? FieldSet()).subtracting(set)
        result = result.pruned(
            stale, keeping: given.union(managed.fields(ofAllBut: who)), schema: schema)
        let removed = start.compared(to: result, schema: schema).removed
        managed.remove(removed, fromAllBut: who)
        managed.set(who, set, time: time, hasWritten: !changed.isEmpty || !removed.isEmpty)
        return writing(managed, into: result)
    }

    private func withoutIgnored(_ applied: JSON, owning set: FieldSet) -> JSON {
        var result = applied.pruned(ignored, keeping: set, schema: schema)
        // The names are not owned, but a new object needs them.
        result["apiVersion"] = applied["apiVersion"]
        result["kind"] = applied["kind"]
        for name in ["name", "namespace"] {
            if let value = applied["metadata"]?[name] { result[path: ["metadata", name]] = value }
        }
        return result
    }

    /// An object that was written before anybody tracked fields gets one manager for all it has.
    private func ownersBeforeFirstApply(of live: JSON) -> ManagedFields {
        var managed = ManagedFields()
        let all = JSON.object([:]).compared(to: live, schema: schema).added
        managed.set(
            ManagedFields.Manager(
                name: "before-first-apply", operation: .update, apiVersion: apiVersion),
            owned(all), time: time)
        return managed
    }

    private func resolveConflicts(
        with changed: FieldSet, by who: ManagedFields.Manager, _ managed: inout ManagedFields,
        force: Bool
    ) throws(Failure) {
        var conflicts: [Conflict] = []
        for entry in managed.entries where !entry.manager.isSame(as: who) {
            for path in entry.fields.intersection(changed).paths {
                conflicts.append(Conflict(manager: entry.manager, path: path))
            }
        }
        guard conflicts.isEmpty || force else {
            throw .conflicts(
                conflicts.map { (conflict: $0, path: $0.path.fieldPath) }.sorted {
                    ($0.conflict.manager.name, $0.path) < ($1.conflict.manager.name, $1.path)
                }.map(\.conflict))
        }
        managed.remove(changed, fromAllBut: who)
    }
}
