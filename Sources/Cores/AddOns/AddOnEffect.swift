package import Base
import JSON
import Objects

package enum AddOnEffect: Sendable, Equatable {
    /// To this node's API, as an administrator. Requests are sent one at a time, in order.
    case request(Ticket, AddOnRequest)
    case warn(String)
}

package struct AddOnRequest: Sendable, Equatable {
    package enum Method: String, Sendable {
        case post = "POST"
        case patch = "PATCH"
        case delete = "DELETE"
    }

    package let method: Method
    package let path: String
    package private(set) var query: String = ""
    package let body: [UInt8]

    package var contentType: String {
        method == .patch ? "application/apply-patch+yaml" : "application/json"
    }

    /// Server-side apply, which takes fields over from other managers.
    static func apply(_ object: JSON, to key: ObjectKey, manager: String) -> AddOnRequest {
        AddOnRequest(
            method: .patch, path: path(of: key), query: "force=true&fieldManager=\(manager)",
            body: object.bytes)
    }

    /// An apply that fails unless the object is still as this node has seen it. No object has
    /// resourceVersion 0, so that one only creates.
    static func apply(
        _ text: [UInt8], to key: ObjectKey, over live: LiveObject?,
        manager: String = "podmesh-addon"
    ) -> AddOnRequest {
        var object: JSON = (try? JSON(parsing: text, limits: .trusted)) ?? [:]
        object[path: ["metadata", "resourceVersion"]] = .string("\(live?.revision ?? 0)")
        return apply(object, to: key, manager: manager)
    }

    static func delete(_ key: ObjectKey, _ live: LiveObject) -> AddOnRequest {
        let options: JSON = [
            "propagationPolicy": "Background",
            "preconditions": ["resourceVersion": .string("\(live.revision)")],
        ]
        return AddOnRequest(method: .delete, path: path(of: key), body: options.bytes)
    }

    static func create(event: JSON, in namespace: String) -> AddOnRequest {
        AddOnRequest(
            method: .post, path: "/api/v1/namespaces/\(namespace)/events",
            body: event.bytes)
    }

    private static func path(of key: ObjectKey) -> String {
        let resource: Resource = key.resource
        return (resource.group.isEmpty ? "/api/" : "/apis/") + resource.apiVersion
            + (resource.isNamespaced ? "/namespaces/\(escaped(key.namespace))" : "")
            + "/\(resource.plural)/\(escaped(key.name))"
    }

    private static func escaped(_ name: String) -> String {
        name.utf8.map { byte in
            let character: Character = Character(Unicode.Scalar(byte))
            let isPlain: Bool = character.isLetter || character.isNumber || "-.".contains(character)
            return byte < 128 && isPlain
                ? String(character) : "%" + String(Int(byte) + 256, radix: 16).dropFirst()
        }.joined()
    }
}
