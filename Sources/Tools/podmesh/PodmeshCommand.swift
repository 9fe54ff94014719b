import ArgumentParser
import Foundation
import HostSystem
import NodeConfiguration
import NodeSetup
import Objects
import PKI

@main
struct PodmeshCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "podmesh",
        abstract: "Runs Pods on a cluster of equal nodes and serves the Kubernetes API.",
        discussion: """
            The first node:   podmesh up
            Every other node: podmesh up --join TOKEN

            The package has the manual, docs/, in /usr/share/doc/podmesh, and the tarball in \
            /usr/local/share/doc/podmesh.
            """,
        version: Version.text,
        subcommands: [
            UpCommand.self, DoctorCommand.self, ResetCommand.self, ContainerdCommand.self,
            InitCommand.self, JoinCommand.self, RunCommand.self, ForgetCommand.self,
            RecoverCommand.self, DashboardCommand.self, FailoverCommand.self, StorageCommand.self,
            BackupCommand.self, ImagesCommand.self, LogsCommand.self, WhyCommand.self,
            NotifyCommand.self, UpgradeCommand.self, RebootCommand.self, TakeOverCommand.self,
            MembersCommand.self, StatusCommand.self, KeyringCommand.self, SnapshotCommand.self,
            TokenCommand.self, KubeconfigCommand.self, SimulateCommand.self, BenchCommand.self,
            ValidateCommand.self, CompletionCommand.self, VersionCommand.self, GuardCommand.self,
            HoldDNSCommand.self, PrepareVolumeCommand.self, SuperviseUpgradeCommand.self,
        ])
}

/// The option that every command about a machine has.
struct ConfigurationOption: ParsableArguments {
    @Option(
        name: [.customLong("config"), .customShort("c")],
        help: "The node's configuration file.", completion: .file(extensions: ["yaml"]))
    var path = "/etc/podmesh/config.yaml"

    /// The checked configuration; a mistake in it ends the command with the place of the mistake.
    func read() throws -> MachineConfiguration {
        guard path != NodeUp.configurationPath || access(path, F_OK) == 0 || errno != ENOENT else {
            throw CleanExit.failure(
                "\(path) does not exist, so this machine is no node; run the command on a node, "
                    + "or name a configuration with --config")
        }
        do throws(ConfigurationError) {
            return try MachineConfiguration(contentsOf: path)
        } catch {
            throw CleanExit.failure(error.description)
        }
    }
}

extension MachineConfiguration {
    /// For a command that would go on with this node's files where a worker's daemon rejects it.
    func ofServer() throws -> MachineConfiguration {
        guard IdentityDirectory(dataDirectory: dataDirectory).isWorker else { return self }
        throw CleanExit.failure(StatusError.needsServer.message)
    }
}

extension CleanExit {
    /// Ends the command with a message on standard error and exit code 1.
    static func failure(_ message: String) -> any Error { CommandFailure(message: message) }
}

/// An error whose text is all the user needs; the parser prints it behind `Error:`.
struct CommandFailure: Error, CustomStringConvertible {
    let message: String
    var description: String { message }
}

/// Tells a person what is no part of the command's output.
func remark(_ text: String) { FileHandle.standardError.write(Data(text.utf8)) }

/// Prints the command for further nodes, among which may be workers.
func printRejoin(_ command: String) {
    FileHandle.standardOutput.write(Data("    \(command)\n".utf8))
    remark("\nThat makes a server. For a worker, use \"podmesh token create --worker\".\n")
}
