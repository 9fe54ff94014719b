import ContainerRuntime
import Foundation
import HostSystem
package import NodeConfiguration

/// Runs the distribution's containerd binary with a configuration, socket and data of podmesh's
/// own. So it does not matter how the system's instance is configured, or whether Docker uses it.
package enum OwnContainerd {
    /// Writes the configuration and replaces this process with containerd.
    package static func run(for node: MachineConfiguration) throws -> Never {
        // Before containerd would create it with a wider mode.
        try Folder.make(node.dataDirectory)
        let files: [String: String] = try files(for: node)
        try ProxyEnvironment(lastValidOf: node).apply(for: node)
        try FileTree.remove("\(ContainerdConfiguration.directory)/certs.d")
        for (name, text) in files {
            try writePrivately(text, to: "\(ContainerdConfiguration.directory)/\(name)")
        }
        try SystemCommand.replaceProcess(
            with: ["containerd", "--config", ContainerdConfiguration.path])
    }

    /// Contents by their paths below ``ContainerdConfiguration/directory``.
    static func files(for node: MachineConfiguration) throws -> [String: String] {
        let valid: LastValidFiles = LastValidFiles(dataDirectory: node.dataDirectory)
        var files: [String: String] = ContainerdConfiguration(
            node: node,
            registries: try valid.read(Registries.path, with: Registries.init(contentsOf:)),
            pluginDirectory: RuntimeSettings.installedPluginDirectory ?? "/usr/lib/cni",
            runtimes: DrainingRuntimes.wrapping(
                runtimes + nvidiaRuntimes, dataDirectory: node.dataDirectory
            ) { try? FileHandle.standardError.write(contentsOf: Data("\($0)\n".utf8)) },
            hasBundledSandbox: access(SandboxImage.bundledArchive, F_OK) == 0
        ).files
        let overrides: ContainerdOverrides = try valid.read(
            ContainerdOverrides.path, with: ContainerdOverrides.init)
        files["config.toml"] = try files["config.toml"].map(overrides.applied)
        return files
    }

    /// From NVIDIA's packages or its GPU Operator, with the handlers that k3s gives them.
    static var nvidiaRuntimes: [(handler: String, program: String)] {
        [("nvidia", ""), ("nvidia-cdi", ".cdi")].compactMap { handler, suffix in
            let name: String = "nvidia-container-runtime\(suffix)"
            let ofOperator: String = "/usr/local/nvidia/toolkit/\(name)"
            let program: String? =
                access(ofOperator, X_OK) == 0 ? ofOperator : Programs.path(of: name)
            return program.map { (handler, $0) }
        }
    }

    /// crun comes first, because it starts a Pod with less CPU.
    static var runtimes: [(handler: String, program: String)] {
        // crun rejects a hybrid cgroup layout that has controllers in version 2.
        let hybrid: String? = try? SystemFile.text(of: "/sys/fs/cgroup/unified/cgroup.controllers")
        let isHybrid: Bool = hybrid?.contains(where: \.isLetter) ?? false
        return (isHybrid ? ["runc"] : ["crun", "runc"]).compactMap { name in
            guard let program = Programs.path(of: name) else { return nil }
            let isSupported: Bool =
                name == "runc"
                || RuntimeSettings.isSupported(
                    crun: Programs.version(of: name),
                    byContainerd: Programs.version(of: "containerd"))
            return isSupported ? (name, program) : nil
        }
    }
}

/// Writes a file that only its owner can read, and creates the directories above it.
func writePrivately(_ text: String, to path: String) throws {
    try FileManager.default.createDirectory(
        at: URL(filePath: path).deletingLastPathComponent(), withIntermediateDirectories: true)
    try File(opening: path, O_WRONLY | O_CREAT | O_TRUNC).write(Array(text.utf8))
}
