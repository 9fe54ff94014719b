package import APIResources
import APIServer
import Base
import NIOCore
import NIOHTTP1
package import Objects
import OutboundHTTP
package import PKI

/// Asks servers that extend the API what they have, one connection a question.
package struct ExtensionClient: Sendable {
    package let frontProxy: FrontProxy

    package init(frontProxy: FrontProxy) {
        self.frontProxy = frontProxy
    }

    /// As long as Kubernetes waits.
    private static let timeout = TimeAmount.seconds(5)
    private static let answerBytesMax = 8 * 1024 * 1024
    /// Whoever may do everything may also look.
    private static let aggregator = UserInfo(
        name: "system:kube-aggregator", groups: [UserInfo.masters])

    package func answer(to probe: ExtensionProbe) async -> ExtensionAnswer {
        var refusal = "no known address for the server"
        let path = "/apis/\(probe.served.apiVersion)"
        for address in probe.addresses {
            let server = ExtensionServer(probe.served, at: address)
            let url = "https://\(address.host):\(address.port)\(path)"
            do {
                let list = try await ask(server, path)
                guard (200..<300).contains(list.code) else {
                    refusal = "failing or missing response from \(url): bad status from \(url): "
                        + "\(list.code)"
                    continue
                }
                if let namespace = probe.emptied {
                    return try await empty(namespace, probe.served.apiVersion, list.body, server)
                }
                return .served(
                    RemoteDiscovery(
                        of: probe.served.apiVersion, list: list.body,
                        index: await document(server, "/openapi/v3"),
                        swagger: await document(server, "/openapi/v2")))
            } catch {
                refusal = "failing or missing response from \(url): Get \(quotedText(url)): "
                    + HTTPClient.reason(of: error)
            }
        }
        return .refused(refusal)
    }

    /// Has a server delete what it keeps in a namespace, and looks whether anything is left.
    ///
    /// - Parameter list: the resources of the group version.
    private func empty(
        _ namespace: String, _ apiVersion: String, _ list: [UInt8], _ server: ExtensionServer
    ) async throws -> ExtensionAnswer {
        for collection in RemoteCollection.all(in: namespace, of: apiVersion, list: list) {
            let found = try await objects(of: collection, server)
            guard !found.isEmpty else { continue }
            for path in collection.isDeletedAtOnce ? [collection.path] : found {
                _ = try await ask(server, path + "?propagationPolicy=Background", .DELETE)
            }
            let left = try await objects(of: collection, server)
            guard left.isEmpty else {
                return .refused("\(collection.name) has \(left.count) resource instances")
            }
        }
        return .served(nil)
    }

    /// The paths of the first objects; more are left for the next time.
    private func objects(
        of collection: RemoteCollection, _ server: ExtensionServer
    ) async throws -> [String] {
        let answer = try await ask(server, collection.path + "?limit=500")
        if answer.code == 404 { return [] }
        guard answer.code == 200, let objects = collection.objects(in: answer.body) else {
            throw NoList(code: answer.code)
        }
        return objects
    }

    private struct NoList: Error, CustomStringConvertible {
        let code: Int
        var description: String { "the response (status \(code)) is not a list" }
    }

    /// What not every server has.
    private func document(_ server: ExtensionServer, _ path: String) async -> [UInt8]? {
        guard let answer = try? await ask(server, path), answer.code == 200 else { return nil }
        return answer.body
    }

    private func ask(
        _ server: ExtensionServer, _ path: String, _ method: HTTPClient.Method = .GET
    ) async throws -> HTTPClient.Response {
        let client = HTTPClient(
            target: .tls(
                host: server.address.host, port: server.address.port,
                context: try frontProxy.context(for: server), serverName: server.name),
            timeout: Self.timeout, answerBytesMax: Self.answerBytesMax)
        let headers =
            [("host", server.name), ("accept", "application/json")]
            + Self.aggregator.remoteHeaders.map { ($0.name, $0.value) }
        return try await client.request(method, path, headers: headers)
    }
}
