import Base
package import Diagnosis
import Foundation
import HostSystem
import NIOCore
import Objects
import OutboundHTTP
package import PodLogs

/// `podmesh why` and `podmesh logs`.
package struct Inquiry: Sendable {
    private let client: APIClient
    private let namespace: String
    private let subject: ObjectKey?

    /// - Parameter subject: `TYPE/NAME`; nil for all Pods of the namespace.
    package init(_ configuration: ClientConfiguration, namespace: String?, about subject: String?)
        throws
    {
        let namespace: String = namespace ?? configuration.namespace
        (client, self.namespace) = (APIClient(configuration), namespace)
        do throws(StatusError) {
            try Subject.check(namespace: namespace)
            self.subject = try subject.map { text throws(StatusError) in
                try Subject.key(text, in: namespace)
            }
        } catch {
            throw ShellError(
                .badRequest, "read the arguments", underlying: error.message.escapedForTerminal)
        }
    }

    private func path(_ name: String, _ options: [String: String?] = [:]) -> String {
        let own: [String: String?] = [
            "namespace": namespace, "group": subject?.resource.group,
            "resource": subject?.resource.plural, "name": subject?.name,
        ]
        let plain: CharacterSet = CharacterSet(charactersIn: "a"..."z").union(
            .init(charactersIn: "0123456789-."))
        let pairs: [String] = own.merging(options) { $1 }.compactMap { name, value in
            value?.addingPercentEncoding(withAllowedCharacters: plain).map { "\(name)=\($0)" }
        }
        return "/podmesh/v1/\(name)?" + pairs.sorted().joined(separator: "&")
    }

    private func failure(_ error: any Error) -> ShellError {
        guard let rejection = error as? Rejection, rejection.code == 404,
            rejection.message.containsBytes("could not find the requested resource")
        else { return client.failure(error) }
        return ShellError(
            .badRequest, "ask https://\(client.server)",
            underlying: "it is no server of podmesh 0.18 or later; name another with --server")
    }

    package func why() async throws -> Finding {
        do {
            let response: HTTPClient.Response = try await client.get(
                path("why"), timeout: .seconds(20))
            guard response.code == 200 else {
                throw Rejection(code: response.code, body: response.body)
            }
            return try JSONDecoder().decode(Finding.self, from: Data(response.body))
        } catch {
            throw failure(error)
        }
    }

    /// Prints lines to standard output, and hands over why some are missing.
    ///
    /// - Parameter options: the other parameters of the request.
    /// - Returns: how many lines there were.
    package func logs(
        _ options: [String: String?], with printer: LogPrinter, onProblem: (String) -> Void
    ) async throws -> Int {
        var printer: LogPrinter = printer
        do {
            try await client.stream(path("logs", options)) { bytes in
                let output: [UInt8] = printer.print(bytes)
                guard (try? FileHandle.standardOutput.write(contentsOf: output)) != nil else {
                    // As with `head`, which has read all that it wants.
                    if errno == EPIPE { exit(0) }
                    throw ShellError.system("write the lines")
                }
                for problem in exchange(&printer.problems, with: []) { onProblem(problem) }
            }
        } catch {
            throw error as? ShellError ?? failure(error)
        }
        return printer.lineCount
    }

    /// Why there may be no lines at all; nil if there is no reason to think of a typo.
    package func absence() async -> String? {
        let key: ObjectKey = subject ?? ObjectKey(.namespaces, name: namespace)
        let root: String = key.resource.group.isEmpty ? "/api" : "/apis"
        let scope: String = key.namespace.isEmpty ? "" : "/namespaces/\(namespace)"
        let path: String =
            "\(root)/\(key.resource.apiVersion)\(scope)/\(key.resource.plural)/\(key.name)"
        guard (try? await client.get(path + "?resourceVersion=0"))?.code == 404 else { return nil }
        let place: String = subject == nil ? "" : " in namespace \(namespace)"
        return "\(key.title) does not exist\(place), and no kept line matches"
    }
}
