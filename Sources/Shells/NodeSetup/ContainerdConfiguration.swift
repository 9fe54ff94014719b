import ContainerRuntime
import JSON
package import NodeConfiguration

/// The files of a node's own containerd instance, in the format that versions 1.6 to 2.x all read.
package struct ContainerdConfiguration: Sendable {
    package let node: MachineConfiguration
    package let registries: Registries
    package let pluginDirectory: String
    /// The programs of the OCI runtimes by their handlers; the first is the default.
    package let runtimes: [(handler: String, program: String)]
    /// Without the package's sandbox image, containerd pulls its own.
    package let hasBundledSandbox: Bool

    package static let directory: String = "/run/podmesh/containerd"
    static let path: String = "\(directory)/config.toml"

    package init(
        node: MachineConfiguration, registries: Registries, pluginDirectory: String,
        runtimes: [(handler: String, program: String)], hasBundledSandbox: Bool
    ) {
        self.node = node
        self.registries = registries
        self.pluginDirectory = pluginDirectory
        self.runtimes = runtimes
        self.hasBundledSandbox = hasBundledSandbox
    }

    /// Holds images and container file systems.
    static func root(of node: MachineConfiguration) -> String { "\(node.dataDirectory)/containerd" }

    /// Contents by their paths below ``directory``.
    package var files: [String: String] {
        var files: [String: String] = ["config.toml": main]
        for host in registries.hosts {
            let name: String = host == Registries.wildcard ? "_default" : host
            files["certs.d/\(name)/hosts.toml"] = hosts(of: host)
        }
        return files
    }

    private var main: String {
        let cri: String = #"plugins."io.containerd.grpc.v1.cri""#
        // The NRI socket and the opt directory would be shared with the system's instance. From
        // version 2.1 on, all pulls share three downloads, so a slow one would delay the others.
        var text: String = """
            version = 2
            root = \(quoted(Self.root(of: node)))
            state = "\(Self.directory)/state"
            disabled_plugins = ["io.containerd.nri.v1.nri", "io.containerd.internal.v1.opt"]
            [grpc]
            address = "\(MachineConfiguration.ownContainerdSocket)"
            [plugins."io.containerd.transfer.v1.local"]
            max_concurrent_downloads = 300
            [\(cri)]
            restrict_oom_score_adj = true
            enable_cdi = true
            \(hasBundledSandbox ? "sandbox_image = " + quoted(SandboxImage.bundledName) : "")
            [\(cri).cni]
            bin_dir = \(quoted(pluginDirectory))
            conf_dir = \(quoted(node.network.cniConfigurationDirectory))
            [\(cri).registry]
            config_path = "\(Self.directory)/certs.d"
            [\(cri).containerd]
            default_runtime_name = \(quoted(runtimes.first?.handler ?? "runc"))

            """
        for (handler, program) in runtimes {
            text += """
                [\(cri).containerd.runtimes.\(handler)]
                runtime_type = "io.containerd.runc.v2"
                [\(cri).containerd.runtimes.\(handler).options]
                BinaryName = \(quoted(program))

                """
        }
        for (host, access) in registries.access.sorted(by: { $0.key < $1.key })
        where access.hasCredentials {
            text += """
                [\(cri).registry.configs.\(quoted(host)).auth]
                username = \(quoted(access.username))
                password = \(quoted(access.password))
                identitytoken = \(quoted(access.identityToken))

                """
        }
        return text
    }

    private func hosts(of registry: String) -> String {
        var text: String = tls(of: RegistryEndpoint.server(of: registry))
        if registry != Registries.wildcard {
            text += "server = \(quoted(registries.url(of: registry)))\n"
        }
        for mirror in registries.mirrors[registry] ?? [] {
            text += """
                [host.\(quoted(mirror.url))]
                capabilities = ["pull", "resolve"]
                override_path = true
                \(tls(of: mirror.host))
                """
        }
        // Version 1.6 rejects a file without this table.
        return registries.mirrors[registry]?.isEmpty == false ? text : text + "[host]\n"
    }

    private func tls(of host: String) -> String {
        guard let tls = registries.access[host]?.tls else { return "" }
        let client: String = "[[\(quoted(tls.certificateFile)), \(quoted(tls.keyFile))]]"
        return (tls.caFile.isEmpty ? "" : "ca = \(quoted(tls.caFile))\n")
            + (tls.certificateFile.isEmpty ? "" : "client = \(client)\n")
            + (tls.skipsVerification ? "skip_verify = true\n" : "")
    }

    /// A JSON string is a TOML string.
    private func quoted(_ text: String) -> String { JSON.string(text).text }
}
