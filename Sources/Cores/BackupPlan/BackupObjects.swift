import APISchema
import Base
import JSON
package import Objects
package import ReplicatedStorage

/// A PVC, as backups see it.
package struct BackupClaim: Sendable, Equatable {
    package enum Place: Sendable, Equatable {
        case local(path: String, node: String)
        case replicated(image: String)
    }

    /// `false` opts a PVC out.
    package static let annotation: String = "podmesh.io/backup"
    /// `false` declines the pause of its Pods.
    package static let pauseAnnotation: String = "podmesh.io/backup-pause"
    /// A quantity that replaces the default of ``streamBytesMax``.
    package static let limitAnnotation: String = "podmesh.io/backup-limit"
    /// The short ID of the backup that a PVC was last filled from.
    package static let restoredAnnotation: String = "podmesh.io/restored-from"
    /// Why one of ``BackupObjects/crowdedOut`` is not backed up.
    package static let overLimit: String = "the cluster has over \(BackupLedger.claimsMax) PVCs"

    package let claim: VolumeClaim
    /// Nil until the PVC and the volume name each other.
    package let volume: PersistentVolume?
    /// The worker that has its volume. A server runs restic for it, and keeps the credentials.
    package fileprivate(set) var worker: String?

    package init(_ claim: VolumeClaim, _ volume: PersistentVolume?) {
        self.claim = claim
        self.volume = volume?.claimUID == claim.uid ? volume : nil
    }

    /// Nil unless its volume is of one of podmesh's classes.
    package var place: Place? {
        guard let volume else { return nil }
        if let image = volume.image { return .replicated(image: image) }
        guard volume.metadata.annotations[LocalProvisioner.provisionedBy] == LocalProvisioner.name,
            let path = volume.localPath, let node = volume.homeNode
        else { return nil }
        return .local(path: path, node: node)
    }

    /// What a server takes from a worker for this PVC. Nothing holds a local volume to its size.
    package var streamBytesMax: Int64 {
        claim.metadata.annotations[Self.limitAnnotation].flatMap { Quantity($0)?.value }
            ?? 2 * claim.requestedBytes + (1 << 30)
    }

    var isEphemeral: Bool { claim.metadata.controller?.kind == "Pod" }

    /// Whether `podmesh doctor` expects it to have backups.
    var needsBackups: Bool {
        volume != nil && !isEphemeral && claim.metadata.annotations[Self.annotation] != "false"
    }

    package func command(_ verb: String) -> String {
        "podmesh backup \(verb) --namespace \(claim.namespace) --pvc \(claim.name)"
    }

    /// Lifts its ``RestoreHold``.
    package var releaseCommand: String {
        "kubectl annotate pvc --namespace \(claim.namespace) \(claim.name) "
            + "\(RestoreHold.annotation)-"
    }

    /// Why it is not backed up; nil if it is.
    package var exclusion: String? {
        if claim.metadata.annotations[Self.annotation] == "false" { return "it has opted out" }
        if isEphemeral { return "it is ephemeral" }
        if volume == nil { return "it is not bound" }
        return place == nil ? "its class is neither local nor replicated" : nil
    }

    func warning(_ reason: String, _ message: String) -> StorageWarning {
        .ofBackup(claim.key, uid: claim.uid, reason, message)
    }
}

extension StorageWarning {
    static func ofBackup(_ subject: ObjectKey, uid: String, _ reason: String, _ message: String)
        -> StorageWarning
    {
        StorageWarning(
            subject: subject, uid: uid, reason: reason, message: message,
            component: "podmesh-backup")
    }
}

/// The API objects that backups depend on.
package struct BackupObjects: Sendable {
    /// Nil while backups are off.
    package var settings: ResticSettings?
    package var ledger: BackupLedger?
    package var nodes: [Node] = [] { didSet { findWorkers() } }
    /// By UID.
    package private(set) var claims: [String: BackupClaim] = [:]

    package init() {}

    package mutating func setClaims(_ all: [VolumeClaim], volumes: [PersistentVolume]) {
        let named: [String: PersistentVolume] = Dictionary(volumes.map { ($0.name, $0) }) { $1 }
        claims = Dictionary(all.map { ($0.uid, BackupClaim($0, named[$0.volumeName])) }) { $1 }
        findWorkers()
    }

    private mutating func findWorkers() {
        let workers: Set<String?> = Set(nodes.filter(\.isWorker).map(\.name))
        for (uid, claim) in claims {
            let home: String? = claim.place == nil ? nil : claim.volume?.homeNode
            claims[uid]?.worker = workers.contains(home) ? home : nil
        }
    }

    /// The node of a local PVC, if it has left the cluster.
    package func lostNode(of target: BackupClaim) -> String? {
        guard case .local(_, let name) = target.place, node(named: name) == nil else { return nil }
        return name
    }

    package var sortedClaims: [BackupClaim] {
        claims.values.map { ($0.claim.title, $0) }.sorted { $0.0 < $1.0 }.map(\.1)
    }

    package func claim(of subject: BackupSubject) -> BackupClaim? {
        switch subject {
        case .claim(let uid), .restore(let uid): claims[uid]
        case .repository, .cluster, .check, .prune: nil
        }
    }

    /// The UIDs of the PVCs that would be backed up, but for the limit on their number. Namespaces
    /// take turns, each with its oldest first, so that a tenant cannot take the others' places.
    package var crowdedOut: Set<String> {
        guard claims.count > BackupLedger.claimsMax else { return [] }
        let eligible: [VolumeClaim] = claims.values.filter { $0.exclusion == nil }.map(\.claim)
        let turns: [(Int, String)] = Dictionary(grouping: eligible, by: \.namespace).values
            .flatMap { claims in
                claims.map { ($0.metadata.creationTimestamp?.seconds ?? 0, $0.uid) }.sorted(by: <)
                    .enumerated().map { ($0, $1.1) }
            }
        return Set(turns.sorted(by: <).dropFirst(BackupLedger.claimsMax).map(\.1))
    }

    package func node(named name: String) -> Node? { nodes.first { $0.name == name } }
}
