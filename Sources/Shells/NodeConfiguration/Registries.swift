import Base
import Foundation

/// A node's registry mirrors and credentials, in the format of k3s' `registries.yaml`.
package struct Registries: Sendable, Equatable {
    package static let path: String = "/etc/podmesh/registries.yaml"
    /// Stands for every registry that has no entry of its own.
    package static let wildcard: String = "*"

    /// How to talk to one registry or mirror.
    package struct Access: Sendable, Equatable {
        package var username: String = ""
        package var password: String = ""
        package var identityToken: String = ""
        package var tls: TLS = TLS()

        package var hasCredentials: Bool { !username.isEmpty || !identityToken.isEmpty }
    }

    package struct TLS: Sendable, Equatable {
        package var caFile: String = ""
        package var certificateFile: String = ""
        package var keyFile: String = ""
        package var skipsVerification: Bool = false
    }

    /// What to try before a registry, by the host in an image's name.
    package private(set) var mirrors: [String: [RegistryEndpoint]] = [:]
    /// By the `HOST` or `HOST:PORT` that containerd connects to.
    package private(set) var access: [String: Access] = [:]
    /// All that the file names.
    package private(set) var hosts: Set<String> = []

    package init() {}

    /// A file that does not exist configures nothing.
    package init(contentsOf file: String) throws(ConfigurationError) {
        guard FileManager.default.fileExists(atPath: file) else { return }
        let reader: ConfigurationReader = try ConfigurationReader(contentsOf: file)
        try reader.section("mirrors") { entries throws(ConfigurationError) in
            for host in try readHosts(entries) {
                try entries.section(host) { mirror throws(ConfigurationError) in
                    mirrors[host] = try Self.endpoints(mirror)
                }
            }
        }
        try reader.section("configs") { entries throws(ConfigurationError) in
            for host in try readHosts(entries) {
                try entries.section(host) { config throws(ConfigurationError) in
                    let found: Access = try Self.access(config)
                    try config.check(
                        "auth", host != Self.wildcard || !found.hasCredentials,
                        "is not supported by containerd; give the credentials for each host")
                    // Of Docker Hub's two names, the server's wins.
                    let server: String = RegistryEndpoint.server(of: host)
                    if host == server || access[server] == nil { access[server] = found }
                }
            }
        }
        try reader.finish()
    }

    /// The URL of the registry itself, which is tried after its mirrors.
    package func url(of host: String) -> String {
        let isPlain: Bool = RegistryEndpoint.isPlain(host) && access[host]?.tls ?? TLS() == TLS()
        return "\(isPlain ? "http" : "https")://\(RegistryEndpoint.server(of: host))"
    }

    /// The entries with which the node may prove itself when it pulls from a registry.
    package func access(forRegistry host: String) -> [Access] {
        let endpoints: [RegistryEndpoint] = (mirrors[host] ?? []) + (mirrors[Self.wildcard] ?? [])
        return ([RegistryEndpoint.server(of: host), Self.wildcard] + endpoints.map(\.host))
            .compactMap { access[$0] }
    }

    private mutating func readHosts(
        _ entries: ConfigurationReader
    ) throws(ConfigurationError) -> [String] {
        for host in entries.keys {
            try entries.check(
                host, host == Self.wildcard || RegistryEndpoint.isHost(host),
                "must be named by a host, such as docker.io")
        }
        hosts.formUnion(entries.keys)
        return entries.keys
    }

    private static func endpoints(
        _ mirror: ConfigurationReader
    ) throws(ConfigurationError) -> [RegistryEndpoint] {
        let urls: [String] = mirror.isBlank("endpoint") ? [] : try mirror.strings("endpoint")
        let prefix: String = try repositoryPrefix(mirror)
        try mirror.check("rewrite", prefix.isEmpty || !urls.isEmpty, "needs an endpoint")
        var endpoints: [RegistryEndpoint] = []
        for url in urls {
            let found: [RegistryEndpoint] = RegistryEndpoint.all(at: url, repositoryPrefix: prefix)
            try mirror.check(
                "endpoint", !found.isEmpty, "must list URLs such as https://mirror.example.com")
            endpoints += found.filter { !endpoints.contains($0) }
        }
        return endpoints
    }

    /// k3s patches containerd for `rewrite`. Stock containerd can only extend the URL's path.
    private static func repositoryPrefix(
        _ mirror: ConfigurationReader
    ) throws(ConfigurationError) -> String {
        var prefix: String = ""
        try mirror.section("rewrite") { rules throws(ConfigurationError) in
            for pattern in rules.keys {
                let found: Substring? = try rules.string(pattern, or: "")
                    .wholeMatch(of: /((?:[\w.-]+\/)*)\$(?:1|\{1\})/)?.1
                let isForAll: Bool = pattern.wholeMatch(of: /\^?\(\^?\.[*+]\$?\)\$?/) != nil
                try rules.check(
                    pattern, rules.keys.count == 1 && isForAll && found != nil,
                    "is not supported by containerd; use one rule for all images, such as "
                        + #""(.*)": "project/$1", or change the images' names"#)
                prefix = String(found ?? "")
            }
        }
        return prefix
    }

    private static func access(_ config: ConfigurationReader) throws(ConfigurationError) -> Access {
        var access: Access = Access()
        try config.section("auth") { auth throws(ConfigurationError) in
            access.username = try auth.stringOrBlank("username")
            access.password = try auth.stringOrBlank("password")
            access.identityToken = try auth.stringOrBlank("identity_token")
            let encoded: String = try auth.stringOrBlank("auth").filter { !$0.isWhitespace }
            guard !encoded.isEmpty, !access.hasCredentials else { return }
            let pair: String = String(
                decoding: Data(base64Encoded: encoded) ?? Data(), as: UTF8.self)
            try auth.check("auth", pair.containsBytes(":"), "must be USERNAME:PASSWORD in base64")
            access.username = String(pair.prefix(beforeByte: ":"))
            access.password = String(pair.dropFirstBytes(access.username.utf8.count + 1))
        }
        try config.section("tls") { tls throws(ConfigurationError) in
            access.tls = TLS(
                caFile: try tls.stringOrBlank("ca_file"),
                certificateFile: try tls.stringOrBlank("cert_file"),
                keyFile: try tls.stringOrBlank("key_file"),
                skipsVerification: try tls.bool("insecure_skip_verify", or: false))
            try tls.check(
                "key_file", access.tls.keyFile.isEmpty || !access.tls.certificateFile.isEmpty,
                "needs cert_file")
        }
        return access
    }
}
