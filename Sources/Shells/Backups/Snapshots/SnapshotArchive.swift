import BackupPlan
package import Base
import ClusterSetup
import Crypto
package import Disk
import Foundation
import Gossip
package import HostSystem
import Identity
import JSON
package import NodeConfiguration
import Objects
import PKI
import Raft
import Store
import StoreViews

/// A snapshot file as a backup: what it holds, and a new cluster's first machine made from it.
package struct SnapshotArchive: Sendable {
    /// What `podmesh snapshot status` tells.
    package struct Summary: Sendable {
        package var clusterID: String
        package var revision: UInt64
        package var term: UInt64
        package var index: UInt64
        package var objects: Int
        package var bytes: Int
        /// SHA-256 of the file in hexadecimal.
        package var hash: String
        package var savedAt: WallTime
        /// Whom the file is sealed for; nil when anybody can read it.
        package var sealedFor: String?
    }

    let reader: SnapshotReader
    let metadata: RaftSnapshotMetadata
    let store: StoreCore

    /// Opens a file and reads all of it: every checksum, every document.
    package init(opening path: String, with opener: KeyEnvelope.Opener) throws(ShellError) {
        reader = try SnapshotReader(opening: path, opener)
        metadata = try reader.raftMetadata()
        store = try reader.loadStore()
        guard store.appliedIndex == metadata.index else {
            throw ShellError(
                .corrupt, "read the snapshot",
                underlying: "\(path) is inconsistent: its header has index \(metadata.index), but"
                    + " its objects have index \(store.appliedIndex). Use another backup.")
        }
    }

    package func summary() throws(ShellError) -> Summary {
        var hash = SHA256()
        var offset = 0
        while offset < (try reader.raw.fileSize) {
            let bytes = try reader.raw.readRaw(from: offset, countMax: 1 << 20)
            guard !bytes.isEmpty else { break }
            hash.update(data: bytes)
            offset += bytes.count
        }
        return Summary(
            clusterID: keyring?.clusterID ?? "", revision: store.revision.number,
            term: metadata.term, index: metadata.index, objects: store.snapshot.count,
            bytes: offset, hash: hash.finalize().hexadecimal,
            savedAt: WallTime(seconds: reader.savedAt), sealedFor: reader.envelope?.audience)
    }

    private var keyring: Keyring? { IdentityBook(store.snapshot).keyring }

    // MARK: Restoring

    /// How far the log's indexes and terms go ahead, so that nothing in the log of a machine of the
    /// old cluster, should it come back, can be taken for an entry of the new one: it is behind in
    /// both, and receives the restored Store.
    private static let indexesSkipped: UInt64 = 1 << 32
    private static let termsSkipped: UInt64 = 1 << 20

    /// Refuses a data folder that has an owner.
    package static func checkTarget(_ configuration: MachineConfiguration) throws(ShellError) {
        try IdentityDirectory(dataDirectory: configuration.dataDirectory)
            .checkFree(to: "restore a snapshot")
        try configuration.checkMayVote(to: "restore a snapshot")
    }

    /// With all workers that could stay.
    package func succession(oldFolder: String?, at now: WallTime) -> Succession {
        Succession(
            store, oldFolder: oldFolder,
            ageSeconds: UInt64(clamping: now.seconds &- reader.savedAt))
    }

    /// Makes the data folder of a machine that is the only one of its cluster and holds what the
    /// snapshot does. All other nodes but the succession's workers are barred and must join anew.
    ///
    /// `oldFolder` is the data folder of any machine of the old cluster: its key opens the
    /// authority's, so that certificates and kubeconfigs stay good. Without it the cluster gets a
    /// new authority.
    ///
    /// - Returns: what to tell of the data that the snapshot lacks.
    package func restore(
        _ configuration: MachineConfiguration, oldFolder: String?, _ succession: Succession,
        at now: WallTime
    ) throws(ShellError) -> String? {
        // The original may still run, so this cluster gets a series of backups of its own.
        let ledger: JSON? = store.snapshot[BackupLedger.key]?.parseObject().map { old in
            old.merged(
                with: BackupLedger(configMap: old)
                    .patch(beginning: BackupLedger.randomSeries(), isShared: false))
        }
        let (changed, expected): (StoreCore, ExpectedData) = try prepared(
            with: ledger.map { [(BackupLedger.key, $0)] } ?? [], rehearsal: nil,
            by: configuration.name)
        try Self.restore(
            changed, metadata, as: configuration, oldFolder: oldFolder, succession, at: now)
        return expected.notice
    }

    /// The Store that a restored cluster starts with: these changes, of which nil deletes an
    /// object, and the ``RestoreSafeguards``.
    func prepared(
        with changes: [(key: ObjectKey, json: JSON?)], rehearsal: Rehearsal?, by name: MachineName
    ) throws(ShellError) -> (StoreCore, ExpectedData) {
        var changed: StoreCore = store
        for (key, json) in changes { try changed.commit(json, at: key, by: name) }
        let safeguards: RestoreSafeguards = RestoreSafeguards(
            changed.snapshot, rehearsal: rehearsal, uid: UUID().uuidString.lowercased())
        for (key, json) in safeguards.changes { try changed.commit(json, at: key, by: name) }
        return (changed, safeguards.expectedData)
    }

    static func restore(
        _ store: StoreCore, _ metadata: RaftSnapshotMetadata,
        as configuration: MachineConfiguration, oldFolder: String?, _ succession: Succession,
        at now: WallTime
    ) throws(ShellError) {
        let path = configuration.dataDirectory
        let identity = IdentityDirectory(dataDirectory: path)
        try Self.checkTarget(configuration)
        guard let keyring = IdentityBook(store.snapshot).keyring else {
            throw ShellError(
                .corrupt, "restore a snapshot",
                underlying: "the snapshot contains no keyring because it was saved before the"
                    + " cluster was ready; use another backup")
        }
        let extra: (revisions: UInt64, indexes: UInt64) =
            succession.workers.isEmpty ? (0, 0) : succession.extraSkip
        let restored = RaftSnapshotMetadata(
            index: metadata.index + Self.indexesSkipped + extra.indexes,
            term: metadata.term + Self.termsSkipped,
            membership: RaftMembership(voters: [configuration.name]))
        let cluster = try RestoredCluster(
            of: succession, keyring, oldFolder: oldFolder, configuration, at: now)
        var store = store
        for operation in succession.operations(on: store.snapshot, at: now) {
            try store.commit([operation], by: configuration.name)
        }
        try store.commit(cluster.operations, by: configuration.name)
        try LogDirectory.create(
            path, clusterID: keyring.clusterID, keys: cluster.founder.storageKeys,
            restoring: store.restored(at: restored.index, skipping: extra.revisions), restored,
            at: now)
        // Written last: no daemon starts without it on what an interruption left.
        try identity.write(cluster.founder.contents)
    }
}

