import ArgumentParser
import ClusterAdmin
import Objects

struct FailoverCommand: AsyncParsableCommand {
    static let configuration: CommandConfiguration = CommandConfiguration(
        commandName: "failover",
        abstract: "Show what the loss of a node would do to each workload. Changes nothing.")

    @OptionGroup var machine: ConfigurationOption

    @Argument(help: "The node to lose. By default, each in turn.", transform: PrintedName.node)
    var node: String?

    @Option(name: [.short, .long], help: "table, wide or json.")
    var output: OutputForm = .table

    func run() async throws {
        print(
            try await ClusterAdministration(configuration: machine.read())
                .failover(of: node, as: output))
    }
}
