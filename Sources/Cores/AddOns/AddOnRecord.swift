import Base
import JSON
import Objects
import Store

/// The ConfigMap in which the cluster remembers an add-on: whose copy is in force, and which
/// objects it has applied.
struct AddOnRecord: Sendable, Equatable {
    var name: String
    /// The node whose copy has the highest rank. Only it writes the record.
    var node: String
    var rank: [Int64]
    var digest: String
    var objects: Set<Key>

    static let namespace: String = "kube-system"
    static let prefix: String = "podmesh-addon-"

    static func key(of addOn: String) -> ObjectKey {
        ObjectKey(.configMaps, namespace: namespace, name: safeName(prefix, addOn))
    }

    /// A total order, so that of two that disagree exactly one yields.
    func outranks(_ other: AddOnRecord) -> Bool {
        guard rank == other.rank else { return other.rank.lexicographicallyPrecedes(rank) }
        return (name, node) > (other.name, other.node)
    }

    var json: JSON {
        let lines: [String] = objects.sorted().map {
            "\($0.group)/\($0.resource)/\($0.namespace)/\($0.name)\n"
        }
        return [
            "apiVersion": "v1", "kind": "ConfigMap",
            "metadata": ["name": .string(Self.key(of: name).name)],
            "data": [
                "addon": .string(name), "node": .string(node), "digest": .string(digest),
                "rank": .string(rank.map(String.init).joined(separator: ".")),
                "objects": .string(lines.joined()),
            ],
        ]
    }
}

extension AddOnRecord {
    /// Nil for any other ConfigMap.
    init?(_ configMap: JSON) {
        let data: [String: String] = configMap["data"].stringMap
        guard let name = data["addon"],
            configMap["metadata"]?["name"]?.string == Self.key(of: name).name
        else { return nil }
        let objects: [Key] = (data["objects"] ?? "").splitBytes(separator: "\n").compactMap {
            line in
            let parts: [String] = line.splitBytes(separator: "/", omittingEmptySubsequences: false)
                .map(String.init)
            guard parts.count == 4 else { return nil }
            return Key(group: parts[0], resource: parts[1], namespace: parts[2], name: parts[3])
        }
        self.init(
            name: name, node: data["node"] ?? "",
            rank: (data["rank"] ?? "").splitBytes(separator: ".").compactMap { Int64($0) },
            digest: data["digest"] ?? "", objects: Set(objects))
    }
}
