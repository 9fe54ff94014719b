/// What changed between two documents.
public struct FieldComparison: Sendable, Equatable {
    public var added = FieldSet()
    public var modified = FieldSet()
    public var removed = FieldSet()

    public var isEmpty: Bool { added.isEmpty && modified.isEmpty && removed.isEmpty }
}

extension FieldSet {
    /// The set as the schema has it: who owns a part of what is one value owns all of it. Objects
    /// may have been written when the schema had parts there.
    func fitted(to schema: (any MergeSchema)?) -> FieldSet {
        guard let schema, !children.isEmpty else { return self }
        var result = self
        for (element, child) in children {
            let part = element.fieldName.map { schema.member($0) } ?? schema.element
            result[element] =
                part?.isAtomicMap ?? false ? FieldSet(paths: [[]]) : child.fitted(to: part)
        }
        return result
    }
}

/// How an element of a list is known; nil when the list is atomic or the element has no key.
func pathElement(
    of element: JSON, in schema: (any MergeSchema)?
) -> FieldSet.PathElement? {
    switch schema?.listType ?? .atomic {
    case .atomic: return nil
    case .set: return .value(element)
    case .map(let keys):
        var pairs: [(name: String, value: JSON)] = []
        for key in keys {
            let given = element[key].flatMap { $0.isNull ? JSON?.none : $0 }
            if let value = given ?? schema?.keyDefault(key) { pairs.append((key, value)) }
        }
        return pairs.isEmpty ? nil : .key(pairs)
    }
}

extension JSON {
    /// The fields that an applied configuration has an opinion about. Throws when a list that
    /// merges by keys has an element without them, or two of the same.
    public func fieldSet(schema: (any MergeSchema)?) throws(PatchError) -> FieldSet {
        var set = FieldSet()
        try collectFields(into: &set, schema, path: [])
        return set
    }

    private func collectFields(
        into set: inout FieldSet, _ schema: (any MergeSchema)?, path: FieldSet.Path
    ) throws(PatchError) {
        switch self {
        case .object(let members) where !members.isEmpty && !(schema?.isAtomicMap ?? false):
            for (name, value) in members {
                let element = FieldSet.PathElement.field(name)
                let member = schema?.member(name)
                var child = FieldSet()
                try value.collectFields(into: &child, member, path: path + [element])
                if member == nil { child.isMember = true }
                set[element] = child
            }
        case .array(let elements) where (schema?.listType ?? .atomic) != .atomic:
            for (index, value) in elements.enumerated() {
                guard let element = pathElement(of: value, in: schema) else {
                    throw PatchError(
                        "\(path.fieldPath): element \(index): associative list with keys has an "
                            + "element that omits all key fields \(Self.keys(of: schema)) (and "
                            + "doesn't have default values for any key fields)")
                }
                guard set[element] == nil else {
                    throw PatchError("\(path.fieldPath): duplicate entries for key \(element)")
                }
                var child = FieldSet()
                try value.collectFields(into: &child, schema?.element, path: path + [element])
                child.isMember = true
                set[element] = child
            }
        default:
            set.isMember = true
        }
    }

    /// The names of a list's keys as Go prints them.
    private static func keys(of schema: (any MergeSchema)?) -> String {
        guard case .map(let keys)? = schema?.listType else { return "[]" }
        return "[" + keys.map { JSON.string($0).text }.joined(separator: " ") + "]"
    }

    /// Lays an applied configuration over this document: members and keyed elements merge, the
    /// rest is replaced. Elements that the configuration names come in its order; others stay
    /// where they were, before those that are new. A null changes nothing where values merge.
    /// Elsewhere it is a value if the schema allows it or says nothing, and else removes the one
    /// that is there. An element that is there more than once is replaced.
    public func merged(applying applied: JSON, schema: (any MergeSchema)?) -> JSON {
        switch (self, applied) {
        case (.object(let live), .object(let changes)) where !(schema?.isAtomicMap ?? false):
            var result = live
            var removed: [String] = []
            for (name, value) in changes {
                let member = schema?.member(name)
                if !value.isNull {
                    result[name] = live[name]?.merged(applying: value, schema: member) ?? value
                } else if live[name]?.isMergedByParts(member) != true {
                    if member?.isNullable ?? true {
                        result[name] = value
                    } else {
                        removed.append(name)
                    }
                }
            }
            result.remove(removed)
            return .object(result)
        case (.array(let live), .array(let changes)) where (schema?.listType ?? .atomic) != .atomic:
            return .array(Self.mergedList(live, changes, schema))
        default:
            return applied
        }
    }

