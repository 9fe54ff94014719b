import Base
import Foundation

/// The variables that lead containerd and the daemon's programs through an HTTP proxy.
package struct ProxyEnvironment: Sendable, Equatable {
    /// For root alone, since a proxy's URL may hold a password.
    package static let path: String = "/etc/podmesh/proxy.env"
    static let names: [String] = ["HTTP_PROXY", "HTTPS_PROXY", "NO_PROXY"]

    private var values: [String: String] = [:]

    /// As in Go, the names in capitals win.
    package init(_ environment: [String: String] = ProcessInfo.processInfo.environment) {
        for name in Self.names {
            values[name] = [name, name.lowercased()].compactMap { environment[$0] }
                .map { Self.normalized($0, of: name) }.first { !$0.isEmpty }
        }
    }

    /// Go separates the hosts of `NO_PROXY` only at commas.
    static func normalized(_ value: String, of name: String) -> String {
        guard name == "NO_PROXY" else { return value.filter { !$0.isWhitespace } }
        return value.split { $0.isWhitespace || $0 == "," || $0 == ";" }.joined(separator: ",")
    }

    /// Throws the file's first mistake; empty if there is no such file.
    package init(contentsOf path: String) throws(ConfigurationError) {
        let file: ProxyFile = ProxyFile(path)
        if let mistake = file.mistakes.first { throw mistake }
        self.init(file.values)
    }

    package var hasProxy: Bool { values.keys.contains { $0 != "NO_PROXY" } }

    package var text: String { values.map { "\($0)=\($1)\n" }.sorted().joined() }

    /// In both spellings, and with the cluster itself exempt.
    package func variables(for node: MachineConfiguration) -> [String: String] {
        guard hasProxy else { return [:] }
        let own: [String] = [
            "localhost", "127.0.0.0/8", node.address, node.network.podCIDR,
            node.network.serviceCIDR, ".svc", ".\(node.dns.clusterDomain)",
        ]
        var all: [String: String] = values
        all["NO_PROXY"] = ((values["NO_PROXY"].map { [$0] } ?? []) + own).joined(separator: ",")
        return all.merging(all.map { ($0.lowercased(), $1) }) { $1 }
    }

    /// Those of the node's file, or of its last valid version.
    package init(lastValidOf node: MachineConfiguration, path: String = path) throws {
        self = try LastValidFiles(dataDirectory: node.dataDirectory)
            .read(path, with: Self.init(contentsOf:))
    }

    /// The same for the daemon, which must run nevertheless. Without a valid version, the requests
    /// of its programs fail instead of bypassing the proxy: no name ends in `.invalid` (RFC 6761).
    package static func ofDaemon(on node: MachineConfiguration, path: String = path) -> Self {
        do {
            return try Self(lastValidOf: node, path: path)
        } catch {
            LastValidFiles.warn("\(error); until then, backups over HTTP fail")
            let nowhere: String = "http://proxy.env.invalid."
            return Self(["HTTP_PROXY": nowhere, "HTTPS_PROXY": nowhere])
        }
    }

    /// Gives this process these variables, or else completes its own.
    package func apply(for node: MachineConfiguration) {
        let chosen: ProxyEnvironment = hasProxy ? self : ProxyEnvironment()
        for (name, value) in chosen.variables(for: node) { setenv(name, value, 1) }
    }
}
