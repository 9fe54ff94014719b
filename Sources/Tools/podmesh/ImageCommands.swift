import ArgumentParser
import ContainerRuntime
import NodeConfiguration
import NodeSetup

struct ImagesCommand: AsyncParsableCommand {
    static let configuration: CommandConfiguration = CommandConfiguration(
        commandName: "images", abstract: "Maintain this node's container images.",
        subcommands: [Repair.self])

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
