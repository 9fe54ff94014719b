import Base

extension JSON {
    /// Applies a strategic merge patch: as a merge patch, but lists merge by key where the schema
    /// says so, and the directives `$patch`, `$retainKeys`, `$setElementOrder/…` and
    /// `$deleteFromPrimitiveList/…` are obeyed.
    public func strategicallyMerged(
        with patch: JSON, schema: (any MergeSchema)?
    ) throws(PatchError) -> JSON {
        guard case .object(let changes) = patch else {
            throw PatchError("a strategic merge patch must be an object")
        }
        return .object(
            try StrategicMerge.merge(object ?? JSONObject(), changes, schema))
    }

    /// The value as Go prints it (`%v`).
    public var goText: String {
        switch self {
        case .null: "<nil>"
        case .string(let text): text
        case .array(let elements): "[\(elements.map(\.goText).joined(separator: " "))]"
        case .object(let members):
            "map[" + members.sorted { $0.name < $1.name }
                .map { "\($0.name):\($0.value.goText)" }.joined(separator: " ") + "]"
        case .bool, .integer, .number: text
        }
    }
}

/// What an element of a list is known by: its value, or that of its merge key.
private enum Identity: Hashable {
    case string(ExactText)
    case integer(Int64)
    case text(ExactText)

    init(_ value: JSON) {
        self =
            switch value {
            case .string(let text): .string(ExactText(text))
            case .integer(let number): .integer(number)
            default: .text(ExactText(value.text))
            }
    }
}

/// What the elements of a list are known by; nil for one without its merge key. Most lists are
/// short and walked; only a long one has an index.
private struct Identities {
    private var elements: [Identity?] = []
    private var firstPlaces: [Identity: Int]?

    private static let walkedCountMax = 16

    init(_ elements: some Sequence<Identity?>) {
        for element in elements { append(element) }
    }

    mutating func append(_ identity: Identity?) {
        elements.append(identity)
        if firstPlaces != nil {
            index(elements.count - 1)
        } else if elements.count > Self.walkedCountMax {
            firstPlaces = [:]
            elements.indices.forEach { index($0) }
        }
    }

    private mutating func index(_ place: Int) {
        guard let identity = elements[place], firstPlaces?[identity] == nil else { return }
        firstPlaces?[identity] = place
    }

    /// Where the first element stands that is known so.
    func place(of identity: Identity) -> Int? {
        firstPlaces.map { $0[identity] } ?? elements.firstIndex(of: identity)
    }

    func contains(_ identity: Identity) -> Bool { place(of: identity) != nil }
}

/// The rules of `strategicpatch` in Kubernetes' apimachinery.
private enum StrategicMerge {
    static let directive = "$patch"
    static let retainKeys = "$retainKeys"
    static let orderPrefix = "$setElementOrder/"
    static let deletePrefix = "$deleteFromPrimitiveList/"

    static func merge(
        _ original: JSONObject, _ patch: JSONObject, _ schema: (any MergeSchema)?
    ) throws(PatchError) -> JSONObject {
        switch patch[directive]?.string {
        case "replace":
            var replacement = patch
            replacement[directive] = nil
            return replacement
        case "delete": return JSONObject()
        default:
            guard let unknown = patch[directive] else { break }
            throw PatchError(
                "unknown patch type: \(unknown.goText) in map: \(JSON.object(patch).goText)")
        }
        var result = try retaining(original, patch)
        var removed: [String] = []
        for (name, value) in patch where name != directive && name != retainKeys {
            let list = listName(name)
            if let list, name.hasBytePrefix(orderPrefix) {
                try check(order: value, of: patch[list]?.array ?? [], schema?.member(list))
            }
            if let list, !isForemost(name, of: list, in: patch) { continue }
            if list == nil, value.isNull {
                removed.append(name)
                continue
            }
            let target = list ?? name
            let merged = try mergeMember(target, result[target], patch, schema?.member(target))
            if let merged { result[target] = merged }
        }
        result.remove(removed)
        return result
    }

    /// The list that a directive for a parallel list names.
    private static func listName(_ name: String) -> String? {
        guard name.utf8.first == UInt8(ascii: "$") else { return nil }
        for prefix in [orderPrefix, deletePrefix] where name.hasBytePrefix(prefix) {
            return String(name.dropFirstBytes(prefix.utf8.count))
        }
        return nil
    }

    /// An order must name all that the patch adds to the list or changes in it, and in the same
    /// sequence.
    private static func check(
        order: JSON, of changes: [JSON], _ schema: (any MergeSchema)?
    ) throws(PatchError) {
        guard let places = order.array else {
            throw PatchError("the order of a list must be a list, but it is \(order.goText)")
        }
        guard !places.isEmpty else { return }
        let key = schema?.patchMergeKey
        func identity(_ element: JSON) -> JSON { key.flatMap { element[$0] } ?? element }
        var rest = places[...]
        for change in changes where change[directive] == nil {
            guard let place = rest.firstIndex(where: { identity($0) == identity(change) }) else {
                throw PatchError(
                    "The order in patch list:\n\(JSON.array(changes).goText)\n doesn't match "
                        + "$setElementOrder list:\n\(order.goText)\n")
            }
            rest = rest[(place + 1)...]
        }
    }

    /// Whether a list is merged for the sake of this directive: there is neither the list itself
    /// in the patch, nor its other directive before this one.
    private static func isForemost(
        _ name: String, of list: String, in patch: JSONObject
    ) -> Bool {
        patch[list] == nil && (name.hasBytePrefix(orderPrefix) || patch[orderPrefix + list] == nil)
    }

