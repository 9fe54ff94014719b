/// What a selector wants of labels, read once: it is asked for every workload of the cluster.
package struct LabelMatcher: Hashable, Sendable, CustomStringConvertible {
    package enum Condition: Hashable, Sendable {
        case isOneOf([String])
        case isNoneOf([String])
        case exists
        case isAbsent
    }

    package struct Requirement: Hashable, Sendable {
        package var key: String
        package var condition: Condition

        package init(_ key: String, _ condition: Condition) {
            self.key = key
            self.condition = condition
        }
    }

    /// All must hold; none match everything.
    package var requirements: [Requirement]

    package init(_ requirements: [Requirement]) { self.requirements = requirements }

    func matches(_ labels: [String: String]) -> Bool {
        requirements.allSatisfy { requirement in
            let value = labels[requirement.key]
            return switch requirement.condition {
            case .isOneOf(let values): value.map(values.contains) ?? false
            case .isNoneOf(let values): !(value.map(values.contains) ?? false)
            case .exists: value != nil
            case .isAbsent: value == nil
            }
        }
    }

    /// Another text for each other matcher: names of the kernel's sets come from it.
    package var description: String {
        let parts = requirements.map { requirement in
            let key = requirement.key.debugDescription
            return switch requirement.condition {
            case .isOneOf(let values): "\(key) in \(values)"
            case .isNoneOf(let values): "\(key) notin \(values)"
            case .exists: key
            case .isAbsent: "!\(key)"
            }
        }
        return "(" + parts.joined(separator: ", ") + ")"
    }
}
