package import Base
package import JSON
package import Objects
import ReplicatedStorage

/// What a run is about. Each has one ``BackupRecord``.
package enum BackupSubject: Sendable, Hashable, Comparable {
    /// Opening a newly configured repository, or creating it.
    case repository
    /// The restore of the PVC with this UID.
    case restore(String)
    case cluster
    /// The backup of the PVC with this UID.
    case claim(String)
    case check
    case prune

    fileprivate var key: String {
        switch self {
        case .restore(let uid): "restore.\(uid)"
        case .claim(let uid): "pvc.\(uid)"
        case .repository: "repository"
        case .cluster: "cluster"
        case .check: "check"
        case .prune: "prune"
        }
    }

    fileprivate init?(key: String) {
        let uid: String = String(key.suffix(fromByte: ".").dropFirstBytes())
        let all: [BackupSubject] = [
            .repository, .restore(uid), .cluster, .claim(uid), .check, .prune,
        ]
        guard let subject = all.first(where: { $0.key == key }) else { return nil }
        self = subject
    }

    package var isBackup: Bool {
        if case .claim = self { true } else { self == .cluster }
    }

    package var isRestore: Bool {
        if case .restore = self { true } else { false }
    }

    /// restic locks the whole repository for these.
    var isExclusive: Bool { self == .prune || self == .check }
}

/// How the runs for one subject have gone, and what is wanted of the next.
package struct BackupRecord: Sendable, Equatable {
    package enum Flag: String, Sendable {
        /// A command waits for the next run.
        case requested
        /// The next check reads all data.
        case readsData
        /// The restore leaves a volume alone that has survived with its data.
        case keepsData
        /// The restored PersistentVolume had the reclaim policy `Retain`.
        case retains
    }

    /// `NAMESPACE/NAME` of a PVC, or the location of the repository.
    package var title: String
    package var createdAt: WallTime
    package var lastAttempt: WallTime?
    package var lastSuccess: WallTime?
    /// restic's short ID of the last good backup, or of the one to restore.
    package var snapshot: String = ""
    /// Of the last run; empty if it went well.
    package var error: String = ""
    /// The node that is working on it.
    package var runner: String = ""
    /// The ``BackupLabel/run`` of that node's backup.
    var run: String = ""
    /// The node that gets a local PVC that has no volume yet.
    package var home: String = ""
    /// How many bytes a restore has written.
    package var progress: Int64 = 0
    package var flags: Set<Flag> = []

    package init(_ title: String, at now: WallTime) { (self.title, createdAt) = (title, now) }

    fileprivate init?(_ text: String) {
        guard let json = try? JSON(parsing: Array(text.utf8)), let time = json["createdAt"].time
        else { return nil }
        func field(_ name: String) -> String { json[name]?.string ?? "" }
        self.init(field("title"), at: time)
        (lastAttempt, lastSuccess) = (json["lastAttempt"].time, json["lastSuccess"].time)
        (snapshot, error) = (field("snapshot"), field("error"))
        (runner, run, home) = (field("runner"), field("run"), field("home"))
        progress = json["progress"]?.integer ?? 0
        flags = Set(json["flags"].strings.compactMap(Flag.init))
    }

    fileprivate var json: JSON {
        let fields: [(String, String?)] = [
            ("title", title), ("createdAt", createdAt.rfc3339),
            ("lastAttempt", lastAttempt?.rfc3339), ("lastSuccess", lastSuccess?.rfc3339),
            ("snapshot", snapshot), ("error", error), ("runner", runner), ("run", run),
            ("home", home),
        ]
        var json: JSON = [:]
        for case (let name, let text?) in fields where !text.isEmpty { json[name] = .string(text) }
        if progress > 0 { json["progress"] = .integer(progress) }
        if !flags.isEmpty {
            json["flags"] = .array(flags.map(\.rawValue).sorted().map(JSON.string))
        }
        return json
    }

    package var isRunning: Bool { !runner.isEmpty }
}

/// The state of the cluster's backups: the ConfigMap `podmesh-backup` in `kube-system`. Nodes and
/// commands take turns by writing it on the condition that it has not changed.
package struct BackupLedger: Sendable, Equatable {
    package static let key: ObjectKey = ObjectKey(
        .configMaps, namespace: "kube-system", name: "podmesh-backup")
    /// So that it fits into a ConfigMap also when all backups fail.
    static let claimsMax: Int = 1_000
    static let errorBytesMax: Int = 400
    private static let discardPrefix: String = "discard."

    /// Tells this cluster's backups from those of others in the repository, among them the cluster
    /// that it was restored from. That one may still run, if the restore is a rehearsal.
    package let series: String
    /// The resourceVersion, which also orders the backups of a series whatever the clocks said.
    package let version: UInt64
    package private(set) var records: [BackupSubject: BackupRecord] = [:]
    /// Backups that may be incomplete, or that a user has given up, by their short ID or their
    /// ``BackupLabel/run``. Pruning removes them.
    package private(set) var discarded: Set<String> = []

    package init(configMap: JSON) {
        let metadata: ObjectMeta = ObjectMeta(configMap["metadata"] ?? [:])
        series = String(metadata.uid.prefix(8))
        version = UInt64(metadata.resourceVersion) ?? 0
        for (key, text) in configMap["data"].stringMap {
            if let subject = BackupSubject(key: key) {
                records[subject] = BackupRecord(text)
            } else if key.hasBytePrefix(Self.discardPrefix) {
                discarded.insert(String(key.dropFirstBytes(Self.discardPrefix.utf8.count)))
            }
        }
    }

    package subscript(subject: BackupSubject) -> BackupRecord? { records[subject] }

    package var sorted: [(subject: BackupSubject, record: BackupRecord)] {
        records.sorted { $0.key < $1.key }.map { ($0.key, $0.value) }
    }

    /// With those that are under way, which restic may have saved with files missing.
    var unusable: Set<String> { discarded.union(records.values.map(\.run)) }

    /// Whether that repository has been opened, so that it must not be created again.
    package func hasOpened(_ repository: String) -> Bool {
        self[.repository].map { $0.lastSuccess != nil && $0.title == repository } ?? false
    }

    /// A nil record is removed.
    package func write(
        _ changes: [(BackupSubject, BackupRecord?)], discarding added: [String] = [],
        pruned: [String] = []
    ) -> ObjectWrite {
        var data: JSON = [:]
        for (subject, record) in changes {
            data[subject.key] = .some(record.map { .string($0.json.text) } ?? .null)
        }
        for id in added { data[Self.discardPrefix + id] = "" }
        for id in pruned { data[Self.discardPrefix + id] = .some(.null) }
        return .patch(
            Self.key, ["metadata": ["resourceVersion": .string("\(version)")], "data": data])
    }

    static func configMap(with records: [(BackupSubject, BackupRecord)]) -> JSON {
        var json: JSON = key.emptyObject
        for (subject, record) in records {
            json[path: ["data", subject.key]] = .string(record.json.text)
        }
        return json
    }
}