    private static func retaining(
        _ original: JSONObject, _ patch: JSONObject
    ) throws(PatchError) -> JSONObject {
        guard let directive = patch[retainKeys] else { return original }
        let fault = PatchError("invalid patch format of retainKeys")
        guard let kept = directive.array?.compactMap(\.string) else { throw fault }
        let names = Set(kept.map(ExactText.init))
        for (name, value) in patch
        where !value.isNull && !name.hasBytePrefix("$") && !names.contains(ExactText(name)) {
            throw fault
        }
        var result = original
        result.remove(original.names.filter { !names.contains(ExactText($0)) })
        return result
    }

    private static func mergeMember(
        _ name: String, _ original: JSON?, _ patch: JSONObject, _ schema: (any MergeSchema)?
    ) throws(PatchError) -> JSON? {
        switch patch[name] {
        case .object(let changes):
            // Nothing is made in order to be taken away.
            if original?.object == nil, changes[directive]?.string == "delete" { return nil }
            if schema?.patchStrategy == .replace, schema?.isAtomicMap ?? false {
                return .object(try merge(JSONObject(), changes, nil))
            }
            return .object(try merge(original?.object ?? JSONObject(), changes, schema))
        case .array(let elements):
            return try mergeList(name, original?.array, elements, patch, schema)
        case nil:
            guard let existing = original?.array else { return nil }
            return try mergeList(name, existing, nil, patch, schema)
        case let scalar?: return scalar
        }
    }

    /// `changes` is nil when `patch` has only directives for the list.
    private static func mergeList(
        _ name: String, _ original: [JSON]?, _ changes: [JSON]?, _ patch: JSONObject,
        _ schema: (any MergeSchema)?
    ) throws(PatchError) -> JSON {
        var kept = original ?? []
        if let deletions = patch[deletePrefix + name]?.array {
            let deleted = Identities(deletions.map(Identity.init))
            kept.removeAll { deleted.contains(Identity($0)) }
        }
        guard let schema, schema.patchStrategy == .merge else { return .array(changes ?? kept) }
        let order = patch[orderPrefix + name]?.array ?? changes ?? []
        if let key = schema.patchMergeKey {
            return .array(
                try mergeObjects(kept, changes ?? [], order: order, key: key, schema.element))
        }
        var result = kept
        var present = Identities(kept.map(Identity.init))
        for element in changes ?? [] where !present.contains(Identity(element)) {
            present.append(Identity(element))
            result.append(element)
        }
        return .array(arranged(result, server: kept, order: order, identity: { $0 }))
    }

    private static func mergeObjects(
        _ original: [JSON], _ patch: [JSON], order: [JSON], key: String,
        _ schema: (any MergeSchema)?
    ) throws(PatchError) -> [JSON] {
        if patch.contains(where: { $0[directive]?.string == "replace" }) {
            return patch.filter { $0[directive]?.string != "replace" }
        }
        // What is deleted goes first: `kubectl apply` deletes all elements with a key, and adds
        // those that stay again, when one of several goes.
        let isDeletion = { (element: JSON) in element[directive]?.string == "delete" }
        var deleted = Identities([])
        for element in patch where isDeletion(element) {
            deleted.append(try identity(of: element, by: key))
        }
        var result = original.filter { element in
            !(element[key].map { deleted.contains(Identity($0)) } ?? false)
        }
        var present = Identities(result.map { $0[key].map(Identity.init) })
        for element in patch where !isDeletion(element) {
            let identity = try identity(of: element, by: key)
            let changes = element.object ?? JSONObject()
            if let place = present.place(of: identity) {
                result[place] = .object(
                    try merge(result[place].object ?? JSONObject(), changes, schema))
            } else {
                present.append(identity)
                result.append(.object(try merge(JSONObject(), changes, schema)))
            }
        }
        return arranged(
            result, server: original, order: order.compactMap { $0[key] },
            identity: { $0[key] ?? .null })
    }

    private static func identity(
        of element: JSON, by key: String
    ) throws(PatchError) -> Identity {
        guard element.object != nil else {
            throw PatchError("expected an object in a list that merges by \(key)")
        }
        guard let value = element[key] else {
            throw PatchError(
                "map: \(element.goText) does not contain declared merge key: \(key)")
        }
        return Identity(value)
    }

    /// Puts the elements that the patch orders, or else names, into its order and keeps those that
    /// only the server knows in the server's, each before the first ordered element that it
    /// preceded. Elements may share an identity, as a port that is open for TCP and UDP.
    private static func arranged(
        _ elements: [JSON], server: [JSON], order: [JSON], identity: (JSON) -> JSON
    ) -> [JSON] {
        guard elements.count > 1 else { return elements }
        let ranks = Identities(order.map(Identity.init))
        let places = Identities(server.map { Identity(identity($0)) })
        var ordered: [(rank: Int, place: Int?, element: JSON)] = []
        var others: ArraySlice<(place: Int?, element: JSON)> = []
        for element in elements {
            let identity = Identity(identity(element))
            let place = places.place(of: identity)
            if let rank = ranks.place(of: identity) {
                ordered.append((rank, place, element))
            } else {
                others.append((place, element))
            }
        }
        ordered.sort { $0.rank < $1.rank }
        var result: [JSON] = []
        for (_, here, element) in ordered {
            while let here, let there = others.first?.place, there < here {
                result.append(others.removeFirst().element)
            }
            result.append(element)
        }
        return result + others.map(\.element)
    }
}
