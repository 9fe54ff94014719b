import BackupPlan
package import Base
import Diagnosis
import JSON
package import Objects
import ReplicatedStorage
package import RolloutPlan
import Store
package import StoreViews

/// Finds the cluster's alerts, for notifications, `podmesh doctor` and the dashboard. It parses
/// only what has changed since it last looked.
///
/// Messages leave the cluster, so they hold names and podmesh's own words, and no program's output.
package struct AlertRules: Sendable {
    private static let fillingPercent: Int = 80
    private static let relievedPercent: Int = 75
    /// Of each kind. Those that have been there longest stay.
    private static let alertsMax: Int = 100

    package private(set) var nodes: [Node] = []
    private var nodeVersions: [Revision] = []
    private var backups: BackupReader = BackupReader(address: "")
    private var podRevision: Revision = .zero
    /// The Pods that have crashed again and again, and not run for long since.
    private var restless: Set<Key> = []

    package init() {}

    /// - Parameters:
    ///   - checks: by node. What a node without one has told before still holds.
    ///   - previous: the last result. An alert that lasts keeps its time.
    package mutating func evaluate(
        _ view: DaemonView, checks: [String: NodeCheck], rollouts: [Rollout], previous: [Alert],
        at now: WallTime
    ) -> [Alert] {
        var evidence: Evidence = Evidence(view.snapshot, at: now)
        evidence.lostNodes = view.lost
        let versions: [Revision] = view.snapshot.documents(.nodes).map(\.modRevision)
        if exchange(&nodeVersions, with: versions) != versions { nodes = view.snapshot.all() }
        let known: [String: Alert] = Dictionary(previous.map { ($0.key, $0) }) { $1 }
        let outages: [Alert] = nodes.compactMap { Self.outage(of: $0, view, evidence) }
        let down: Set<String> = Set(outages.map(\.object))
        var found: [Alert] = outages + crashLoops(evidence, known)
        found += Self.storage(view, down: down, known) + failedBackups(view, down: down, known, now)
        found += fillingDisks(view.snapshot, checks, previous)
        found = found.filter { known[$0.key] != nil || !Self.isPlanned($0, by: rollouts) }
        found += rollouts.compactMap(Self.failure)
        var seen: Set<String> = []
        let dated: [Alert] = found.filter { seen.insert($0.key).inserted }.map { alert in
            var alert: Alert = alert
            alert.since = min(known[alert.key]?.since ?? now, now)
            return alert
        }
        return Alert.Kind.allCases.flatMap { kind in
            dated.filter { $0.kind == kind }.sorted { ($0.since, $0.key) < ($1.since, $1.key) }
                .prefix(Self.alertsMax)
        }
    }

    /// What outlasts the reboot gets its alert then.
    private static func isPlanned(_ alert: Alert, by rollouts: [Rollout]) -> Bool {
        guard let reboot = rollouts.first(where: \.isRebooting) else { return false }
        return switch alert.kind {
        case .nodeDown: reboot.isRebooting(PrintedName.node(alert.object))
        case .storageDegraded, .crashLoop, .backupFailed: true
        case .noQuorum, .operationFailed, .diskFilling: false
        }
    }

    private static func failure(of rollout: Rollout) -> Alert? {
        let kind: String = rollout.kind.rawValue
        return rollout.unresolved.map {
            Alert(
                .operationFailed, kind, $0,
                fix: "see \"podmesh \(kind) --status\"; repeat it, or dismiss it with --cancel")
        }
    }

    private static func outage(of node: Node, _ view: DaemonView, _ evidence: Evidence) -> Alert? {
        guard let finding = evidence.outage(of: node), let link = finding.chain.last
        else { return nil }
        let effect: String =
            view.cluster?[node.name] == nil ? "" : ", so replicated storage lacks a copy"
        return Alert(
            .nodeDown, link.object,
            "Node \(node.name) \(link.message)\(effect)",
            fix: finding.fix ?? "")
    }

    private mutating func crashLoops(_ evidence: Evidence, _ known: [String: Alert]) -> [Alert] {
        let snapshot: Snapshot = evidence.snapshot
        let sign: ByteSearch = ByteSearch(for: Array("\"lastState\":{\"terminated\"".utf8))
        snapshot.forEach(in: KeyRange(.pods), writtenAfter: podRevision) { key, document in
            if sign.isFound(in: document.bytes) { restless.insert(key) }
        }
        podRevision = snapshot.revision
        return restless.sorted().compactMap { key in
            guard let pod = snapshot[key]?.parseObject().map(Pod.init),
                let container = pod.crashingContainer(isPatient: true, at: evidence.now)
            else {
                restless.remove(key)
                return nil
            }
            let workload: ObjectKey = evidence.workload(of: pod)
            let alert: Alert = Alert(
                .crashLoop, "\(workload.namespace)/\(workload.title)",
                "Container \(container) of \(workload.title) in namespace \(workload.namespace) "
                    + "keeps crashing", fix: "run \"podmesh why \(workload.arguments)\"")
            // One that only waited for its database at its start is soon forgotten.
            let hasLasted: Bool =
                known[alert.key].map { evidence.now - $0.since >= .minutes(1) } ?? false
            return hasLasted || pod.crashingContainer(isPatient: false, at: evidence.now) != nil
                ? alert : nil
        }
    }

    private static func storage(_ view: DaemonView, down: Set<String>, _ known: [String: Alert])
        -> [Alert]
    {
        guard let report = view.report, report.health != .healthy else { return [] }
        let alert: Alert = Alert(
            .storageDegraded, "storage", "Replicated storage is \(report.health.rawValue)",
            fix: "run \"podmesh storage status\"")
        // The node's own alert says so.
        let isExplained: Bool =
            report.health == .degraded && known[alert.key] == nil
            && view.cluster?.members.contains { down.contains("node/\($0.name)") } == true
        return isExplained ? [] : [alert]
    }

    private mutating func failedBackups(
        _ view: DaemonView, down: Set<String>, _ known: [String: Alert], _ now: WallTime
    ) -> [Alert] {
        let objects: BackupObjects = backups.read(view, at: now, spareSeries: "").objects
        guard objects.settings != nil else { return [] }
        let failures: [BackupReport.Failure] = BackupReport(objects, at: now).failures
        let isGeneral: Bool = failures.contains { $0.claim == nil }
        return failures.compactMap { failure in
            let claim: ObjectKey? = failure.claim?.claim.key
            let alert: Alert = Alert(
                .backupFailed, claim.map { "\($0.namespace)/\($0.title)" } ?? "backups",
                failure.summary, fix: "run \"podmesh backup list\"")
            // Without its repository or its node, a PVC's failure is no news.
            var isExplained: Bool = isGeneral && claim != nil
            if case .local(_, let node) = failure.claim?.place, down.contains("node/\(node)") {
                isExplained = true
            }
            return isExplained && known[alert.key] == nil ? nil : alert
        }
    }

    private func fillingDisks(
        _ snapshot: Snapshot, _ checks: [String: NodeCheck], _ previous: [Alert]
    )
        -> [Alert]
    {
        let held: [Alert] = previous.filter { $0.kind == .diskFilling }
        var percents: [String: Int] = [:]
        var found: [Alert] = []
        for node in nodes {
            let snapshots: Alert = Alert(
                .backupFailed, node.key.title, "The scheduled snapshot of \(node.name) failed",
                fix: "run \"podmesh doctor\" there")
            let hasFailed: Bool =
                checks[node.name]?.hasSnapshotFailed
                ?? previous.contains { $0.key == snapshots.key }
            if hasFailed { found.append(snapshots) }
            guard let check = checks[node.name] else {
                found += held.filter { $0.object == node.key.title }
                continue
            }
            percents[node.key.title] = check.diskPercent
            for (name, percent) in check.claimPercents {
                let parts: [String] = name.splitBytes(separator: "/").map(String.init)
                guard parts.count == 2, case let object = "\(parts[0])/pvc/\(parts[1])",
                    Self.exists(claim: object, in: snapshot)
                else { continue }
                percents[object] = max(percent, percents[object] ?? 0)
            }
        }
        for (object, percent) in percents.sorted(by: <) {
            let isHeld: Bool = held.contains { $0.object == object }
            guard percent >= (isHeld ? Self.relievedPercent : Self.fillingPercent) else { continue }
            let isClaim: Bool = object.containsBytes("/pvc/")
            found.append(
                Alert(
                    .diskFilling, object, "The disk of \(object) is \(min(percent, 100))% full",
                    fix: isClaim ? "free space, or raise its storage request" : "free space on it"))
        }
        // A PVC that nobody measures, as while its Pod moves, is as full as it was.
        return found
            + held.filter {
                percents[$0.object] == nil && Self.exists(claim: $0.object, in: snapshot)
            }
    }

    private static func exists(claim object: String, in snapshot: Snapshot) -> Bool {
        let parts: [String] = object.splitBytes(separator: "/").map(String.init)
        return parts.count == 3
            && snapshot[ObjectKey(.persistentVolumeClaims, namespace: parts[0], name: parts[2])]
                != nil
    }

    /// What a server without a leader finds. The first by name of those that it hears tells of it,
    /// and one that has told sees it through.
    package static func lostQuorum(
        _ view: DaemonView, seenBy name: String, liveServers: [String], previous: AlertLedger,
        at now: WallTime
    ) -> [Alert] {
        let hasTold: Bool =
            !previous.alerts.isEmpty && previous.mailboxes.values.contains { !$0.isEmpty }
        guard !view.hasLeader, hasTold || liveServers.allSatisfy({ name <= $0 }) else { return [] }
        var alert: Alert = Alert(
            .noQuorum, "cluster",
            "Server \(name) reaches no quorum. Unless it is only cut off itself, nothing can be "
                + "changed and no Pod is replaced",
            fix: "check its network, and start the other servers; \"podmesh members\" lists them")
        alert.since = min(previous.alerts.first?.since ?? now, now)
        return [alert]
    }
}