extension StoreCore {
    fileprivate mutating func commit(
        _ json: JSON?, at key: ObjectKey, by name: MachineName
    ) throws(ShellError) {
        var stored: JSON? = json
        stored?["metadata"]?["resourceVersion"] = .none
        try commit([stored.map { .put(Key(key), $0.bytes) } ?? .delete(Key(key))], by: name)
    }

    fileprivate mutating func commit(
        _ operations: [Store.Operation], by name: MachineName
    ) throws(ShellError) {
        let transaction = Transaction(
            id: CommandID(origin: name, epoch: .random(in: 0 ... .max), sequence: 1),
            preconditions: [], operations: operations)
        guard case .committed = apply(transaction.encode(), index: appliedIndex + 1).result else {
            throw ShellError(.corrupt, "write the restored cluster's changes into the snapshot")
        }
    }
}

/// The identities of a restored cluster: one server, and all but the workers that stay barred.
private struct RestoredCluster {
    let founder: FoundingMachine
    /// The keyring with one authority, and every name's record.
    let operations: [Store.Operation]

    /// Old nodes may renew their certificates later, with the time in seconds as the serial.
    private static let serialsSkipped: UInt64 = 1 << 32

    init(
        of succession: Succession, _ old: Keyring, oldFolder: String?,
        _ configuration: MachineConfiguration, at now: WallTime
    ) throws(ShellError) {
        let name = configuration.name
        let book: IdentityBook = succession.identities
        // A node that goes on keeps its key, and so can open its earlier snapshots. A copy must
        // not: with the same WireGuard key, it would draw its original's traffic.
        let former: IdentityDirectory.Contents? = oldFolder.flatMap {
            try? IdentityDirectory(dataDirectory: $0).read()
        }
        let vaultKey: GossipIdentity =
            former.flatMap {
                $0.machine == name.text && !succession.isCopy
                    ? GossipIdentity(secretKey: $0.vaultKey) : nil
            }
            ?? GossipIdentity.generate()
        let (secrets, entry) = try Self.authority(
            old, oldFolder: oldFolder, for: name, vaultKey.publicKey, at: now)
        // Workers accept nothing older than what they know, which may be newer than the snapshot.
        let known: UInt64 = former?.sealer?.certificate.serial ?? 0
        var founder = try FoundingMachine(
            configuration, vaultKey: vaultKey, by: secrets, entry, clusterID: old.clusterID,
            generation: max(old.generation, former?.generation ?? 0) + 1,
            serial: max(book.nextSerial(of: name, at: now), known &+ 1), at: now)
        founder.record.barredUpTo = founder.record.certified.serial - 1
        self.founder = founder
        operations =
            [.put(Keyring.key, founder.keyring.document.bytes)]
            + book.names.filter { $0 != name && !succession.workers.contains($0) }
            .compactMap { book.records[$0] }.map { record in
                var barred = record
                barred.barredUpTo =
                    max(record.barredUpTo, record.certified.serial) &+ Self.serialsSkipped
                barred.removedAt = record.removedAt ?? now
                return .put(MachineRecord.key(of: record.name), barred.document.bytes)
            } + [.put(MachineRecord.key(of: name), founder.record.document.bytes)]
    }

    private static func authority(
        _ old: Keyring, oldFolder: String?, for name: MachineName, _ vaultKey: [UInt8],
        at now: WallTime
    ) throws(ShellError) -> (AuthoritySecrets, Keyring.Authority) {
        guard let oldFolder else {
            return try AuthoritySecrets.create(for: [name: vaultKey], previous: nil, at: now)
        }
        let contents = try IdentityDirectory(dataDirectory: oldFolder).read()
        guard let machine = MachineName(contents.machine), var entry = old.issuing,
            let opener = GossipIdentity(secretKey: contents.vaultKey),
            let secrets = AuthoritySecrets(opening: entry, as: machine, with: opener),
            let box = entry.vault.box(for: vaultKey, by: machine, with: opener)
        else {
            throw ShellError(
                .identity, "decrypt the CA keys with the identity in \(oldFolder)",
                underlying: "the directory belongs to another cluster or to a removed node; use"
                    + " another server's data directory, or omit --identity to create a new CA")
        }
        entry.vault.keys = [name: box]
        entry.crossCertificatePEM = nil
        return (secrets, entry)
    }
}
