import Base
import Foundation
package import HostSystem
import TOMLKit

/// A user's settings for the node's own containerd. podmesh merges them itself, because before
/// version 2 containerd's `imports` replace a plugin's whole section.
package struct ContainerdOverrides {
    package static let path: String = "/etc/podmesh/containerd.toml"

    private var table: TOMLTable = TOMLTable()

    /// A missing file has no settings.
    package init(contentsOf path: String) throws(ShellError) {
        guard access(path, F_OK) == 0 else { return }
        func fault(_ text: String) -> ShellError {
            ShellError(.badRequest, "use \(path)", underlying: text)
        }
        do {
            table = try TOMLTable(string: SystemFile.text(of: path))
        } catch let error as TOMLParseError {
            // The parser's own message may quote a password.
            throw fault("invalid TOML at \(error.source.begin)")
        } catch {
            throw fault("\(error)")
        }
        if let mistake { throw fault(mistake) }
        let check: [String] = ["--config", path, "config", "dump"]
        guard (try? SystemCommand.run("containerd", check)) != nil else {
            throw fault("it is invalid; \"containerd \(check.joined(separator: " "))\" says why")
        }
    }

    /// What containerd would ignore, or notice only when its CRI plugin fails to load.
    private var mistake: String? {
        let plugins: TOMLTable = table["plugins"]?.table ?? TOMLTable()
        let name: String = "io.containerd.grpc.v1.cri"
        guard table["version"]?.int == 2,
            !plugins.keys.contains(where: { $0.hasBytePrefix("io.containerd.cri.") })
        else { return "begin with version = 2, and use [plugins.\"\(name)\"]" }
        if let key = ["root", "state", "grpc", "imports"].first(where: table.keys.contains) {
            return "\(key) cannot be changed; remove it"
        }
        let cri: TOMLTable? = plugins[name]?.table
        if cri?["registry"] != nil { return "move the registry settings to registries.yaml" }
        let settings: TOMLTable? = cri?["containerd"]?.table
        let handlers: [String] =
            (OwnContainerd.runtimes + OwnContainerd.nvidiaRuntimes).map(\.handler)
            + (settings?["runtimes"]?.table?.keys ?? [])
        guard let handler = settings?["default_runtime_name"]?.string, !handlers.contains(handler)
        else { return nil }
        return "default_runtime_name must be one of \(handlers); install the runtime first"
    }

    package func applied(to configuration: String) throws -> String {
        guard !table.isEmpty else { return configuration }
        let merged: TOMLTable = try TOMLTable(string: configuration)
        Self.merge(table, into: merged)
        return merged.convert(to: .toml, options: []) + "\n"
    }

    private static func merge(_ overrides: TOMLTable, into base: TOMLTable) {
        for key in overrides.keys {
            if let inner = overrides[key]?.table, let target = base[key]?.table {
                merge(inner, into: target)
            } else {
                base[key] = overrides[key]
            }
        }
    }
}
