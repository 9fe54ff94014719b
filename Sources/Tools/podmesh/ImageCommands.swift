import ArgumentParser
import ClusterAdmin
import ContainerRuntime
import Images
import NodeConfiguration
import NodeSetup

struct ImagesCommand: AsyncParsableCommand {
    static let configuration: CommandConfiguration = CommandConfiguration(
        commandName: "images", abstract: "Push images into the cluster, or repair this node's.",
        subcommands: [Push.self, List.self, Remove.self, Repair.self])

    struct Push: AsyncParsableCommand {
        static let configuration: CommandConfiguration = CommandConfiguration(
            abstract: "Give the cluster an image that no registry has.",
            discussion: """
                Takes the image from Docker or Podman on this server, or from an archive. New Pods \
                of the namespace that name it then run it on any node, whatever their pull policy.
                """)

        @OptionGroup var machine: ConfigurationOption

        @Argument(help: ArgumentHelp("The name by which Pods ask for it.", valueName: "name:tag"))
        var name: String

        @Option(
            name: .shortAndLong, help: "A Docker or OCI archive; - for standard input.",
            completion: .file())
        var file: String?

        @Option(name: .shortAndLong, help: "A namespace whose Pods may run it; can be repeated.")
        var namespace: [String] = ["default"]

        func run() async throws {
            try requireRoot()
            let line: ProgressLine = ProgressLine()
            defer { line.end() }
            let (summary, warnings): (String, [String]) =
                try await ImagePush(name, machine.read().ofServer(), progress: line.show)
                .run(from: file, to: namespace)
            line.end()
            print(summary)
            for warning in warnings { remark("warning: \(warning)\n") }
        }
    }

    struct List: AsyncParsableCommand {
        static let configuration: CommandConfiguration = CommandConfiguration(
            abstract: "List the pushed images, and the servers that have them.")

        @OptionGroup var machine: ConfigurationOption

        @Option(name: .shortAndLong, help: "table, wide or json.")
        var output: OutputForm = .table

        func run() async throws {
            print(try await PushedImages(machine.read().ofServer()).list(as: output))
        }
    }

    struct Remove: AsyncParsableCommand {
        static let configuration: CommandConfiguration = CommandConfiguration(
            abstract: "Remove a pushed image from a namespace.")

        @OptionGroup var machine: ConfigurationOption

        @Argument(help: ArgumentHelp("The name that it was pushed under.", valueName: "name:tag"))
        var name: String

        @Option(name: .shortAndLong, help: "A namespace to remove it from; can be repeated.")
        var namespace: [String] = ["default"]

        @Flag(help: "Remove it although workloads use it.")
        var force: Bool = false

        func run() async throws {
            let images: PushedImages = PushedImages(try machine.read().ofServer())
            print(try await images.remove(name, from: namespace, force: force))
        }
    }

    struct Repair: AsyncParsableCommand {
        static let configuration: CommandConfiguration = CommandConfiguration(
            abstract: "Find and repair images with damaged files.",
            discussion: """
                Unpacks each layer again from the node's own copy of the download, and replaces \
                the layers that differ. Containers keep running, and get the repaired files when \
                they restart. An image whose download is damaged too is removed.
                """)

        @OptionGroup var machine: ConfigurationOption

        @Argument(help: "The images, as Pods name them. (default: all)")
        var images: [String] = []

        func run() async throws {
            try requireRoot()
            let results: [(image: String, outcome: ImageRepair.Outcome)] =
                try await ImageRepair.run(
                    images.isEmpty ? .all : .images(images), onNode: machine.read())
            for (image, outcome) in results { print("\(image): \(Self.text(of: outcome))") }
            if case .inUse = results.map(\.outcome).max() { throw ExitCode.failure }
        }

        private static func text(of outcome: ImageRepair.Outcome) -> String {
            switch outcome {
            case .sound: "ok"
            case .repaired: "repaired"
            case .unchecked:
                "not checked, because it cannot be unpacked again; name it to have it removed"
            case .removed(let cause): "removed, and must be pulled or imported again (\(cause))"
            case .inUse(let cause):
                "not repaired (\(cause)); drain this node, and run this command again to remove it"
            }
        }
    }
}
