import Foundation

/// A node's registry mirrors and credentials, in the layout of k3s' `registries.yaml`.
package struct Registries: Sendable, Equatable {
    package static let path: String = "/etc/podmesh/registries.yaml"

    /// How to talk to one registry or mirror.
    package struct Access: Sendable, Equatable {
        package var username: String = ""
        package var password: String = ""
        package var caFile: String = ""
        package var skipsVerification: Bool = false
    }

    /// URLs to try before a registry, by its host; `*` stands for all others.
    package var mirrors: [String: [String]] = [:]
    /// By `HOST` or `HOST:PORT`.
    package var access: [String: Access] = [:]

    package init() {}

    /// A file that does not exist configures nothing.
    package init(contentsOf file: String) throws(ConfigurationError) {
        guard FileManager.default.fileExists(atPath: file) else { return }
        let reader: ConfigurationReader = try ConfigurationReader(contentsOf: file)
        try reader.section("mirrors") { hosts throws(ConfigurationError) in
            for host in hosts.keys {
                try hosts.check(host, host == "*" || Self.isHost(host), Self.hostRule)
                try hosts.section(host) { mirror throws(ConfigurationError) in
                    let urls: [String] = try mirror.strings("endpoint")
                    try mirror.check(
                        "endpoint", urls.allSatisfy { Self.host(ofURL: $0) != nil },
                        "must list URLs such as https://mirror.example.com")
                    mirrors[host] = urls
                }
            }
        }
        try reader.section("configs") { hosts throws(ConfigurationError) in
            for host in hosts.keys {
                try hosts.check(host, Self.isHost(host), Self.hostRule)
                try hosts.section(host) { config throws(ConfigurationError) in
                    access[host] = try Self.access(config)
                }
            }
        }
        try reader.finish()
    }

    private static func access(_ config: ConfigurationReader) throws(ConfigurationError) -> Access {
        var access: Access = Access()
        try config.section("auth") { auth throws(ConfigurationError) in
            access.username = try auth.string("username", or: "")
            access.password = try auth.string("password", or: "")
        }
        try config.section("tls") { tls throws(ConfigurationError) in
            access.caFile = try tls.string("ca_file", or: "")
            access.skipsVerification = try tls.bool("insecure_skip_verify", or: false)
        }
        return access
    }

    /// `HOST` or `HOST:PORT` of an HTTP or HTTPS URL.
    package static func host(ofURL url: String) -> String? {
        let parts: [Substring] = url.split(separator: "/")
        guard parts.count > 1, ["http:", "https:"].contains(parts[0]), isHost(String(parts[1]))
        else { return nil }
        return String(parts[1])
    }

    private static let hostRule: String = "must be named by a host, such as docker.io"

    /// It becomes the name of a directory.
    private static func isHost(_ text: String) -> Bool {
        text.first.map { $0 != "." } == true
            && text.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber || ".-:".contains($0)) }
    }
}
