import Foundation
import HostSystem
import Testing
import UserClient

@Suite final class ClientConfigurationTests {
    private let directory: URL = FileManager.default.temporaryDirectory
        .appending(path: "kubeconfig-\(UUID())")

    init() throws {
        try FileManager.default.createDirectory(at: directory, withIntermediateDirectories: true)
    }

    deinit { try? FileManager.default.removeItem(at: directory) }

    private func write(_ text: String, as name: String) throws -> String {
        try text.write(to: directory.appending(path: name), atomically: false, encoding: .utf8)
        return directory.appending(path: name).path
    }

    private func kubeconfig(cluster: String = "", user: String = "") throws -> String {
        let text: String = """
            current-context: home
            contexts: [{name: home, context: {cluster: c, user: u, namespace: shop}}]
            clusters: [{name: c, cluster: {server: "https://192.0.2.1:6443", \(cluster)}}]
            users: [{name: u, user: {\(user)}}]
            """
        return try write(text, as: "config")
    }

    @Test func `the first file that has a name wins, and missing files are skipped`() throws {
        let first: String = try write("users: [{name: u, user: {token: first}}]", as: "first")
        let paths: [String] = [directory.path + "/none", first, try kubeconfig(user: "token: b")]
        let configuration: ClientConfiguration = try ClientConfiguration(paths: paths)
        #expect(configuration.headers.map(\.1) == ["Bearer first"])
        #expect("\(configuration.server) \(configuration.namespace)" == "192.0.2.1:6443 shop")
    }

    @Test func `a token file lies beside the kubeconfig, and impersonation is kept`() throws {
        _ = try write("abc\n", as: "token")
        let path: String = try kubeconfig(user: "tokenFile: token, as: ann, as-groups: [ops]")
        #expect(
            try ClientConfiguration(paths: [path]).headers.map { "\($0): \($1)" } == [
                "authorization: Bearer abc", "impersonate-user: ann", "impersonate-group: ops",
            ])
    }

    @Test(arguments: [
        ("insecure-skip-tls-verify: true", "", "does not support insecure-skip-tls-verify"),
        ("certificate-authority: none.pem", "", "certificate-authority: "),
        ("certificate-authority-data: aHVudGVyMg==", "", "is no certificate in PEM"),
        ("", "exec: {command: hunter2}", "use a client certificate or a token"),
        ("", "client-certificate-data: hunter2!", "client-certificate-data is not Base64"),
        ("", "token: \"hunter2", "config:"),
    ])
    func `an error names the file and the field, but no value`(
        _ cluster: String, _ user: String, _ message: String
    ) throws {
        let path: String = try kubeconfig(cluster: cluster, user: user)
        let error: ShellError? = #expect(throws: ShellError.self) {
            try ClientConfiguration(paths: [path])
        }
        let text: String = try #require(error).description
        #expect(text.contains(path) && text.contains(message), "\(text)")
        #expect(!text.contains("hunter2"))
    }

    @Test func `an unknown context and a server without TLS are rejected`() throws {
        let paths: [String] = [try kubeconfig()]
        #expect(throws: ShellError.self) { try ClientConfiguration(paths: paths, context: "away") }
        #expect(throws: ShellError.self) {
            try ClientConfiguration(paths: paths, server: "http://192.0.2.1")
        }
    }
}
