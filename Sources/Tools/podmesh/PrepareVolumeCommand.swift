import ArgumentParser
import ContainerRuntime

/// Started by the daemon, and by nobody else.
struct PrepareVolumeCommand: ParsableCommand {
    static let configuration: CommandConfiguration = CommandConfiguration(
        commandName: VolumeHelper.subcommand,
        abstract: "Apply a Pod's fsGroup or subPath to a FUSE volume.", shouldDisplay: false)

    @Argument(help: "The step, the volume's path and the step's values.")
    var arguments: [String]

    func run() throws { try VolumeHelper.run(arguments) }
}
