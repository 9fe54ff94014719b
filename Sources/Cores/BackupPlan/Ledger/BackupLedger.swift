import Base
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

/// The state of the cluster's backups: the ConfigMap `podmesh-backup` in `kube-system`. Nodes and
/// commands take turns by writing it on the condition that it has not changed.
package struct BackupLedger: Sendable, Equatable {
    /// The keys beside the records.
    package enum Note: String, Sendable {
        case series, ancestors, sharedSeries, lastOwn, rehearsal
        case damage, verifiedPart, verifiedAt
    }

    /// In a change, an empty text removes the note.
    package typealias Notes = [Note: String]

    package static let key: ObjectKey = ObjectKey(
        .configMaps, namespace: "kube-system", name: "podmesh-backup")
    /// So that it fits into a ConfigMap also when all backups fail.
    static let claimsMax: Int = 1_000
    static let errorBytesMax: Int = 400
    private static let discardPrefix: String = "discard."

    /// Tells this cluster's backups from those of others in the repository.
    package let series: String
    /// The resourceVersion, which also orders the backups of a series whatever the clocks said.
    package let version: UInt64
    package private(set) var records: [BackupSubject: BackupRecord] = [:]
    /// Backups that may be incomplete, or that a user has given up, by their
    /// ``StoredBackup/uniqueName``, short ID or ``BackupLabel/run``. Pruning removes them. The key
    /// of a unique name has the short ID, and its value the run.
    package private(set) var discarded: Set<String> = []
    private(set) var notes: Notes = [:]

    package init(configMap: JSON) {
        let metadata: ObjectMeta = ObjectMeta(configMap["metadata"] ?? [:])
        series = configMap["data"]?[Note.series.rawValue]?.string ?? String(metadata.uid.prefix(8))
        version = UInt64(metadata.resourceVersion) ?? 0
        for (key, text) in configMap["data"].stringMap {
            if let subject = BackupSubject(key: key) {
                records[subject] = BackupRecord(text, of: subject)
            } else if let note = Note(rawValue: key) {
                notes[note] = text
            } else if key.hasBytePrefix(Self.discardPrefix) {
                let id: String = String(key.dropFirstBytes(Self.discardPrefix.utf8.count))
                discarded.insert(text.isEmpty ? id : "\(id)@\(text)")
            }
        }
    }

    package subscript(subject: BackupSubject) -> BackupRecord? { records[subject] }

    package var sorted: [(subject: BackupSubject, record: BackupRecord)] {
        records.sorted { $0.key < $1.key }.map { ($0.key, $0.value) }
    }

    /// With those that are under way, which restic may have saved with files missing.
    var unusable: Set<String> { discarded.union(records.values.compactMap { $0.runner?.run }) }

    /// Whether that repository has been opened, so that it must not be created again.
    package func hasOpened(_ repository: String) -> Bool {
        self[.repository].map { $0.lastSuccess != nil && $0.title == repository } ?? false
    }

    /// A nil record is removed.
    package func write(
        _ changes: [(BackupSubject, BackupRecord?)], _ notes: Notes = [:],
        discarding added: [String] = [], pruned: [String] = []
    ) -> ObjectWrite {
        .patch(Self.key, patch(changes, notes, discarding: added, pruned: pruned))
    }

    func patch(
        _ changes: [(BackupSubject, BackupRecord?)], _ notes: Notes, discarding added: [String],
        pruned: [String]
    ) -> JSON {
        var data: JSON = [:]
        for (note, text) in notes.sorted(by: { $0.key.rawValue < $1.key.rawValue }) {
            data[note.rawValue] = .some(text.isEmpty ? .null : .string(text))
        }
        for (subject, record) in changes {
            data[subject.key] = .some(record.map { .string($0.json.text) } ?? .null)
        }
        func key(_ name: String) -> String { Self.discardPrefix + name.prefix(beforeByte: "@") }
        for name in added {
            data[key(name)] = .string(String(name.suffix(fromByte: "@").dropFirstBytes()))
        }
        for name in pruned { data[key(name)] = .some(.null) }
        return ["metadata": ["resourceVersion": .string("\(version)")], "data": data]
    }

    static func configMap(with records: [(BackupSubject, BackupRecord)]) -> JSON {
        var json: JSON = key.emptyObject
        for (subject, record) in records {
            json[path: ["data", subject.key]] = .string(record.json.text)
        }
        return json
    }
}
