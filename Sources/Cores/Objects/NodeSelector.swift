package import JSON

/// A view of `v1.NodeSelector`: any one of its terms holds.
package struct NodeSelector: Sendable, Equatable {
    package var json: JSON

    package init(_ json: JSON) { self.json = json }

    package func matches(name: String, labels: [String: String]) -> Bool {
        (json["nodeSelectorTerms"]?.array ?? []).contains {
            Self.holds(term: $0, name: name, labels: labels)
        }
    }

    /// All expressions of a term hold; a term without any matches nothing.
    package static func holds(term: JSON, name: String, labels: [String: String]) -> Bool {
        let expressions = term["matchExpressions"]?.array ?? []
        let fields = term["matchFields"]?.array ?? []
        guard !(expressions.isEmpty && fields.isEmpty) else { return false }
        return expressions.allSatisfy { holds($0, labels[$0["key"]?.string ?? ""]) }
            && fields.allSatisfy { field in
                field["key"]?.string == "metadata.name" && holds(field, name)
            }
    }

    private static func holds(_ expression: JSON, _ value: String?) -> Bool {
        let values = expression["values"].strings
        switch expression["operator"]?.string {
        case "In": return value.map(values.contains) ?? false
        case "NotIn": return !(value.map(values.contains) ?? false)
        case "Exists": return value != nil
        case "DoesNotExist": return value == nil
        case "Gt", "Lt":
            guard let number = value.flatMap({ Int64($0) }),
                let bound = values.first.flatMap({ Int64($0) })
            else { return false }
            return expression["operator"]?.string == "Gt" ? number > bound : number < bound
        default: return false
        }
    }
}

extension Pod {
    /// Whether `spec.nodeSelector` and the required terms of `spec.affinity.nodeAffinity` let the
    /// Pod run on a Node.
    package func mayRun(onNodeNamed name: String, labels: [String: String]) -> Bool {
        for (key, value) in nodeSelector where labels[key] != value { return false }
        let required = spec["affinity"]?["nodeAffinity"]?[
            "requiredDuringSchedulingIgnoredDuringExecution"]
        return required.map { NodeSelector($0).matches(name: name, labels: labels) } ?? true
    }
}
