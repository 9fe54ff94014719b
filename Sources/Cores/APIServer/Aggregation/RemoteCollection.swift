import APISchema
import Base
import JSON
import Objects

/// Objects of one type that a server which extends the API keeps in a namespace, as the namespace's
/// deletion sees them.
package struct RemoteCollection: Sendable, Equatable {
    /// The resource with its group, as messages name it.
    package let name: String
    package let path: String
    /// Whether one request deletes them all.
    package let isDeletedAtOnce: Bool

    /// What there may be in a namespace.
    ///
    /// - Parameter list: the answer of `/apis/GROUP/VERSION`.
    package static func all(
        in namespace: String, of apiVersion: String, list: [UInt8]
    ) -> [RemoteCollection] {
        let group = apiVersion.prefix(beforeByte: "/")
        let resources = (try? JSON(parsing: list))?.list("resources") ?? []
        return resources.compactMap { resource in
            let name = resource.text("name")
            let verbs = resource["verbs"].strings
            guard resource.flag("namespaced"), isPart(name), verbs.contains("list"),
                verbs.contains("delete") || verbs.contains("deletecollection")
            else { return nil }
            return RemoteCollection(
                name: "\(name).\(group)",
                path: "/apis/\(apiVersion)/namespaces/\(namespace)/\(name)",
                isDeletedAtOnce: verbs.contains("deletecollection"))
        }
    }

    /// The paths of the objects in a list of them; nil when it is none.
    package func objects(in list: [UInt8]) -> [String]? {
        guard let items = (try? JSON(parsing: list))?["items"] else { return nil }
        return (items.array ?? []).map { item in
            let name = item["metadata"]?.text("name") ?? ""
            return Self.isPart(name) ? "\(path)/\(name)" : path
        }
    }

    /// Whether a text can stand in a path as it is. Other servers say what they like.
    private static func isPart(_ text: String) -> Bool {
        !text.isEmpty && text != "." && text != ".."
            && text.utf8.allSatisfy {
                (48...57).contains($0) || (65...90).contains($0) || (97...122).contains($0)
                    || "-._~:@".utf8.contains($0)
            }
    }
}
