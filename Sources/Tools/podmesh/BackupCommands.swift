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
        @Option(help: "The name of a PVC.")
        var pvc: String?

        @Option(
            name: [.customShort("n"), .customLong("namespace")],
            help: ArgumentHelp(
                "The namespace of the PVC. (default: default)", valueName: "namespace"))
        var givenNamespace: String?

        var namespace: String { givenNamespace ?? "default" }

        var key: ObjectKey? {
            pvc.map { ObjectKey(.persistentVolumeClaims, namespace: namespace, name: $0) }
        }

        func validate() throws {
            guard [pvc ?? "a", namespace].allSatisfy({ DNSName.isSubdomain($0) }) else {
                throw ValidationError("invalid PVC name or namespace; see \"kubectl get pvc -A\"")
            }
        }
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

        func run() async throws { try await machine.administration().backUp(claim.key) }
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
            let title: String? = claim.pvc.map { "\(claim.namespace)/\($0)" }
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

    struct Restore: AsyncParsableCommand {
        static let configuration: CommandConfiguration = CommandConfiguration(
            abstract: "Restore a PVC, a deleted namespace, or the whole cluster on a new machine.",
            discussion:
                "--namespace without --pvc restores the namespace. The command says what it will "
                + "create or overwrite, and asks. If it is interrupted, repeat it."
        )

        @OptionGroup var machine: Machine
        @OptionGroup var claim: Claim

        @Option(name: .customLong("as"), help: "With --pvc: restore into a PVC of this name.")
        var copyName: String?

        @Flag(help: "With --pvc: restore the sound files of a damaged backup, and list the others.")
        var partial: Bool = false

        @Option(
            help: ArgumentHelp(
                "Use the newest backup until this time, such as 2026-03-01T12:00:00Z, or until the "
                    + "end of this day in UTC.", valueName: "time"))
        var at: String?

        @Flag(help: "Make this machine the first node of the cluster in --repository.")
        var cluster: Bool = false

        @Option(
            parsing: .upToNextOption,
            help: ArgumentHelp(
                "With --namespace: restore only these objects, separated by spaces. Grants, such "
                    + "as RoleBindings, return to a namespace that exists only if they are named.",
                valueName: "kind/name"))
        var only: [String] = []

        @Flag(help: "With --cluster: never write to the repository, and reach nothing outside.")
        var rehearse: Bool = false

        @Option(
            parsing: .upToNextOption,
            help: ArgumentHelp(
                "With --rehearse: let it use \(Rehearsal.Allowance.forms).", valueName: "what"),
            transform: Rehearsal.Allowance.parse)
        var allow: [Rehearsal.Allowance] = []

        @Flag(help: "With --cluster: a node that has written backups from two addresses has moved.")
        var acceptNewAddress: Bool = false

        @OptionGroup var source: Repository

        @Option(help: "Whose backups to use, if \"podmesh backup list\" shows several series.")
        var series: String?

        @Option(help: "With --cluster: the node's name. (default: the host name)")
        var name: String?

        @Option(
            help: "With --cluster: the node's IPv4 address. (default: that of the default route)")
        var address: String?

        @Flag(help: "Do not ask for confirmation.")
        var yes: Bool = false

        private var limit: WallTime? {
            at.flatMap { WallTime(rfc3339: $0) ?? WallTime(rfc3339: "\($0)T23:59:59Z") }
        }

        func validate() throws {
            let ofCluster: [String?] = [source.repository, name, address]
            guard
                cluster
                    ? claim.pvc == nil && source.repository != nil
                    : claim.pvc ?? claim.givenNamespace != nil
                        && ofCluster.allSatisfy({ $0 == nil })
            else {
                throw ValidationError(
                    "give --pvc, --namespace, or --cluster with --repository and --credentials")
            }
            guard claim.pvc != nil || (copyName == nil && !partial) else {
                throw ValidationError("--as and --partial need --pvc")
            }
            guard cluster || !rehearse else { throw ValidationError("--rehearse needs --cluster") }
            guard rehearse || allow.isEmpty else {
                throw ValidationError("--allow needs --rehearse")
            }
            guard only.isEmpty || (claim.pvc == nil && !cluster) else {
                throw ValidationError("--only needs --namespace, without --pvc or --cluster")
            }
            guard only.allSatisfy({ $0.splitBytes(separator: "/").count == 2 }) else {
                throw ValidationError("--only takes objects as KIND/NAME, such as secret/db")
            }
            guard cluster || !acceptNewAddress else {
                throw ValidationError("--accept-new-address needs --cluster")
            }
            guard at == nil || limit != nil else {
                throw ValidationError("--at must be like 2026-03-01T12:00:00Z or 2026-03-01")
            }
            guard DNSName.isSubdomain(copyName ?? "a") else {
                throw ValidationError("--as must be a valid name for a PVC")
            }
        }

        func run() async throws {
            func ask() throws { if !yes { try confirm() } }
            var choice: BackupChoice = BackupChoice(series: series, until: limit)
            choice.acceptsNewAddress = acceptNewAddress
            if let key = claim.key {
                return try await machine.administration()
                    .restore(key, as: copyName, choice, isPartial: partial, confirm: ask)
            }
            guard cluster else {
                var restore: NamespaceRestore = NamespaceRestore(
                    claim.namespace, only: only, try machine.administration())
                return try await restore.run(choice, confirm: ask)
            }
            try requireRoot()
            guard let restic = try source.restic() else { return }
            let say: @Sendable (String) -> Void = { remark("\($0)\n") }
            let rehearsal: Rehearsal? = rehearse ? Rehearsal(allowing: allow) : nil
            let join: String = try await NodeUp(
                defaults: NodeDefaults(name: name, address: address), token: nil, say: say
            )
            .restore(
                ClusterRestore(from: restic, choice, rehearsal: rehearsal, say: say), confirm: ask)
            remark(
                "Pods wait until their PVCs are restored; \"podmesh doctor\" says what each needs. "
                    + "To add other servers, run this on them:\n\n")
            printRejoin(join)
        }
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
    fileprivate static func parse(_ text: String) throws -> Self {
        guard let allowance = Self(text) else { throw ValidationError("give \(forms)") }
        return allowance
    }
}
