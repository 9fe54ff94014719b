import Foundation
package import HostSystem
import NIOCore
import NIOHTTP1
package import NodeConfiguration
package import OutboundHTTP
import PKI

/// Talks to the daemon of this machine through its administration socket, which only root can
/// open. The command line uses it.
package struct AdministrationClient: Sendable {
    package static let statusPath: String = "/podmesh/v1/status"
    package static let snapshotPath: String = "/podmesh/v1/snapshot"

    package let socket: String

    package init(configuration: MachineConfiguration) {
        socket = Self.socketPath(configuration)
    }

    static func socketPath(_ configuration: MachineConfiguration) -> String {
        configuration.dataDirectory + "/podmesh.sock"
    }

    /// The body of a successful answer; any other is an error with the server's own words.
    package func get(_ path: String) async throws(ShellError) -> [UInt8] {
        try await send(.GET, path, [])
    }

    package func post(_ path: String, _ body: [UInt8]) async throws(ShellError) -> [UInt8] {
        try await send(.POST, path, body)
    }

    package func delete(_ path: String) async throws(ShellError) -> [UInt8] {
        try await send(.DELETE, path, [])
    }

    private func send(
        _ method: HTTPMethod, _ path: String, _ body: [UInt8]
    ) async throws(ShellError) -> [UInt8] {
        let response: HTTPClient.Response
        do {
            response = try await HTTPClient(target: .socket(socket)).request(
                method, path, headers: [("content-type", "application/json")], body: body)
        } catch {
            throw Self.unreachable(socket, error)
        }
        guard (200..<300).contains(response.code) else {
            throw ShellError(.other, "\(method) \(path)", underlying: Self.message(in: response))
        }
        return response.body
    }

    /// Says what to do about a daemon that does not answer.
    package static func unreachable(_ socket: String, _ error: any Error) -> ShellError {
        let isForbidden = (error as? IOError)?.errnoCode == EACCES
        let directory: String = URL(filePath: socket).deletingLastPathComponent().path
        let hint: String =
            if isForbidden {
                "run this command as root"
            } else if IdentityDirectory(dataDirectory: directory).exists {
                "is \"podmesh run\" running on this node?"
            } else {
                "this machine is in no cluster; run the command on a node"
            }
        return ShellError(
            .unreachable, "connect to the daemon at \(socket)",
            underlying: "\(HTTPClient.reason(of: error)); \(hint)")
    }

    /// The message of a Kubernetes Status, or the answer's own text.
    package static func message(in response: HTTPClient.Response) -> String {
        struct Status: Decodable { var message: String }
        if let status = try? JSONDecoder().decode(Status.self, from: Data(response.body)) {
            return status.message
        }
        return "HTTP \(response.code): \(String(decoding: response.body, as: UTF8.self))"
    }
}
