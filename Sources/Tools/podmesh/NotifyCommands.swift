import Alerts
import ArgumentParser
import ClusterAdmin

extension Receiver.Format: ExpressibleByArgument {}

struct NotifyCommand: AsyncParsableCommand {
    static let configuration: CommandConfiguration = CommandConfiguration(
        commandName: "notify", abstract: "Be told when something is wrong, and when it is over.",
        subcommands: [Add.self, List.self, Test.self, Remove.self])

    struct Add: AsyncParsableCommand {
        static let configuration: CommandConfiguration = CommandConfiguration(
            abstract: "Add a receiver, or replace the one of that name.",
            discussion: """
                It hears of nodes that are down, crash loops, failed backups, degraded storage, \
                filling disks and a lost quorum. A heartbeat URL is instead requested regularly, \
                so that its service notices when the whole cluster is gone.
                """)

        @OptionGroup var machine: ConfigurationOption

        @Argument(help: "A name for the receiver.")
        var name: String

        @Argument(help: "The URL of the ntfy topic, the webhook or the heartbeat.")
        var url: String

        @Option(help: "What the receiver expects.")
        var format: Receiver.Format

        @Option(help: "How many seconds a state must last to fire or to resolve. (default: 60)")
        var delay: Int?

        @Option(help: "The seconds between two heartbeats. (default: 60)")
        var interval: Int?

        @Option(help: "A file with a bearer token.", completion: .file())
        var tokenFile: String?

        func run() async throws {
            try requireRoot()
            guard format == .heartbeat ? delay == nil : interval == nil else {
                throw CleanExit.failure(
                    "a heartbeat takes --interval, and the other formats --delay")
            }
            guard (0...86_400).contains(delay ?? 0), (1...86_400).contains(interval ?? 1) else {
                throw CleanExit.failure(
                    "--delay takes 0 to 86400 seconds, and --interval 1 to 86400")
            }
            print(
                try await Receivers(machine.read().ofServer()).add(
                    name, url: url, format: format, seconds: delay ?? interval ?? 60,
                    tokenFile: tokenFile))
        }
    }

    struct List: AsyncParsableCommand {
        static let configuration: CommandConfiguration = CommandConfiguration(
            abstract: "List the receivers, and whether deliveries to them fail.")

        @OptionGroup var machine: ConfigurationOption

        @Option(name: .shortAndLong, help: "The output format.")
        var output: OutputForm = .table

        func run() async throws {
            print(try await Receivers(machine.read().ofServer()).list(as: output))
        }
    }

    struct Test: AsyncParsableCommand {
        static let configuration: CommandConfiguration = CommandConfiguration(
            abstract: "Send a test message from this server.")

        @OptionGroup var machine: ConfigurationOption

        @Argument(help: "The receiver.")
        var name: String

        func run() async throws { print(try await Receivers(machine.read().ofServer()).test(name)) }
    }

    struct Remove: AsyncParsableCommand {
        static let configuration: CommandConfiguration = CommandConfiguration(
            abstract: "Remove a receiver.")

        @OptionGroup var machine: ConfigurationOption

        @Argument(help: "The receiver.")
        var name: String

        func run() async throws {
            print(try await Receivers(machine.read().ofServer()).remove(name))
        }
    }
}
