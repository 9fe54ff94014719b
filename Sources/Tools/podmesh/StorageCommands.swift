import ArgumentParser
import Backups
import Base
import Ceph
import ClusterAdmin
import HostSystem
import NodeConfiguration
import NodeSetup
import Objects
import ReplicatedStorage

extension ConfigurationOption {
    func storage() throws -> StorageAdministration {
        StorageAdministration(try read().ofServer()) { remark("\($0)\n") }
    }
}

extension ObjectKey {
    static func claim(_ text: String, in namespace: String?) throws -> ObjectKey {
        guard let key = PrintedName.claim(text, in: namespace) else {
            throw ValidationError(
                "invalid PVC name or namespace; give NAME with --namespace, or NAMESPACE/NAME "
                    + "alone, and see \"kubectl get pvc -A\"")
        }
        return key
    }
}

struct StorageCommand: AsyncParsableCommand {
    static let configuration: CommandConfiguration = CommandConfiguration(
        commandName: "storage",
        abstract: "Run the StorageClass \"replicated\" on Ceph, and copy PVCs.",
        subcommands: [
            Enable.self, Status.self, Disable.self, Recover.self, Export.self, Import.self,
        ])

    struct Enable: AsyncParsableCommand {
        static let configuration: CommandConfiguration = CommandConfiguration(
            abstract: "Make this node a storage node, or grow its storage.",
            discussion: "Run it on three nodes. It is safe to repeat, and goes on if interrupted.")

        @OptionGroup var machine: ConfigurationOption

        @Option(help: "Use a file of this size in the data directory, such as 50Gi.")
        var size: String?

        @Option(help: "Use this empty disk or partition.")
        var device: String?

        @Flag(name: .customLong("default"), help: "Make \"replicated\" the default StorageClass.")
        var asDefault: Bool = false

        @Option(
            name: .customLong("class"),
            help: "Also serve this StorageClass, such as longhorn. Works alone once storage is on.")
        var classes: [String] = []

        func run() async throws {
            if size == nil, device == nil, !asDefault, !classes.isEmpty {
                try requireRoot()
                return try await machine.storage().serve(classes: classes)
            }
            guard size == nil || device == nil,
                let disk = size.flatMap({ OSDDisk(size: $0) })
                    ?? device.map({ OSDDisk(device: $0) }),
                device != ""
            else { throw ValidationError("give either --size, such as 50Gi, or --device") }
            try requireRoot()
            let configuration: MachineConfiguration = try machine.read().ofServer()
            if let skew = try await Doctor(configuration).clockSkew().first {
                throw CleanExit.failure("Ceph needs synchronized clocks: \(skew)")
            }
            try await machine.storage().enable(on: disk, asDefault: asDefault, classes: classes)
        }
    }

    struct Status: AsyncParsableCommand {
        static let configuration: CommandConfiguration = CommandConfiguration(
            abstract: "Show the health, free space, nodes and volumes of replicated storage.")

        @OptionGroup var machine: ConfigurationOption

        @Option(name: .shortAndLong, help: "The output format.")
        var output: OutputForm = .table

        func run() async throws {
            try requireRoot()
            print(StorageTable.text(try await machine.storage().status(), as: output))
        }
    }

    struct Disable: AsyncParsableCommand {
        static let configuration: CommandConfiguration = CommandConfiguration(
            abstract: "Take a node out of replicated storage, unless its copies are needed.")

        @OptionGroup var machine: ConfigurationOption

        @Argument(help: "The node. (default: this one)", transform: PrintedName.node)
        var node: String?

        @Flag(help: "Accept fewer than three copies. The last one is never dropped.")
        var force: Bool = false

        func run() async throws {
            try requireRoot()
            try await machine.storage().disable(node ?? machine.read().name.text, isForced: force)
        }
    }

    struct Recover: AsyncParsableCommand {
        static let configuration: CommandConfiguration = CommandConfiguration(
            abstract: "Continue with the storage nodes that are left when the others are lost.")

        @OptionGroup var machine: ConfigurationOption

        @Flag(help: "Give up all replicated data, because every storage node's disk is lost.")
        var startOver: Bool = false

        @Flag(help: "Do not ask for confirmation.")
        var yes: Bool = false

        func run() async throws {
            try requireRoot()
            func ask() throws { if !yes { try confirm() } }
            guard startOver else { return try await machine.storage().recover(confirm: ask) }
            try await machine.storage().startOver(confirm: ask)
        }
    }

    struct Copy: ParsableArguments {
        @OptionGroup var machine: ConfigurationOption

        @Option(name: .shortAndLong, help: "The namespace of the PVC. (default: default)")
        var namespace: String?

        @Argument(help: "The PVC, as NAME or NAMESPACE/NAME.")
        var pvc: String

        @Argument(help: "A tar archive, or the raw image of a block volume.", completion: .file())
        var file: String

        func archive() throws -> VolumeArchive {
            let key: ObjectKey = try .claim(pvc, in: namespace)
            try requireRoot()
            return try VolumeArchive(
                machine.read().ofServer(), claim: key.name, namespace: key.namespace, file: file)
        }
    }

    struct Export: AsyncParsableCommand {
        static let configuration: CommandConfiguration = CommandConfiguration(
            abstract: "Copy a PVC's contents to a file.",
            discussion:
                "A replicated PVC may be in use. For a local one, run this on its server, or on "
                + "any server if it is on a worker.")

        @OptionGroup var copy: Copy

        func run() async throws { try await copy.archive().export { remark("\($0)\n") } }
    }

    struct Import: AsyncParsableCommand {
        static let configuration: CommandConfiguration = CommandConfiguration(
            abstract: "Fill a new PVC from a file.")

        @OptionGroup var copy: Copy

        func run() async throws { try await copy.archive().import() }
    }
}