    private func isMergedByParts(_ schema: (any MergeSchema)?) -> Bool {
        switch self {
        case .object(let members): !members.isEmpty && !(schema?.isAtomicMap ?? false)
        case .array(let elements): !elements.isEmpty && (schema?.listType ?? .atomic) != .atomic
        default: false
        }
    }

    private static func mergedList(
        _ live: [JSON], _ applied: [JSON], _ schema: (any MergeSchema)?
    ) -> [JSON] {
        let wanted = applied.map { pathElement(of: $0, in: schema) }
        let names = Set(wanted.compactMap { $0 })
        var known: [FieldSet.PathElement: JSON] = [:]
        for value in live {
            guard let element = pathElement(of: value, in: schema) else { continue }
            known[element] = known[element] == nil ? value : .null
        }
        var result: [JSON] = []
        var taken = 0
        func take(until end: Int) {
            for index in taken..<end {
                let (existing, value) = (wanted[index].flatMap { known[$0] }, applied[index])
                result.append(existing?.merged(applying: value, schema: schema?.element) ?? value)
            }
            taken = end
        }
        // Where the next one is that both lists have.
        var next = 0
        for value in live {
            guard let element = pathElement(of: value, in: schema), names.contains(element) else {
                result.append(value)
                continue
            }
            while next < wanted.count, wanted[next].flatMap({ known[$0] }) == nil { next += 1 }
            guard next < wanted.count, wanted[next] == element else { continue }
            next += 1
            take(until: next)
        }
        take(until: applied.count)
        return result
    }

    /// Removes the values at the members of `removal`, except where `keep` has something at or
    /// below them. A member of an object goes as a whole when nothing in it is kept: the defaults
    /// that the server put beside what is removed mean nothing without it. An element of a list
    /// stays only where `keep` has the element itself: without the rest of it, a field that
    /// somebody set in it means nothing.
    public func pruned(
        _ removal: FieldSet, keeping keep: FieldSet, schema: (any MergeSchema)?
    ) -> JSON {
        switch self {
        case .object(let members) where !(schema?.isAtomicMap ?? false):
            var result = members
            var removed: [String] = []
            for (element, child) in removal.sortedChildren {
                guard let name = element.fieldName, let value = members[name] else { continue }
                let kept = keep[element] ?? FieldSet()
                if kept.isEmpty {
                    removed.append(name)
                } else {
                    result[name] = value.pruned(
                        child, keeping: kept, schema: schema?.member(name))
                }
            }
            result.remove(removed)
            return .object(result)
        case .array(let elements):
            return .array(
                elements.compactMap { value in
                    guard let element = pathElement(of: value, in: schema),
                        let child = removal[element]
                    else { return value }
                    let kept = keep[element] ?? FieldSet()
                    if child.isMember, !kept.isMember { return nil }
                    return value.pruned(child, keeping: kept, schema: schema?.element)
                })
        default:
            return self
        }
    }

    /// Removes the objects for which `applied` has null and of which pruning has left nothing.
    public func removingEmptied(by applied: JSON, schema: (any MergeSchema)?) -> JSON {
        switch (self, applied) {
        case (.object(var members), .object(let changes)):
            for (name, change) in changes {
                guard let value = members[name] else { continue }
                if change.isNull, value == .object([:]) {
                    members.remove([name])
                } else if change.object != nil || change.array != nil {
                    members[name] = value.removingEmptied(by: change, schema: schema?.member(name))
                }
            }
            return .object(members)
        case (.array(let elements), .array(let changes)):
            var known: [FieldSet.PathElement: JSON] = [:]
            for change in changes {
                if let key = pathElement(of: change, in: schema) { known[key] = change }
            }
            return .array(
                elements.map { value in
                    guard let key = pathElement(of: value, in: schema), let change = known[key]
                    else { return value }
                    return value.removingEmptied(by: change, schema: schema?.element)
                })
        default:
            return self
        }
    }

    /// The fields in which `new` differs from this document.
    public func compared(to new: JSON, schema: (any MergeSchema)?) -> FieldComparison {
        var comparison = FieldComparison()
        FieldComparer.compare(self, new, schema, [], &comparison)
        return comparison
    }
}

private enum FieldComparer {
    typealias Path = FieldSet.Path

