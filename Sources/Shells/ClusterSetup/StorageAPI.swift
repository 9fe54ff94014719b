package import Base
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
        try await send(APICall(reading: key))
    }

    /// - Parameter selector: of fields, escaped for a URL.
    package func list<Object: KubernetesObject>(
        in namespace: String = "", where selector: String = ""
    )
        async throws -> [Object]
    {
        let list: JSON? = try await send(
            APICall(reading: ObjectKey(Object.resource, namespace: namespace, name: "")),
            query: selector.isEmpty ? "" : "?fieldSelector=\(selector)")
        return (list?["items"]?.array ?? []).map { Object($0) }
    }

    /// To create what exists, or to delete what does not, is no error.
    package func perform(_ write: ObjectWrite) async throws { try await send(APICall(write)) }

    /// Creates an object of a backup with the values that it had, which a new one may be denied.
    package func restore(_ write: ObjectWrite) async throws {
        try await send(APICall(write), query: "?restore=true")
    }

    @discardableResult
    private func send(_ call: APICall, query: String = "") async throws -> JSON? {
        let response: HTTPClient.Response
        do {
            response = try await HTTPClient(target: .socket(socket)).request(
                HTTPMethod(rawValue: call.method), call.path + query,
                headers: [("content-type", call.contentType), ("user-agent", "podmesh-storage")],
                body: call.body?.bytes ?? [])
        } catch {
            throw AdministrationClient.unreachable(socket, error)
        }
        if let error = call.error(code: response.code, AdministrationClient.message(in: response)) {
            throw error
        }
        guard response.code != call.toleratedCode else { return .none }
        return try JSON(parsing: response.body)
    }
}

extension StorageAPI {
    /// Why the PVC last got no volume, which only an Event says.
    package func provisioningFailure(_ claim: VolumeClaim) async -> String? {
        let events: [ClaimEvent]? = try? await list(in: claim.namespace)
        return events?.filter { $0.isFailedProvisioning(of: claim) }.max { $0.time < $1.time }?
            .message
    }
}

private struct ClaimEvent: KubernetesObject {
    static var resource: Resource { .events }
    var json: JSON

    init(_ json: JSON) { self.json = json }

    var message: String { json["message"]?.string ?? "" }
    var time: String { json["lastTimestamp"]?.string ?? "" }

    func isFailedProvisioning(of claim: VolumeClaim) -> Bool {
        json["reason"] == "ProvisioningFailed"
            && json["involvedObject"]?["uid"]?.string == claim.uid
    }
}

extension StorageError {
    package init(_ error: any Error) { self = error as? StorageError ?? StorageError("\(error)") }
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
