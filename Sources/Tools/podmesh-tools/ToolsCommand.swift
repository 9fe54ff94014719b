import ArgumentParser

/// The commands that `podmesh` hands over, so that the daemon's binary does not contain them.
@main
struct ToolsCommand: AsyncParsableCommand {
    static let configuration: CommandConfiguration = CommandConfiguration(
        commandName: "podmesh", abstract: "The simulator and the benchmarks of podmesh.",
        subcommands: [SimulateCommand.self, BenchCommand.self])
}

/// The parser prints it behind `Error:`, and exits with 1.
struct CommandFailure: Error, CustomStringConvertible {
    let description: String
}
