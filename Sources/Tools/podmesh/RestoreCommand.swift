import ArgumentParser
import BackupPlan
import Backups
import Base
import NodeSetup
import Objects

extension BackupCommand {
    struct Restore: AsyncParsableCommand {
        static let configuration: CommandConfiguration = CommandConfiguration(
            abstract: "Restore a PVC, a deleted namespace, or the whole cluster on a new machine.",
            discussion:
                "--namespace without --pvc restores the namespace. The command says what it will "
                + "create or overwrite, and asks. If it is interrupted, repeat it."
        )

        @OptionGroup var machine: Machine
        @OptionGroup var claim: Claim

        @Argument(
            help: ArgumentHelp(
                "A PVC's NAME or a backup's ID, as \"podmesh backup list\" shows them.",
                valueName: "name-or-id"))
        var subject: String?

        @Option(name: .customLong("class"), help: "With --pvc: create the PVC with this class.")
        var className: String?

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

        private var id: String? { [subject, at].compactMap { $0 }.first(where: StoredBackup.isID) }

        /// Whether it is about one PVC, which an ID alone names too.
        private var isOfClaim: Bool {
            claim.pvc != nil || id != nil && claim.givenNamespace == nil && !cluster
        }

        mutating func validate() throws {
            if let subject, !StoredBackup.isID(subject) {
                guard claim.pvc == nil, subject.containsBytes("/") else {
                    throw ValidationError(
                        "give one PVC as NAMESPACE/NAME, or a backup's ID; --namespace and "
                            + "--cluster restore from the backups named \"cluster\"")
                }
                (claim.pvc, self.subject) = (subject, nil)
                try claim.validate()
            }
            guard subject == nil || at == nil else { throw ValidationError("give an ID or --at") }
            let ofCluster: [String?] = [source.repository, name, address]
            guard
                cluster
                    ? claim.pvc == nil && source.repository != nil
                    : (isOfClaim || claim.givenNamespace != nil)
                        && ofCluster.allSatisfy({ $0 == nil })
            else {
                throw ValidationError(
                    "give --pvc, --namespace, or --cluster with --repository and --credentials")
            }
            guard isOfClaim || (copyName ?? className == nil && !partial) else {
                throw ValidationError("--as, --class and --partial need --pvc")
            }
            guard cluster || !rehearse else { throw ValidationError("--rehearse needs --cluster") }
            guard rehearse || allow.isEmpty else {
                throw ValidationError("--allow needs --rehearse")
            }
            guard only.isEmpty || (!isOfClaim && !cluster) else {
                throw ValidationError("--only needs --namespace, without --pvc or --cluster")
            }
            guard only.allSatisfy({ $0.splitBytes(separator: "/").count == 2 }) else {
                throw ValidationError("--only takes objects as KIND/NAME, such as secret/db")
            }
            guard cluster || !acceptNewAddress else {
                throw ValidationError("--accept-new-address needs --cluster")
            }
            guard at == nil || limit != nil || id != nil else {
                throw ValidationError("--at must be like 2026-03-01T12:00:00Z or 2026-03-01")
            }
            guard DNSName.isSubdomain(copyName ?? "a") else {
                throw ValidationError("--as must be a valid name for a PVC")
            }
        }

        private func backups() async throws -> [StoredBackup] {
            if let restic = try source.restic() { return try await restic.listPatiently() }
            let administration: BackupAdministration = try machine.administration()
            return try await administration.allBackups(administration.objects())
        }

        func run() async throws {
            func ask() throws { if !yes { try confirm() } }
            var choice: BackupChoice = BackupChoice(series: series, until: limit)
            var key: ObjectKey? = claim.key
            if let id {
                let backup: StoredBackup = try await backups().identified(by: id)
                choice = BackupChoice(backup)
                key = try backup.claim(expecting: isOfClaim, named: key)
            }
            (choice.acceptsNewAddress, choice.className) = (acceptNewAddress, className)
            if let key {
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
}
