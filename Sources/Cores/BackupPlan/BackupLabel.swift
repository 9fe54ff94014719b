import Base
import JSON
import Objects
import ReplicatedStorage
import Store

/// What podmesh notes on each of its restic snapshots, as the host name and as tags.
package struct BackupLabel: Sendable, Equatable {
    package enum Consistency: String, Sendable {
        /// Read from one point in time.
        case snapshot
        /// The same, between the hooks of its Pods. Version 0.16 read these live.
        case hooks
        /// Read while it may have changed.
        case live
        /// One point in time, but a node that uses the volume has not flushed it, or run its hooks.
        case unsynced
        /// One point in time, but with a wrong target in a symbolic link.
        case altered
        /// It needs data that the repository has lost.
        case damaged
        /// It has no receipt, so its run did not end well.
        case unconfirmed
    }

    package static let clusterTitle: String = "cluster"
    package static let marker: String = "podmesh"
    /// In its place for an archive. Version 0.16 would erase a volume and then fail to unpack one,
    /// so it must not find it.
    package static let archiveMarker: String = "podmesh-archive"
    /// In its place for the archive of pushed images.
    package static let imagesMarker: String = "podmesh-images"

    /// `NAMESPACE/NAME` of a PVC, or ``clusterTitle``.
    package let title: String
    private(set) var fields: [String: String]

    package init(of claim: BackupClaim?, by writer: String?, in ledger: BackupLedger) {
        // Version 0.16 reads no receipts, and goes by this.
        let consistency: Consistency =
            claim == nil || claim?.volume?.image != nil ? .snapshot : .live
        title = claim?.claim.title ?? Self.clusterTitle
        fields = [
            "series": ledger.series, "order": "\(ledger.version)",
            "consistency": consistency.rawValue, "receipt": "true",
        ]
        fields["parent"] = ledger.lineage.dropFirst().first
        fields["shared"] = ledger.notes[.sharedSeries]
        fields["writer"] = writer
        guard let claim else { return }
        fields["uid"] = claim.claim.uid
        fields["class"] = claim.claim.className
        fields["bytes"] = "\(claim.volume?.bytes ?? 0)"
        fields["modes"] = claim.claim.accessModes.joined(separator: "+")
        if claim.worker != nil { fields["format"] = "tar" }
        if claim.claim.isBlock { fields["block"] = "true" }
        if case .local(_, let node) = claim.place { fields["node"] = node }
    }

    init(title: String, tags: [String]) {
        self.title = title
        let pairs: [(String, String)] = tags.map {
            (String($0.prefix(beforeByte: "=")), String($0.suffix(fromByte: "=").dropFirstBytes()))
        }
        fields = Dictionary(pairs) { $1 }
    }

    package var tags: [String] {
        [isArchive ? Self.archiveMarker : Self.marker] + fields.map { "\($0)=\($1)" }.sorted()
    }

    /// Those of the archive that holds these pushed images for the cluster's backup.
    package func tags(ofImages digests: [String]) -> [String] {
        [Self.imagesMarker, "series=\(series)", "order=\(order)"] + digests.map(Self.tag(ofImage:))
    }

    package static func tag(ofImage digest: String) -> String { "image=\(digest.suffix(16))" }

    package var series: String { fields["series"] ?? "" }
    var consistency: Consistency { Consistency(rawValue: fields["consistency"] ?? "") ?? .live }
    var needsReceipt: Bool { fields["receipt"] != nil }
    var parentSeries: String? { fields["parent"] }
    var sharedSeries: String? { fields["shared"] }
    /// The node's name and address, by which a user tells clusters apart.
    var writer: String? { fields["writer"] }
    var writerName: Substring? { writer?.prefix(beforeByte: "@") }
    /// Of the PVC; empty for the cluster.
    package var uid: String { fields["uid"] ?? "" }
    package var isBlock: Bool { fields["block"] == "true" }
    /// A worker's volume is one tar archive in the repository.
    package var isArchive: Bool { fields["format"] == "tar" }
    var order: UInt64 { fields["order"].flatMap { UInt64($0) } ?? 0 }
    /// How many restores lie behind its cluster. Each has skipped revisions.
    var era: UInt64 { order / StoreCore.revisionsSkippedByRestore }
    /// Tells a copy that version 0.16's `snapshot restore` has made, which keeps the series.
    /// A series with a parent is from a later version, and may have begun just before a skip.
    var branch: String { "\(series).\(parentSeries == nil ? era : 0)" }
    /// Names a backup before restic has given it an ID. Only one run begins at a ledger's version.
    package var run: String { "\(series)-\(order)" }
    /// Tells a backup from others with its short ID. restic 0.14 reports no longer one.
    func uniqueName(_ shortID: String) -> String { "\(shortID)@\(run)" }
    var node: String { fields["node"] ?? "" }
    var bytes: Int64 { fields["bytes"].flatMap { Int64($0) } ?? 0 }

    static func parts(ofRun run: String) -> (series: String, order: UInt64) {
        let order: UInt64? = UInt64(run.suffix(fromByte: "-").dropFirstBytes())
        return (String(run.prefix(beforeByte: "-")), order ?? 0)
    }

    /// A PVC like the one that was backed up.
    func claim(_ key: ObjectKey) -> VolumeClaim {
        var json: JSON = key.emptyObject
        let modes: [Substring] = (fields["modes"] ?? "").splitBytes(separator: "+")
        json["spec"] = [
            "storageClassName": .string(fields["class"] ?? ""),
            "accessModes": .array(modes.map { .string(String($0)) }),
            "volumeMode": isBlock ? "Block" : "Filesystem",
            "resources": [
                "requests": [
                    "storage": .string(bytes % (1 << 20) == 0 ? "\(bytes >> 20)Mi" : "\(bytes)")
                ]
            ],
        ]
        return VolumeClaim(json)
    }
}