    /// Either side may be missing; then everything on the other is added or removed.
    static func compare(
        _ old: JSON?, _ new: JSON?, _ schema: (any MergeSchema)?, _ path: Path,
        _ result: inout FieldComparison
    ) {
        switch (old, new) {
        case (.object(let left)?, .object(let right)?) where !isAtomic(schema):
            compareMembers(left, right, schema, path, &result)
        case (.object(let left)?, nil) where !isAtomic(schema):
            compareMembers(left, JSONObject(), schema, path, &result)
            result.removed.insert(path)
        case (.array(let left)?, .array(let right)?) where isGranular(schema):
            compareElements(left, right, schema, path, &result)
        case (.array(let left)?, nil) where isGranular(schema):
            compareElements(left, [], schema, path, &result)
            result.removed.insert(path)
        case (nil, nil): break
        case (_?, nil): result.removed.insert(path)
        case (nil, let right?): result.added.insert(everything(in: right, schema), at: path)
        case (let left?, let right?):
            guard left != right else { return }
            result.modified.insert(path)
            // Parts come and go with the type of a value.
            if isGranular(schema) {
                compareElements(left.array ?? [], right.array ?? [], schema, path, &result)
            } else if !isAtomic(schema) {
                compareMembers(left.object ?? [:], right.object ?? [:], schema, path, &result)
            }
        }
    }

    /// All that a new value adds, made from its top down: nothing is looked for.
    private static func everything(in value: JSON, _ schema: (any MergeSchema)?) -> FieldSet {
        var set = FieldSet()
        set.isMember = true
        switch value {
        case .object(let members) where !isAtomic(schema):
            for (name, member) in members {
                set[.field(name)] = everything(in: member, schema?.member(name))
            }
        case .array(let elements) where isGranular(schema):
            for member in elements {
                guard let element = pathElement(of: member, in: schema) else { continue }
                set[element] =
                    set[element] == nil
                    ? everything(in: member, schema?.element) : FieldSet(paths: [[]])
            }
        default:
            break
        }
        return set
    }

    private static func isAtomic(_ schema: (any MergeSchema)?) -> Bool {
        schema?.isAtomicMap ?? false
    }

    private static func isGranular(_ schema: (any MergeSchema)?) -> Bool {
        (schema?.listType ?? .atomic) != .atomic
    }

    private static func compareMembers(
        _ left: JSONObject, _ right: JSONObject, _ schema: (any MergeSchema)?, _ path: Path,
        _ result: inout FieldComparison
    ) {
        for (name, value) in left {
            // Most of a document stays as it was, so a look at the values saves all the paths.
            let other = right[name]
            if value == other { continue }
            compare(value, other, schema?.member(name), path + [.field(name)], &result)
        }
        for (name, value) in right where left[name] == nil {
            compare(nil, value, schema?.member(name), path + [.field(name)], &result)
        }
    }

    private static func compareElements(
        _ left: [JSON], _ right: [JSON], _ schema: (any MergeSchema)?, _ path: Path,
        _ result: inout FieldComparison
    ) {
        if left == right { return }
        let (old, new) = (KeyedElements(left, schema), KeyedElements(right, schema))
        for (element, value) in new.firsts {
            let place = path + [element]
            let before = old.firsts[element]
            switch (old.repeated[element], new.repeated[element]) {
            case (nil, nil):
                if before == nil { result.added.insert(place) }
                compare(before, value, schema?.element, place, &result)
            case (let some?, let others?):
                if some != others { result.modified.insert(place) }
            case (_?, nil):
                result.removed.insert(place)
                compare(nil, value, schema?.element, place, &result)
            case (nil, _?):
                if before != nil { compare(before, nil, schema?.element, place, &result) }
                result.added.insert(place)
            }
        }
        for (element, value) in old.firsts where new.firsts[element] == nil {
            let place = path + [element]
            if old.repeated[element] == nil {
                compare(value, nil, schema?.element, place, &result)
            }
            result.removed.insert(place)
        }
    }

    /// The elements of a list by their keys. Such as have the same ones are compared as a whole.
    private struct KeyedElements {
        private(set) var firsts: [FieldSet.PathElement: JSON] = [:]
        private(set) var repeated: [FieldSet.PathElement: [JSON]] = [:]

        init(_ list: [JSON], _ schema: (any MergeSchema)?) {
            for value in list {
                guard let element = pathElement(of: value, in: schema) else { continue }
                if let first = firsts[element] {
                    repeated[element, default: [first]].append(value)
                } else {
                    firsts[element] = value
                }
            }
        }
    }
}
