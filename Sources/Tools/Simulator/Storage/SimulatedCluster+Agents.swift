import BackupPlan
import Base
import Daemon
import JSON
import Objects
import ReplicatedStorage
import Store
import StoreViews

extension SimulatedCluster {
    private static let claim: ObjectKey = ObjectKey(
        .persistentVolumeClaims, namespace: "default", name: "replicated")

    /// Runs `podmesh storage enable` on every server, and asks for a volume.
    func enableStorage() {
        let agents: VirtualAgents = world.agents ?? VirtualAgents(world)
        (world.agents, agents.members) = (agents, world.machines.filter { !$0.isWorker })
        for member in agents.members {
            let action: StorageAction? = try? StorageRequest(
                on: member.name.text, LocalStorage(), nil, nil
            ).enable(
                on: OSDDisk(bytes: 11 << 30), uuid: agents.model.random.uuid(), asDefault: false,
                version: [16, 2, 15])
            if let action { _ = try? agents.model.perform(action, on: member.number) }
        }
        var claim: JSON = Self.claim.emptyObject
        claim["spec"] = [
            "storageClassName": .string(StorageCluster.className), "accessModes": ["ReadWriteOnce"],
            "resources": ["requests": ["storage": "1Gi"]],
        ]
        create([("/api/v1/namespaces/default/persistentvolumeclaims", claim)])
    }

    func enableBackups() {
        world.agents = world.agents ?? VirtualAgents(world)
        if !world.hasAddressPool { configure(.resticRepository, "/backups") }
        let settings: JSON = [
            "restic.repository": "/backups", "restic.intervalHours": "1", "restic.keepLast": "1",
        ]
        patch(APICall(reading: ClusterSettings.key).path, ["data": settings])
    }

    /// After the faults, storage must provide the volume, and `podmesh backup now` must succeed.
    /// Returns what has not come about.
    func settleAgents() -> String? {
        guard let agents = world.agents else { return nil }
        var (problem, isRequested): (String?, Bool) = (nil, false)
        world.run(within: .minutes(20), lookingEach: .seconds(1)) {
            problem = "there is no leader"
            guard let leader = world.leader.map({ world.machines[$0] }),
                let daemon = leader.core?.daemonView
            else { return false }
            var reader: BackupReader = BackupReader(address: "")
            let view: BackupView = reader.read(daemon, at: VirtualClock.epoch, spareSeries: "")
            problem = storageProblem(daemon, agents)
            guard problem == nil, view.objects.settings != nil else { return problem == nil }
            problem = backupProblem(view, agents)
            guard !isRequested, let ledger = view.objects.ledger, ledger[.cluster] != nil
            else { return problem == nil }
            var changes: [(BackupSubject, BackupRecord?)] = ledger.sorted.map { ($0, $1) }
            for index in changes.indices { changes[index].1?.isRequested = true }
            agents.send(APICall(ledger.write(changes)), on: leader, ()) {
                if case .success = $1 { isRequested = true }
            }
            return false
        }
        return problem
    }

    /// The loss of a member for good needs an operator, as ``StorageSimulation`` has one.
    private func storageProblem(_ daemon: DaemonView, _ agents: VirtualAgents) -> String? {
        guard !agents.members.isEmpty, agents.members.allSatisfy({ $0.isRunning && !$0.isBarred })
        else { return nil }
        let image: String = VolumeClaim(daemon.snapshot[Self.claim]?.parseObject() ?? [:])
            .volumeName
        let isWhole: Bool = daemon.cluster?.members.count == agents.members.count
        guard !isWhole || agents.model.ceph.images[image] == nil else { return nil }
        return "replicated storage lacks a member or the volume: \(daemon.report?.problems ?? [])"
    }

    private func backupProblem(_ view: BackupView, _ agents: VirtualAgents) -> String? {
        guard let ledger = view.objects.ledger, ledger[.cluster] != nil else { return "no backups" }
        if ledger.series == "spare" { world.fail("backups have taken the cluster for a clone") }
        let sound: [String] = RepositoryListing(agents.snapshots).backups.filter(\.isSound)
            .map(\.shortID)
        for (subject, record) in ledger.sorted {
            if subject.isBackup, record.lastSuccess != nil,
                !sound.contains(record.history.lastID ?? "")
            {
                world.fail("the last backup of \(record.title) is not in the repository")
            }
            switch view.objects.claim(of: subject)?.place {
            case .local(_, let node) where !view.alive.contains(node): continue
            case .replicated where view.storageNode == nil: continue
            default: break
            }
            // Clocks may still differ by years.
            let hasFailed: Bool = record.failure != nil && record.failure != .overdue
            if record.isRunning || record.isRequested || hasFailed {
                return "backups do not finish: \(record)"
            }
        }
        return nil
    }
}
