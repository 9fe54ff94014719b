import Base
package import JSON

/// A map of an expression: made by it, or an object of a document whose members are read when
/// they are asked for.
package struct ExpressionMap: Sendable {
    /// What keys are compared by: `1`, `1u` and `1.0` are the same key.
    enum Key: Hashable, Sendable {
        case bool(Bool)
        case int(Int64)
        /// Beyond the range of `int`.
        case uint(UInt64)
        case string(String)

        static func == (left: Key, right: Key) -> Bool {
            switch (left, right) {
            case (.bool(let left), .bool(let right)): left == right
            case (.int(let left), .int(let right)): left == right
            case (.uint(let left), .uint(let right)): left == right
            case (.string(let left), .string(let right)): left.isExactly(right)
            default: false
            }
        }

        /// Nil for a value that can be no key.
        init?(_ value: ExpressionValue) {
            switch value {
            case .bool(let value): self = .bool(value)
            case .int(let value): self = .int(value)
            case .uint(let value): self = Int64(exactly: value).map { .int($0) } ?? .uint(value)
            case .double(let value):
                if let whole = Int64(exactly: value) {
                    self = .int(whole)
                } else if let whole = UInt64(exactly: value) {
                    self = .uint(whole)
                } else {
                    return nil
                }
            case .string(let text): self = .string(text)
            default: return nil
            }
        }
    }

    private struct Entries: Sendable {
        var keys: [ExpressionValue] = []
        var values: [ExpressionValue] = []
        var places: [Key: Int] = [:]
    }

    private indirect enum Storage: Sendable {
        case entries(Entries)
        case json(JSONObject, ExpressionSchema?)
    }

    private var storage: Storage

    package init() { storage = .entries(Entries()) }

    package init(_ members: JSONObject, schema: ExpressionSchema?) {
        var members: JSONObject = members
        for name in schema?.nullFields ?? [] where members[name] == nil { members[name] = .null }
        storage = .json(members, schema)
    }

    package var count: Int {
        switch storage {
        case .entries(let entries): entries.keys.count
        case .json(let members, _): members.count
        }
    }

    subscript(key: Key) -> ExpressionValue? {
        switch storage {
        case .entries(let entries): return entries.places[key].map { entries.values[$0] }
        case .json(let members, let schema):
            guard case .string(let name) = key, let value = members[name] else { return nil }
            return ExpressionValue(value, schema: schema?.member(name))
        }
    }

    /// Whether `has()` finds a member. Null counts as absent only in the properties of a CRD.
    func has(_ name: String) -> Bool {
        switch storage {
        case .entries(let entries): entries.places[.string(name)] != nil
        case .json(let members, let schema):
            members[name].map { !$0.isNull || schema?.form != .object } ?? false
        }
    }

    /// The object of a document; nil for a map that an expression has made.
    var json: JSON? {
        guard case .json(let members, _) = storage else { return nil }
        return .object(members)
    }

    /// Nil for an object of a document.
    var values: [ExpressionValue]? {
        guard case .entries(let entries) = storage else { return nil }
        return entries.values
    }

    /// In the order in which they were written.
    var keys: [ExpressionValue] {
        switch storage {
        case .entries(let entries): entries.keys
        case .json(let members, _): members.names.map { .string($0) }
        }
    }

    /// Changes an entry of a map that is being made; false when the key is not there.
    mutating func replace(_ key: ExpressionValue, _ value: ExpressionValue) -> Bool {
        guard let key = Key(key), case .entries(var entries) = storage,
            let place = entries.places[key]
        else { return false }
        storage = .entries(Entries())  // Gives up this reference, so that the write is in place.
        entries.values[place] = value
        storage = .entries(entries)
        return true
    }

    /// Adds an entry to a map that is being made; false when the key is there already, or can be
    /// none.
    @discardableResult
    package mutating func set(_ key: ExpressionValue, _ value: ExpressionValue) -> Bool {
        guard let place = Key(key), case .entries(var entries) = storage,
            entries.places[place] == nil
        else { return false }
        storage = .entries(Entries())  // Gives up this reference, so that the write is in place.
        entries.places[place] = entries.keys.count
        entries.keys.append(key)
        entries.values.append(value)
        storage = .entries(entries)
        return true
    }
}
