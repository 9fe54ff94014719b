package import JSON
package import Objects

/// A request of storage or backups to their own node's API.
package struct APICall: Sendable {
    package private(set) var method: String = "GET"
    package private(set) var path: String
    package private(set) var body: JSON?
    /// To create what exists, or to read or delete what does not, is no error.
    package private(set) var toleratedCode: Int? = 404

    /// A key without a name stands for a collection.
    package init(reading key: ObjectKey) {
        path = [
            key.resource.group.isEmpty ? "/api" : "/apis", key.resource.apiVersion,
            key.namespace.isEmpty ? "" : "namespaces", key.namespace, key.resource.plural, key.name,
        ].filter { !$0.isEmpty }.joined(separator: "/")
    }

    package init(_ write: ObjectWrite) {
        switch write {
        case .create(let resource, let json):
            let namespace: String = ObjectMeta(json["metadata"] ?? [:]).namespace
            self.init(reading: ObjectKey(resource, namespace: namespace, name: ""))
            (method, body, toleratedCode) = ("POST", json, 409)
        case .patch(let key, let json, let subresource):
            self.init(reading: key)
            if let subresource { path += "/\(subresource)" }
            (method, body, toleratedCode) = ("PATCH", json, nil)
        case .delete(let key, let uid, _, _):
            self.init(reading: key)
            (method, body) = ("DELETE", uid.map { ["preconditions": ["uid": .string($0)]] })
        case .update, .bind: preconditionFailure("storage only creates, patches and deletes")
        }
    }

    package var contentType: String {
        method == "PATCH" ? "application/merge-patch+json" : "application/json"
    }

    package func error(code: Int, _ message: @autoclosure () -> String) -> StorageError? {
        guard code != toleratedCode, !(200..<300).contains(code) else { return nil }
        return StorageError(
            "\(method) \(path): \(message())",
            isConflict: code == 409 || (code == 404 && method == "PATCH"))
    }
}
