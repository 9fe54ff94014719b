import JSON
import Objects

/// The names that a CustomResourceDefinition gets (`NamingConditionController`). No two resources
/// of a group share a name, and no two kinds; who had it first keeps it.
struct DefinitionNames {
    /// The reason of each name that was not free.
    private static let reasons = [
        ("plural", "PluralConflict"), ("singular", "SingularConflict"),
        ("shortNames", "ShortNamesConflict"), ("kind", "KindConflict"),
        ("listKind", "ListKindConflict"),
    ]

    private(set) var accepted: JSON
    /// The last name that was not free.
    private(set) var conflict: (reason: String, message: String)?

    init(of definition: DefinitionRecord, in state: ClusterState) {
        accepted = definition.acceptedNames
        let taken = Self.taken(besides: definition, in: state)
        for (member, reason) in Self.reasons {
            let wish = definition.names[member]
            let own = Self.texts(accepted[member])
            let isKind = member == "kind" || member == "listKind"
            let conflicts = Self.texts(wish).filter {
                !own.contains($0) && (isKind ? taken.kinds : taken.resources).contains($0)
            }.map { "\"\($0)\" is already in use" }
            if conflicts.isEmpty {
                accepted[member] = wish
            } else {
                let list = conflicts.joined(separator: ", ")
                conflict = (reason, conflicts.count == 1 ? list : "[\(list)]")
            }
        }
        accepted["categories"] = definition.names["categories"]
    }

    /// One name, or several.
    private static func texts(_ value: JSON?) -> [String] {
        value?.string.map { [$0] } ?? value.strings
    }

    private static func taken(
        besides definition: DefinitionRecord, in state: ClusterState
    ) -> (resources: Set<String>, kinds: Set<String>) {
        var resources: Set<String> = []
        var kinds: Set<String> = []
        for resource in OwnerTypes.builtIn where resource.group == definition.group {
            resources.formUnion([resource.plural, resource.kind.lowercased()])
            kinds.formUnion([resource.kind, resource.kind + "List"])
        }
        for other in state.definitions(inGroup: definition.group)
        where other.key != definition.key {
            let names = other.acceptedNames
            for member in ["plural", "singular", "shortNames"] {
                resources.formUnion(texts(names[member]))
            }
            for member in ["kind", "listKind"] { kinds.formUnion(texts(names[member])) }
        }
        return (resources, kinds)
    }
}
