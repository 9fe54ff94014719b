package import JSON

/// Shorthands for rules, which treat a missing field as Go does: as its zero value.
extension JSON {
    /// The string of a member; empty when there is none.
    package func text(_ name: String) -> String { self[name]?.string ?? "" }

    /// The elements of a member; none when it is missing.
    package func list(_ name: String) -> [JSON] { self[name]?.array ?? [] }

    /// Whether a member is there and true.
    package func flag(_ name: String) -> Bool { self[name]?.bool ?? false }

    /// The members of an object; none when it is no object.
    package var members: JSONObject { object ?? JSONObject() }

    /// The names of `candidates` that are members, in their order.
    package func present(of candidates: [String]) -> [String] {
        // Objects are small and candidates many.
        var found: [String] = []
        for (name, value) in members where !value.isNull && candidates.contains(name) {
            found.append(name)
        }
        return found.count > 1 ? candidates.filter(found.contains) : found
    }

    /// Changes a member in place, if it is there.
    package mutating func update(_ name: String, _ change: (inout JSON) -> Void) {
        guard var value = self[name] else { return }
        self[name] = .null  // So that the value is held once and changed in place.
        change(&value)
        self[name] = value
    }

    /// Changes every element of a member that is a list.
    package mutating func updateEach(_ name: String, _ change: (inout JSON) -> Void) {
        update(name) { value in
            guard case .array(var elements) = value else { return }
            value = .null
            for index in elements.indices { change(&elements[index]) }
            value = .array(elements)
        }
    }
}

extension String {
    /// The text without white space at its ends.
    package var trimmed: String {
        guard let start = firstIndex(where: { !$0.isWhitespace }),
            let end = lastIndex(where: { !$0.isWhitespace })
        else { return "" }
        return String(self[start...end])
    }
}
