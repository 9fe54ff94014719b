import JSON

/// A path into documents as kubectl and printer columns write it
/// (`k8s.io/client-go/util/jsonpath`), without braces: `.status.conditions[0].type`.
struct JSONPath: Sendable {
    indirect enum Step: Sendable {
        case field(String)
        /// Every member or element.
        case children
        /// The value itself and all below it that hold others.
        case descendants
        case element(Int)
        case slice(start: Int?, end: Int?, stride: Int)
        case union([[Step]])
        /// The elements that have something at the path.
        case having([Step])
        case comparing([Step], Comparison, [Step])
        case constant(JSON)
        /// What can be written but leads nowhere.
        case impossible
    }

    enum Comparison: String, Sendable {
        case equal = "=="
        case notEqual = "!="
        case less = "<"
        case lessOrEqual = "<="
        case greater = ">"
        case greaterOrEqual = ">="
    }

    /// Fields up to the first step of another kind: most paths have nothing else.
    private let fields: [String]
    private let steps: [Step]

    /// Nil for a text that is no path.
    init?(_ text: String) {
        var reader = JSONPathReader(text)
        guard let steps = reader.steps() else { return nil }
        var fields: [String] = []
        for step in steps {
            guard case .field(let name) = step else { break }
            fields.append(name)
        }
        self.fields = fields
        self.steps = Array(steps.dropFirst(fields.count))
    }

    /// What the path leads to, which may be nothing; nil where a step does not fit what it meets,
    /// such as an index where there is no list.
    func values(in document: JSON) -> [JSON]? {
        guard let start = document[path: fields] else { return [] }
        return Self.walk(steps, from: [start])
    }

    private static func walk(_ steps: [Step], from start: [JSON]) -> [JSON]? {
        var values = start
        for step in steps {
            guard let next = take(step, from: values) else { return nil }
            values = next
        }
        return values
    }

    private static func take(_ step: Step, from values: [JSON]) -> [JSON]? {
        switch step {
        case .field(let name): return values.compactMap { $0[name] }
        case .children: return values.flatMap(\.children)
        case .descendants: return values.flatMap(\.branches)
        case .constant(let value): return [value]
        case .impossible: return nil
        case .element(let index):
            return elements(of: values) { elements in
                let place = index < 0 ? index + elements.count : index
                return elements.indices.contains(place) ? [elements[place]] : nil
            }
        case .slice(let start, let end, let stride):
            return elements(of: values) { $0.slice(from: start, to: end, by: stride) }
        case .union(let paths):
            var found: [JSON] = []
            for path in paths {
                guard let part = walk(path, from: values) else { return nil }
                found += part
            }
            return found
        case .having(let path):
            return elements(of: values) { elements in
                elements.filter { walk(path, from: [$0])?.isEmpty == false }
            }
        case .comparing(let left, let comparison, let right):
            return elements(of: values) { elements in
                var found: [JSON] = []
                for element in elements {
                    guard let lefts = walk(left, from: [element]),
                        let rights = walk(right, from: [element])
                    else { return nil }
                    guard let left = lefts.first, let right = rights.first else { continue }
                    guard lefts.count == 1, rights.count == 1,
                        let holds = comparison.holds(left, right)
                    else { return nil }
                    if holds { found.append(element) }
                }
                return found
            }
        }
    }

    private static func elements(
        of values: [JSON], _ choose: ([JSON]) -> [JSON]?
    ) -> [JSON]? {
        var found: [JSON] = []
        for value in values where !value.isNull {
            guard let elements = value.array, let chosen = choose(elements) else { return nil }
            found += chosen
        }
        return found
    }
}

extension JSONPath.Comparison {
    /// Nil for values that do not compare.
    func holds(_ left: JSON, _ right: JSON) -> Bool? {
        switch (left, right) {
        case (.string(let left), .string(let right)): return holds(left, right)
        case (.integer(let left), .integer(let right)): return holds(left, right)
        case (.number(let left), .number(let right)): return holds(left, right)
        case (.bool(let left), .bool(let right)):
            switch self {
            case .equal: return left == right
            case .notEqual: return left != right
            default: return nil
            }
        default: return nil
        }
    }

    private func holds<Value: Comparable>(_ left: Value, _ right: Value) -> Bool {
        switch self {
        case .equal: left == right
        case .notEqual: left != right
        case .less: left < right
        case .lessOrEqual: left <= right
        case .greater: left > right
        case .greaterOrEqual: left >= right
        }
    }
}

extension JSON {
    fileprivate var children: [JSON] {
        switch self {
        case .array(let elements): elements
        case .object(let members): members.map(\.value)
        default: []
        }
    }

    /// The value and all below it that hold others, from the top.
    fileprivate var branches: [JSON] {
        let children = children
        return children.isEmpty ? [] : [self] + children.flatMap(\.branches)
    }
}

extension [JSON] {
    /// Nil where the list is too short, or the slice ends before it begins.
    fileprivate func slice(from start: Int?, to end: Int?, by stride: Int) -> [JSON]? {
        func place(_ index: Int) -> Int { index < 0 ? index + count : index }
        let (start, end) = (place(start ?? 0), end.map(place) ?? count)
        if start == end { return [] }
        guard stride > 0, start >= 0, start < end, end <= count else { return nil }
        return Swift.stride(from: start, to: end, by: stride).map { self[$0] }
    }
}
