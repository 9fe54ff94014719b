import Base
import Foundation
package import HostSystem
import JSON
import NIOCore
package import NIOSSL
import YAML

/// The cluster, user and namespace of one context of a kubeconfig.
package struct ClientConfiguration: Sendable {
    package let context: String
    package let server: ServerAddress
    /// The name that the server's certificate must have, if not its host.
    package let serverName: String?
    package let namespace: String
    package let tls: NIOSSLContext
    /// What proves who the user is, besides a client certificate.
    package let headers: [(String, String)]

    /// The files that kubectl would read; without any, the one that every node has.
    package static func defaultPaths(in environment: [String: String]) -> [String] {
        let listed: [Substring] = (environment["KUBECONFIG"] ?? "").splitBytes(separator: ":")
        guard listed.isEmpty else { return listed.map(String.init) }
        let own: String = (environment["HOME"] ?? "") + "/.kube/config"
        let ofNode: String = "/etc/podmesh/kubeconfig"
        return [[own, ofNode].first(where: FileManager.default.fileExists) ?? own]
    }

    /// - Parameters:
    ///   - paths: merged as by kubectl: the first file that has a name wins.
    ///   - context: in place of `current-context`.
    ///   - server: a URL in place of the cluster's.
    package init(paths: [String], context: String? = nil, server: String? = nil) throws(ShellError)
    {
        let files: KubeconfigFiles = try KubeconfigFiles(paths: paths)
        guard let name = context ?? files.currentContext else {
            throw files.error("no current-context is set; pass --context")
        }
        let entry: KubeconfigFiles.Entry = try files.entry("context", named: name)
        let cluster: KubeconfigFiles.Entry = try files.entry("cluster", named: entry["cluster"])
        let user: KubeconfigFiles.Entry = try files.entry("user", named: entry["user"])
        try cluster.reject(
            ["insecure-skip-tls-verify", "proxy-url"], "connect directly, with the cluster's CA")
        try user.reject(
            ["exec", "auth-provider", "username", "as-uid", "as-user-extra"],
            "use a client certificate or a token")
        guard let address = ServerAddress(url: server ?? cluster["server"] ?? "") else {
            let advice: String = "must have the form https://HOST:PORT"
            throw server == nil
                ? cluster.error("server \(advice)")
                : ShellError(.badRequest, "read --server", underlying: "it \(advice)")
        }
        self.context = name
        self.server = address
        serverName = cluster["tls-server-name"]
        namespace = entry["namespace"] ?? "default"
        tls = try Self.tls(cluster, user)
        headers = try Self.headers(of: user)
    }

    private static func tls(
        _ cluster: KubeconfigFiles.Entry, _ user: KubeconfigFiles.Entry
    ) throws(ShellError) -> NIOSSLContext {
        var tls: TLSConfiguration = .makeClientConfiguration()
        // A dead node does not confirm the close, and its watches have to move at once.
        tls.shutdownTimeout = .milliseconds(50)
        if let roots = try certificates("certificate-authority", of: cluster) {
            tls.trustRoots = .certificates(roots)
        }
        if let chain = try certificates("client-certificate", of: user) {
            guard let pem = try user.contents("client-key"),
                let key = try? NIOSSLPrivateKey(bytes: pem, format: .pem)
            else { throw user.error("client-key is missing, or is no private key in PEM") }
            tls.certificateChain = chain.map { .certificate($0) }
            tls.privateKey = .privateKey(key)
        }
        guard let context = try? NIOSSLContext(configuration: tls) else {
            throw user.error("client-key does not belong to client-certificate")
        }
        return context
    }

    private static func certificates(
        _ field: String, of entry: KubeconfigFiles.Entry
    ) throws(ShellError) -> [NIOSSLCertificate]? {
        guard let pem = try entry.contents(field) else { return nil }
        guard !pem.isEmpty, let all = try? NIOSSLCertificate.fromPEMBytes(pem), !all.isEmpty else {
            throw entry.error("\(field) is no certificate in PEM")
        }
        return all
    }

    private static func headers(
        of user: KubeconfigFiles.Entry
    ) throws(ShellError) -> [(String, String)] {
        var headers: [(String, String)] = []
        let stored: String? = try user.contents("tokenFile").map {
            String(decoding: $0, as: UTF8.self).trimmingCharacters(in: .whitespacesAndNewlines)
        }
        if let token = stored ?? user["token"] {
            headers.append(("authorization", "Bearer \(token)"))
        }
        if let name = user["as"] { headers.append(("impersonate-user", name)) }
        let groups: [JSON] = user.json["as-groups"]?.array ?? []
        return headers + groups.compactMap(\.string).map { ("impersonate-group", $0) }
    }
}
