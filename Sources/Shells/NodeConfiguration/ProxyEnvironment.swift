import Base
import Foundation

/// The variables that lead containerd and the daemon's programs through an HTTP proxy.
package struct ProxyEnvironment: Sendable, Equatable {
    /// For root alone, since a proxy's URL may hold a password.
    package static let path: String = "/etc/podmesh/proxy.env"
    private static let names: [String] = ["HTTP_PROXY", "HTTPS_PROXY", "NO_PROXY"]

    private var values: [String: String] = [:]

    /// As in Go, the names in capitals win.
    package init(_ environment: [String: String] = ProcessInfo.processInfo.environment) {
        for name in Self.names {
            values[name] = [name, name.lowercased()].compactMap { environment[$0] }
                .map { $0.split(whereSeparator: \.isWhitespace).joined() }.first { !$0.isEmpty }
        }
    }

    /// Lines of `NAME=VALUE`; empty if there is no such file.
    package init(contentsOf file: String) throws(ConfigurationError) {
        let data: Data = FileManager.default.contents(atPath: file) ?? Data()
        let lines: [Substring] = String(decoding: data, as: UTF8.self)
            .splitBytes(separator: "\n", omittingEmptySubsequences: false)
        var found: [String: String] = [:]
        for (index, line) in lines.enumerated() {
            let text: String = line.trimmingCharacters(in: .whitespacesAndNewlines)
            guard !text.isEmpty, !text.hasBytePrefix("#") else { continue }
            let name: String = String(text.prefix(beforeByte: "="))
            guard Self.names.contains(name.uppercased()) else {
                throw ConfigurationError(
                    file: file, line: index + 1, column: nil,
                    message: "expected HTTP_PROXY=, HTTPS_PROXY= or NO_PROXY=")
            }
            found[name.uppercased()] = text.dropFirstBytes(name.utf8.count + 1)
                .trimmingCharacters(in: CharacterSet(charactersIn: "\"'"))
        }
        self.init(found)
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

    /// Gives this process those of the file, or else completes its own. A mistake is only reported.
    package static func apply(for node: MachineConfiguration) {
        var chosen: ProxyEnvironment = ProxyEnvironment()
        do {
            if case let stored = try ProxyEnvironment(contentsOf: path), stored.hasProxy {
                chosen = stored
            }
        } catch {
            try? FileHandle.standardError.write(contentsOf: Data("\(error); ignoring it\n".utf8))
        }
        for (name, value) in chosen.variables(for: node) { setenv(name, value, 1) }
    }
}
