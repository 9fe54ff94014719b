import Base
package import JSON

/// A view of `metav1.LabelSelector`: all of `matchLabels` and all of `matchExpressions` hold.
package struct LabelSelector: Sendable, Equatable {
    package var json: JSON

    package init(_ json: JSON) { self.json = json }

    /// A selector without requirements; it matches everything.
    package var isEmpty: Bool {
        (json["matchLabels"]?.object?.isEmpty ?? true)
            && (json["matchExpressions"]?.array?.isEmpty ?? true)
    }

    /// The selector as a query gives it: `app=web,tier in (a,b)`, by key.
    package var text: String {
        var parts = json["matchLabels"].stringMap.map {
            (key: $0.key, text: "\($0.key)=\($0.value)")
        }
        for expression in json["matchExpressions"]?.array ?? [] {
            let key = expression["key"]?.string ?? ""
            let values = expression["values"].strings.sorted().joined(separator: ",")
            switch expression["operator"]?.string {
            case "In": parts.append((key, "\(key) in (\(values))"))
            case "NotIn": parts.append((key, "\(key) notin (\(values))"))
            case "Exists": parts.append((key, key))
            case "DoesNotExist": parts.append((key, "!\(key)"))
            default: break
            }
        }
        return parts.sorted { ($0.key, $0.text) < ($1.key, $1.text) }.map(\.text)
            .joined(separator: ",")
    }

    /// Reads what ``text`` writes.
    package init(text: String) {
        var labels: JSON = [:]
        var expressions: [JSON] = []
        var isInList = false
        let parts = text.split { character in
            if "()".contains(character) { isInList = character == "(" }
            return character == "," && !isInList
        }
        for part in parts {
            let words = part.split { " =!(),".contains($0) }.map(String.init)
            guard let key = words.first else { continue }
            if part.containsBytes("="), !part.containsBytes("!") {
                labels[key] = .string(words.count > 1 ? words[1] : "")
            } else {
                expressions.append(
                    Self.expression(key, words.dropFirst(), isNegated: part.containsBytes("!")))
            }
        }
        json = ["matchLabels": labels, "matchExpressions": .array(expressions)]
    }

    /// - Parameter rest: `in` or `notin` and values, one value that must not be, or nothing.
    private static func expression(
        _ key: String, _ rest: ArraySlice<String>, isNegated: Bool
    ) -> JSON {
        guard let first = rest.first else {
            return ["key": .string(key), "operator": isNegated ? "DoesNotExist" : "Exists"]
        }
        return [
            "key": .string(key), "operator": first == "in" && !isNegated ? "In" : "NotIn",
            "values": .array((isNegated ? rest : rest.dropFirst()).map(JSON.string)),
        ]
    }

    package func matches(_ labels: [String: String]) -> Bool {
        if let required = json["matchLabels"]?.object {
            for (name, value) in required where labels[name] != value.string { return false }
        }
        return (json["matchExpressions"]?.array ?? []).allSatisfy { expression in
            let present = labels[expression["key"]?.string ?? ""]
            let values = expression["values"].strings
            switch expression["operator"]?.string {
            case "In": return present.map(values.contains) ?? false
            case "NotIn": return !(present.map(values.contains) ?? false)
            case "Exists": return present != nil
            case "DoesNotExist": return present == nil
            default: return false
            }
        }
    }
}
