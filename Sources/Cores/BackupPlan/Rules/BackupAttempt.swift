package import Base
import JSON
import Objects
import ReplicatedStorage

/// How one attempt reads a volume.
package struct SaveOptions: Sendable, Equatable, Codable {
    /// From 1.
    package var attempt: Int = 1
    /// The UIDs of the Pods to pause, and what their probes connect to or run in.
    package var pods: [String] = []
    package var probeTargets: [String] = []
    /// Zero if the pause is declined.
    package var pauseMax: Span = .zero
    /// The ``SavedBackup/start`` of the first attempt. What has changed since then is copied aside.
    package var since: Int64?
    /// Also reads the files that have not changed since the last backup.
    package var readsAllFiles: Bool = false
    /// The volume's last backup, and the start of each later series. Empty before the first.
    var expectedRuns: [String] = []
    /// For a worker's or a replicated volume, the Pods' node runs these itself around each attempt,
    /// so its post hooks need no other.
    package var hooks: [BackupHook] = []

    package init() {}

    package var hooksTimeout: Span { hooks.reduce(.zero) { $0 + $1.timeout } }

    /// Whether a volume with this stamp has missed its last backup. It then keeps the stamp, which
    /// is the only evidence until the ledger has the warning.
    package func isOlderCopy(_ stamp: String?) -> Bool {
        !expectedRuns.isEmpty
            && !VolumeState(hasData: true, stamp: stamp, spareBytes: 0)
                .hasSurvived(since: expectedRuns, isStamped: false)
    }
}

/// A snapshot that restic has written. It counts only once it has a ``BackupReceipt``.
package struct SavedBackup: Sendable, Equatable, Codable {
    /// Why it does not hold all of one instant.
    package enum Tear: Sendable, Equatable, Codable {
        /// A file that was not copied aside has changed.
        case changed
        case noPause(String)
        /// A node that uses the replicated volume has not prepared it for the snapshot.
        case unsynced(String)
        /// restic has changed the target of the symbolic link at this path.
        case alteredLink(String)
    }

    /// restic's short ID.
    package let id: String
    package let size: Int64
    /// Why it is incomplete, and must not be used.
    package var flaw: String?
    package var tear: Tear?
    /// In nanoseconds, by the clock of the volume's file system.
    package var start: Int64?
    package var pause: Span?
    /// The ``VolumeState/stamp`` of a local volume afterwards.
    package var stamp: String?
    /// By their index in ``SaveOptions/hooks``.
    package var hookFailures: [Int: String] = [:]

    package init(id: String, size: Int64) { (self.id, self.size) = (id, size) }
}

/// The rule that a backup holds one instant: it repeats a run's attempts until one does, and
/// otherwise says why none has.
struct BackupAttempt: Sendable {
    private static let countMax: Int = 4

    private(set) var options: SaveOptions = SaveOptions()
    private(set) var saved: SavedBackup?
    var hasRunHooks: Bool = false
    /// It shares data with older backups, and that is damaged.
    var isDamaged: Bool = false

    init(of target: BackupClaim?, _ settings: ResticSettings, _ ledger: BackupLedger) {
        if target?.claim.metadata.annotations[BackupClaim.pauseAnnotation] != "false" {
            options.pauseMax = .seconds(Int64(settings[.pauseSeconds]))
        }
        options.readsAllFiles = ledger.damage != nil
        if let stamp = target.flatMap({ ledger[.claim($0.claim.uid)]?.history.stamp }) {
            options.expectedRuns = VolumeState.runs(from: stamp, in: ledger.lineage)
        }
    }

    /// - Parameter users: the Pods that have the PVC.
    mutating func setPods(_ users: [Pod]) {
        let running: [Pod] = users.filter { !$0.isFinished }
        options.pods = running.map(\.uid)
        options.probeTargets = running.flatMap { pod in
            let containers: [String] = pod.containerStatuses.compactMap {
                $0["containerID"]?.string?.splitBytes(separator: "/").last.map(String.init)
            }
            return containers + [pod.podIP ?? ""]
                + (pod.usesHostNetwork ? ["127.0.0.1", "localhost"] : [])
        }
    }

    mutating func setHooks(_ hooks: [BackupHook]) { options.hooks = hooks }

    /// Returns whether to try again.
    mutating func onSaved(_ backup: SavedBackup) -> Bool {
        saved = backup
        guard backup.flaw == nil, backup.tear == .changed, options.attempt < Self.countMax
        else { return false }
        options.attempt += 1
        options.since = options.since ?? backup.start
        return true
    }

    var consistency: BackupLabel.Consistency {
        guard !isDamaged else { return .damaged }
        if case .unsynced = saved?.tear { return .unsynced }
        if case .alteredLink = saved?.tear { return .altered }
        return saved?.tear != nil ? .live : hasRunHooks ? .hooks : .snapshot
    }

    /// Why the backup is not sound; nil if it is.
    var defect: String? {
        guard !isDamaged else { return "it needs data that is damaged in the repository" }
        switch saved?.tear {
        case nil: return nil
        case .changed: return "it holds no single instant: other files changed in each attempt"
        case .noPause(let cause): return "it holds no single instant: \(cause)"
        case .unsynced(let cause): return "it may lack the latest writes: \(cause)"
        case .alteredLink(let path):
            return "restic alters a link whose target is not UTF-8; install restic 0.16, or change "
                + path
        }
    }
}
