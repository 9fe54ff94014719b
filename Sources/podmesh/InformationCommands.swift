import ArgumentParser
import ClusterAdmin
import DaemonProcess
import HostSystem
import NodeConfiguration

struct StatusCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "status", abstract: "Show this machine's part in the cluster, as JSON.")

    @OptionGroup var machine: ConfigurationOption

    func run() async throws {
        print(try await ClusterAdministration(configuration: machine.read()).status())
    }
}

struct ValidateCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "validate",
        abstract: "Check this machine's configuration without starting anything.",
        discussion: "Reads the audit policy that it names, too. Exits with 1 at a mistake.")

    @OptionGroup var machine: ConfigurationOption

    func run() throws {
        try Auditor.check(machine.read().audit)
        print("\(machine.path) is valid")
    }
}

struct CompletionCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "completion",
        abstract: "Print the script by which a shell completes commands.",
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
        commandName: "version", abstract: "Print the version of podmesh and of the API it speaks.")

    func run() {
        print("podmesh \(Version.text)")
        print("Kubernetes API \(Version.kubernetes)")
    }
}
