/// `metadata.managedFields`: which manager set which fields (`metav1.ManagedFieldsEntry`).
public struct ManagedFields: Sendable, Equatable {
    public enum Operation: String, Sendable {
        case apply = "Apply"
        case update = "Update"
    }

    public struct Manager: Hashable, Sendable {
        public var name: String
        public var operation: Operation
        public var apiVersion: String
        public var subresource: String

        public init(
            name: String, operation: Operation, apiVersion: String, subresource: String = ""
        ) {
            self.name = name
            self.operation = operation
            self.apiVersion = apiVersion
            self.subresource = subresource
        }

        /// What has one entry: who applies stays the same when it comes to another version.
        fileprivate var identity: Manager {
            var identity = self
            if operation == .apply { identity.apiVersion = "" }
            return identity
        }

        func isSame(as other: Manager) -> Bool { identity == other.identity }
    }

    public struct Entry: Sendable, Equatable {
        public var manager: Manager
        /// RFC 3339; when the manager last changed a value; empty when it never did.
        public var time: String
        /// As `FieldsV1`, the way ``FieldSet/json`` writes it. Most writes leave what most managers
        /// own alone, so it is read only when somebody asks for it.
        fileprivate var json: JSON

        public init(manager: Manager, time: String, fields: FieldSet) {
            self.manager = manager
            self.time = time
            json = fields.json
        }

        public var fields: FieldSet {
            get { FieldSet(written: json) }
            set { json = newValue.json }
        }

        /// Whether the manager may own some of these fields.
        fileprivate func mayHold(any fields: FieldSet) -> Bool {
            fields.children.keys.contains { json[$0.text] != nil }
        }
    }

    /// How many entries of the operation Update are kept; older ones are folded into the
    /// manager `ancient-changes`, as in Kubernetes.
    public static let updateManagersMax = 10

    public var entries: [Entry] = []

    public init() {}

    /// Reads `metadata.managedFields`; entries without sense are passed over.
    public init(json: JSON?) { entries = (json?.array ?? []).compactMap(Entry.init(json:)) }

    /// Reads what a client sent; nil when an entry makes no sense. Of two entries of one manager
    /// the last counts.
    init?(sent: JSON) {
        var seen: Set<Manager> = []
        for item in (sent.array ?? []).reversed() {
            guard let entry = Entry(json: item), !entry.manager.apiVersion.isEmpty,
                item["fieldsType"] == "FieldsV1"
            else { return nil }
            guard seen.insert(entry.manager.identity).inserted else { continue }
            entries.append(
                Entry(
                    manager: entry.manager, time: entry.time,
                    fields: FieldSet(json: entry.json)))
        }
    }

    public var json: JSON {
        .array(sorted.map { Self.json($0.manager, time: $0.time, fields: $0.json) })
    }

    /// - Parameter fields: as `FieldsV1`.
    static func json(_ manager: Manager, time: String, fields: JSON) -> JSON {
        var json: JSON = [
            "manager": .string(manager.name),
            "operation": .string(manager.operation.rawValue),
            "apiVersion": .string(manager.apiVersion),
        ]
        if !time.isEmpty { json["time"] = .string(time) }
        json["fieldsType"] = "FieldsV1"
        json["fieldsV1"] = fields
        if !manager.subresource.isEmpty { json["subresource"] = .string(manager.subresource) }
        return json
    }

    /// Apply before Update, then by time and name: the order in which Kubernetes writes them.
    private var sorted: [Entry] {
        entries.sorted { left, right in
            let (one, other) = (left.manager, right.manager)
            if one.operation != other.operation { return one.operation == .apply }
            return (left.time, one.name, one.apiVersion, one.subresource)
                < (right.time, other.name, other.apiVersion, other.subresource)
        }
    }

    public subscript(manager: Manager) -> Entry? {
        entries.first { $0.manager.isSame(as: manager) }
    }

    /// Sets a manager's fields. As in Kubernetes, the time changes only with a value.
    ///
    /// - Parameter hasWritten: whether the manager changed a value, be it one that it had before.
    mutating func set(
        _ manager: Manager, _ fields: FieldSet, time: String, hasWritten: Bool = true
    ) {
        if let index = entries.firstIndex(where: { $0.manager.isSame(as: manager) }) {
            if fields.isEmpty {
                entries.remove(at: index)
            } else {
                if hasWritten { entries[index].time = time }
                entries[index].manager = manager
                entries[index].fields = fields
            }
        } else if !fields.isEmpty {
            entries.append(Entry(manager: manager, time: hasWritten ? time : "", fields: fields))
        }
    }

    /// Gives a manager the fields that it has written and takes from it those that are gone.
    mutating func note(
        _ manager: Manager, wrote fields: FieldSet, removed: FieldSet, time: String
    ) {
        let index = entries.firstIndex { $0.manager.isSame(as: manager) }
        // Most who write again change what they changed before.
        if let index, removed.isEmpty, fields.isHeld(in: entries[index].json) {
            if !fields.isEmpty { entries[index].time = time }
            return
        }
        let previous = index.map { entries[$0].fields } ?? FieldSet()
        set(
            manager, previous.subtracting(removed).union(fields), time: time,
            hasWritten: !fields.isEmpty)
    }

    /// Takes fields away from every other manager; who has none left is dropped.
    mutating func remove(_ fields: FieldSet, fromAllBut manager: Manager) {
        for index in entries.indices
        where !entries[index].manager.isSame(as: manager) && entries[index].mayHold(any: fields) {
            entries[index].fields = entries[index].fields.subtracting(fields)
        }
        entries.removeAll { $0.json == [:] }
    }

    /// The union of all other managers' fields.
    func fields(ofAllBut manager: Manager) -> FieldSet {
        entries.filter { !$0.manager.isSame(as: manager) }
            .reduce(into: FieldSet()) { $0.formUnion($1.fields) }
    }

    mutating func foldOldUpdates() {
        let updates = sorted.filter { $0.manager.operation == .update }
        let excess = updates.prefix(max(0, updates.count - Self.updateManagersMax + 1))
        guard excess.count > 1, let newest = excess.last else { return }
        let manager = Manager(
            name: "ancient-changes", operation: .update, apiVersion: newest.manager.apiVersion)
        let fields = excess.reduce(into: FieldSet()) { $0.formUnion($1.fields) }
        entries =
            entries.filter { $0.manager.operation == .apply }
            + [Entry(manager: manager, time: newest.time, fields: fields)]
            + updates.dropFirst(excess.count)
    }
}

extension ManagedFields.Entry {
    fileprivate init?(json: JSON) {
        guard let operation = ManagedFields.Operation(rawValue: json["operation"]?.string ?? ""),
            let fields = json["fieldsV1"]
        else { return nil }
        let manager = ManagedFields.Manager(
            name: json["manager"]?.string ?? "", operation: operation,
            apiVersion: json["apiVersion"]?.string ?? "",
            subresource: json["subresource"]?.string ?? "")
        self.manager = manager
        self.time = json["time"]?.string ?? ""
        self.json = fields
    }
}
