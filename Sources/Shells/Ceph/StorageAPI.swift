package import Base
import ClusterSetup
import Glibc
import HostSystem
package import JSON
import NIOCore
import NIOHTTP1
package import NodeConfiguration
package import Objects
import OutboundHTTP
package import ReplicatedStorage

/// This node's API, through its administration socket.
package struct StorageAPI: Sendable {
    private let socket: String

    package init(_ configuration: MachineConfiguration) {
        socket = AdministrationClient(configuration: configuration).socket
    }

    /// Nil when there is no such object.
    package func get(_ key: ObjectKey) async throws -> JSON? {
        try await send(.GET, key, tolerating: 404)
    }

    /// - Parameter selector: of fields, escaped for a URL.
    package func list<Object: KubernetesObject>(
        in namespace: String = "", where selector: String = ""
    )
        async throws -> [Object]
    {
        let list: JSON? = try await send(
            .GET, ObjectKey(Object.resource, namespace: namespace, name: ""),
            query: selector.isEmpty ? "" : "?fieldSelector=\(selector)", tolerating: 404)
        return (list?["items"]?.array ?? []).map { Object($0) }
    }

    func cluster() async throws -> StorageCluster? {
        try await get(StorageCluster.key).flatMap { StorageCluster(secret: $0) }
    }

    /// To create what exists, or to delete what does not, is no error.
    package func perform(_ write: ObjectWrite) async throws {
        switch write {
        case .create(let resource, let json):
            let namespace: String = ObjectMeta(json["metadata"] ?? [:]).namespace
            let collection: ObjectKey = ObjectKey(resource, namespace: namespace, name: "")
            try await send(.POST, collection, json, tolerating: 409)
        case .patch(let key, let json, let subresource):
            try await send(.PATCH, key, json, subresource: subresource ?? "")
        case .delete(let key, let uid, _, _):
            let options: JSON? = uid.map { ["preconditions": ["uid": .string($0)]] }
            try await send(.DELETE, key, options, tolerating: 404)
        case .update, .bind: preconditionFailure("storage only creates, patches and deletes")
        }
    }

    @discardableResult
    private func send(
        _ method: HTTPMethod, _ key: ObjectKey, _ body: JSON? = .none, subresource: String = "",
        query: String = "", tolerating code: Int = 0
    ) async throws -> JSON? {
        let path: String = [
            key.resource.group.isEmpty ? "/api" : "/apis", key.resource.apiVersion,
            key.namespace.isEmpty ? "" : "namespaces", key.namespace, key.resource.plural, key.name,
            subresource,
        ].filter { !$0.isEmpty }.joined(separator: "/")
        let type: String = method == .PATCH ? "application/merge-patch+json" : "application/json"
        let response: HTTPClient.Response
        do {
            response = try await HTTPClient(target: .socket(socket)).request(
                method, path + query,
                headers: [("content-type", type), ("user-agent", "podmesh-storage")],
                body: body?.bytes ?? [])
        } catch {
            throw AdministrationClient.unreachable(socket, error)
        }
        guard response.code != code else { return .none }
        guard (200..<300).contains(response.code) else {
            throw StorageError(
                "\(method) \(path): \(AdministrationClient.message(in: response))",
                isConflict: response.code == 409 || (response.code == 404 && method == .PATCH))
        }
        return try JSON(parsing: response.body)
    }
}

extension StorageError {
    package init(_ error: any Error) { self = error as? StorageError ?? StorageError("\(error)") }
}

/// For a thread whose children must not inherit the daemon's priority.
func dropPriority() { setpriority(.init(PRIO_PROCESS.rawValue), 0, 0) }

/// Runs a program without holding up a task's thread.
@discardableResult
func execute(_ words: [String], limit: Span = .seconds(30)) async throws
    -> String
{
    try await onThreadOfItsOwn {
        dropPriority()
        return try SystemCommand.run(words[0], Array(words.dropFirst()), limit: limit)
    }
}

/// Asks until the answer is true. After the limit, the error says what did not happen.
package func poll(
    for limit: Span, each pause: Duration = .milliseconds(500), or failure: String,
    _ isDone: () async throws -> Bool
) async throws {
    let deadline: Instant = .now + limit
    while (try? await isDone()) != true {
        guard Instant.now < deadline else { throw StorageError(failure) }
        try await Task.sleep(for: pause)
    }
}

extension Span {
    /// For work that grows with the amount of data.
    static let unhurried: Span = .minutes(7 * 24 * 60)
}
