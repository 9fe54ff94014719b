import ArgumentParser
import ClusterAdmin
import DaemonProcess
import HostSystem
import NodeConfiguration
import NodeSetup

struct StatusCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "status", abstract: "Print this node's Raft, store and gossip state as JSON.")

    @OptionGroup var machine: ConfigurationOption

    func run() async throws {
        print(try await ClusterAdministration(configuration: machine.read()).status())
    }
}

struct ValidateCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "validate",
        abstract: "Validate this node's configuration without starting anything.",
        discussion: "Also validates the other files in /etc/podmesh. Exits with 1 on error.")

    @OptionGroup var machine: ConfigurationOption

    func run() throws {
        let node: MachineConfiguration = try machine.read()
        try Auditor.check(node.audit)
        _ = try ProxyEnvironment(contentsOf: ProxyEnvironment.path)
        if node.hasOwnContainerd {
            _ = try Registries(contentsOf: Registries.path)
            _ = try ContainerdOverrides(contentsOf: ContainerdOverrides.path)
        }
        for warning in node.retiredWarnings { remark("warning: \(warning)\n") }
        print("\(machine.path) is valid")
    }
}

struct CompletionCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "completion",
        abstract: "Print a shell completion script.",
        discussion: """
              podmesh completion bash >/etc/bash_completion.d/podmesh
              podmesh completion zsh >/usr/local/share/zsh/site-functions/_podmesh
              podmesh completion fish >/etc/fish/completions/podmesh.fish
            """)

    @Argument(help: "bash, zsh or fish.", completion: .list(["bash", "zsh", "fish"]))
    var shell: String

    func validate() throws {
        guard CompletionShell(rawValue: shell) != nil else {
            throw ValidationError("\(shell) is not bash, zsh or fish")
        }
    }

    func run() {
        guard let shell = CompletionShell(rawValue: shell) else { return }
        print(PodmeshCommand.completionScript(for: shell))
    }
}

struct VersionCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "version", abstract: "Print the podmesh and Kubernetes API versions.")

    func run() {
        print("podmesh \(Version.text)")
        print("Kubernetes API \(Version.kubernetes)")
    }
}
