import ArgumentParser
import BackupPlan
import Backups
import Base
import ClusterAdmin
import NodeConfiguration
import NodeSetup
import Objects

struct BackupCommand: AsyncParsableCommand {
    static let configuration: CommandConfiguration = CommandConfiguration(
        commandName: "backup",
        abstract: "Back up the cluster and its PVCs to a restic repository, and restore them.",
        discussion: "Set restic.repository to turn backups on; see docs/guides/backup.md.",
        subcommands: [
            Now.self, List.self, Check.self, Repair.self, Restore.self, Accept.self, Allow.self,
            Forget.self,
        ])

    /// The node whose daemon is asked.
    struct Machine: ParsableArguments {
        @OptionGroup var machine: ConfigurationOption

        func administration() throws -> BackupAdministration {
            try requireRoot()
            return BackupAdministration(try machine.read().ofServer()) { remark("\($0)\n") }
        }
    }

    struct Claim: ParsableArguments {
        @Option(help: "A PVC, as NAME or NAMESPACE/NAME.")
        var pvc: String?

        @Option(
            name: [.customShort("n"), .customLong("namespace")],
            help: ArgumentHelp(
                "The namespace of the PVC. (default: default)", valueName: "namespace"))
        var givenNamespace: String?

        var namespace: String { givenNamespace ?? "default" }

        var key: ObjectKey? { pvc.flatMap { PrintedName.claim($0, in: givenNamespace) } }

        func validate() throws { _ = try ObjectKey.claim(pvc ?? "a", in: givenNamespace) }
    }

    /// For a machine without a cluster.
    struct Repository: ParsableArguments {
        @Option(help: "The repository, as in restic.repository, on a machine without a cluster.")
        var repository: String?

        @Option(
            help: "With --repository: the directory of files that its Secret was made from.",
            completion: .directory)
        var credentials: String?

        func validate() throws {
            guard (repository == nil) == (credentials == nil) else {
                throw ValidationError("give both --repository and --credentials")
            }
        }

        func restic() throws -> ResticProcess? {
            guard let repository, let credentials else { return nil }
            return try ResticProcess(repository, credentialsIn: credentials)
        }
    }

    struct Now: AsyncParsableCommand {
        static let configuration: CommandConfiguration = CommandConfiguration(
            abstract: "Back up the cluster and all PVCs, or one PVC, and wait for the result.")

        @OptionGroup var machine: Machine
        @OptionGroup var claim: Claim

        func run() async throws {
            try await machine.administration().backUp(claim.key)
            guard claim.key == nil else { return }
            for image in try await PushedImages(machine.machine.read()).lost() {
                remark(
                    "warning: the backup lacks the pushed image \(image); see \"podmesh doctor\"\n")
            }
        }
    }

    struct List: AsyncParsableCommand {
        static let configuration: CommandConfiguration = CommandConfiguration(
            abstract: "List the backups in the repository, and the state of each PVC.")

        @OptionGroup var machine: Machine
        @OptionGroup var claim: Claim
        @OptionGroup var source: Repository

        @Option(name: .shortAndLong, help: "The output format.")
        var output: OutputForm = .table

        func run() async throws {
            let title: String? = claim.key.map { "\($0.namespace)/\($0.name)" }
            if let restic = try source.restic() {
                let backups: [StoredBackup] = try await restic.listPatiently { remark("\($0)\n") }
                return print(BackupTable.text(backups, nil, of: title, as: output))
            }
            let administration: BackupAdministration = try machine.administration()
            let objects: BackupObjects = try await administration.objects()
            let backups: [StoredBackup] = try await administration.allBackups(objects)
            print(BackupTable.text(backups, objects, of: title, as: output))
        }
    }

    struct Check: AsyncParsableCommand {
        static let configuration: CommandConfiguration = CommandConfiguration(
            abstract: "Check the repository for damage. Backups wait meanwhile.")

        @OptionGroup var machine: Machine

        @Flag(help: "Also download and verify all data.")
        var readData: Bool = false

        func run() async throws { try await machine.administration().check(readsData: readData) }
    }

    struct Repair: AsyncParsableCommand {
        static let configuration: CommandConfiguration = CommandConfiguration(
            abstract: "Take damaged data out of the repository, and back it up again.",
            discussion: "It reads all data twice, and asks before it gives anything up.")

        @OptionGroup var machine: Machine

        @Flag(help: "Do not ask for confirmation.")
        var yes: Bool = false

        func run() async throws {
            try await machine.administration().repair { if !yes { try confirm() } }
        }
    }

    struct Accept: AsyncParsableCommand {
        static let configuration: CommandConfiguration = CommandConfiguration(
            abstract: "Accept restored data that may be inconsistent, a backup that has shrunk, or "
                + "the loss of a hostPath's data.")

        @OptionGroup var machine: Machine
        @OptionGroup var claim: Claim

        @Option(
            parsing: .upToNextOption,
            help: ArgumentHelp(
                "Let the Pods of a restored cluster start on these paths, also if they are empty.",
                valueName: "path"))
        var hostPath: [String] = []

        func validate() throws {
            guard (claim.pvc == nil) != hostPath.isEmpty else {
                throw ValidationError("give either --pvc or --host-path")
            }
        }

        func run() async throws {
            let administration: BackupAdministration = try machine.administration()
            guard let key = claim.key else {
                return try await administration.accept(hostPaths: hostPath)
            }
            try await administration.accept(key)
        }
    }

    struct Allow: AsyncParsableCommand {
        static let configuration: CommandConfiguration = CommandConfiguration(
            abstract: "Let a rehearsal use something outside of it.",
            discussion: "It then acts there as production does, with production's credentials.")

        @OptionGroup var machine: Machine

        @Argument(
            help: "Each is \(Rehearsal.Allowance.forms).", transform: Rehearsal.Allowance.parse)
        var what: [Rehearsal.Allowance]

        func run() async throws { try await machine.administration().allow(what) }
    }

    struct Forget: AsyncParsableCommand {
        static let configuration: CommandConfiguration = CommandConfiguration(
            abstract: "Delete the backups of a deleted PVC, or those of an earlier cluster.")

        @OptionGroup var machine: Machine
        @OptionGroup var claim: Claim

        @Option(help: "The series of the other cluster, as \"podmesh backup list\" shows it.")
        var series: String?

        @Flag(help: "Do not ask for confirmation.")
        var yes: Bool = false

        func validate() throws {
            guard claim.pvc != nil || series != nil else {
                throw ValidationError("give --pvc, --series or both")
            }
        }

        func run() async throws {
            try await machine.administration().forget(claim.key, series: series) {
                if !yes { try confirm() }
            }
        }
    }
}

extension Rehearsal.Allowance {
    static func parse(_ text: String) throws -> Self {
        guard let allowance = Self(text) else { throw ValidationError("give \(forms)") }
        return allowance
    }
}
