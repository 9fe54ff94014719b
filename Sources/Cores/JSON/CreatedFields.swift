/// What the maker of a new document owns, written as `FieldsV1` in one walk over the document,
/// without a ``FieldSet`` of it.
enum CreatedFields {
    /// All fields but the ignored ones; nil when there is none. The blank ones belong to nobody,
    /// only what is in them.
    static func json(
        of document: JSON, _ schema: (any MergeSchema)?, ignoring ignored: FieldSet,
        _ blank: FieldSet, known: (member: String, fields: JSON)?
    ) -> JSON? {
        guard case .object(var members) = document else { return nil }
        if let known { members[known.member] = nil }
        var fields = Self.members(members, schema, ignored, blank)
        if let known {
            let name = "f:" + known.member
            let place = fields.firstIndex { $0.name > name } ?? fields.endIndex
            fields.insert(Entry(name, known.fields), at: place)
        }
        return fields.isEmpty ? nil : .object(JSONObject(distinct: fields))
    }

    private typealias Entry = JSONObject.Member

    private static func members(
        _ members: JSONObject, _ schema: (any MergeSchema)?, _ ignored: FieldSet?,
        _ blank: FieldSet?
    ) -> [Entry] {
        var fields: [Entry] = []
        fields.reserveCapacity(members.count + 1)
        for (name, value) in members {
            let element = FieldSet.PathElement.field(name)
            let inner = ignored?[element]
            if inner?.isMember ?? false { continue }
            let place = blank?[element]
            let entries = entries(of: value, schema?.member(name), inner, blank: place)
            if place == nil || !entries.isEmpty {
                fields.append(Entry(element.text, .object(JSONObject(distinct: entries))))
            }
        }
        fields.sort { $0.name < $1.name }
        return fields
    }

    /// What is in a value, and a mark that the value itself is owned, where there is more.
    private static func entries(
        of value: JSON, _ schema: (any MergeSchema)?, _ ignored: FieldSet?, blank: FieldSet?
    ) -> [Entry] {
        var entries: [Entry]
        switch value {
        case .object(let members) where !(schema?.isAtomicMap ?? false):
            entries = Self.members(members, schema, ignored, blank)
        case .array(let elements) where (schema?.listType ?? .atomic) != .atomic:
            entries = Self.elements(elements, schema, ignored)
        default:
            return []
        }
        if blank == nil, !entries.isEmpty { entries.insert(Entry(".", .object([:])), at: 0) }
        return entries
    }

    /// Elements with the same keys are owned together, without what is in them.
    private static func elements(
        _ elements: [JSON], _ schema: (any MergeSchema)?, _ ignored: FieldSet?
    ) -> [Entry] {
        var fields: [Entry] = []
        var places: [FieldSet.PathElement: Int] = [:]
        for value in elements {
            guard let element = pathElement(of: value, in: schema) else { continue }
            if let place = places[element] {
                fields[place].value = .object([:])
                continue
            }
            let inner = ignored.flatMap { $0[element] }
            if inner?.isMember ?? false { continue }
            places[element] = fields.count
            let entries = entries(of: value, schema?.element, inner, blank: nil)
            fields.append(Entry(element.text, .object(JSONObject(distinct: entries))))
        }
        fields.sort { $0.name < $1.name }
        return fields
    }
}
