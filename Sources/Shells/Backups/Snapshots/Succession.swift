package import Base
import Disk
package import Identity
import JSON
import Objects
import PKI
import RolloutPlan
import Store
import StoreViews

/// What a restored or recovered cluster takes over from the one that it replaces.
package struct Succession: Sendable {
    /// The workers that stay members. The new server contacts them, and they follow it.
    package var workers: [MachineName] = []
    /// The old cluster may go on beside the new one.
    package var isCopy: Bool = false
    package private(set) var serverAddresses: [String] = []
    private(set) var identities: IdentityBook
    /// How much further than usual the revision and the log index skip. Workers keep running, and
    /// would ignore rows that seem older than those of an earlier restore.
    private(set) var extraSkip: (revisions: UInt64, indexes: UInt64) = (0, 0)

    /// No cluster sustains this rate, so a later restore of one snapshot passes an earlier one.
    private static let writesPerSecond: UInt64 = 1_000

    package var trust: TrustUpdate { TrustUpdate(identities, savedGeneration: 0) }
    package var removedWorkers: [MachineName] {
        identities.workers.filter { !workers.contains($0) }
    }

    /// - Parameters:
    ///   - oldFolder: the data directory that opens the CA. Without it, no worker can stay.
    ///   - ageSeconds: of a snapshot; nil if the Store is that of `oldFolder` itself.
    init(_ store: StoreCore, oldFolder: String?, ageSeconds: UInt64? = nil) {
        let saved: IdentityBook = IdentityBook(store.snapshot)
        identities = saved
        guard let oldFolder, let authority = saved.keyring?.issuing?.id else { return }
        var stores: [StoreCore] = [store]
        if let ageSeconds {
            // The directory knows who was removed or admitted since, unless it is damaged.
            let later: StoreCore = (try? StoredState.read(oldFolder).store) ?? store
            takeNewerRecords(of: later.snapshot)
            stores.append(later)
            let writes: UInt64 = min(ageSeconds, 1 << 32) * Self.writesPerSecond
            extraSkip = (
                max(later.revision, store.revision).number - store.revision.number + writes,
                max(later.appliedIndex, store.appliedIndex) - store.appliedIndex + writes
            )
        }
        serverAddresses = stores.flatMap { $0.snapshot.documents(.nodes) }.compactMap {
            $0.parseObject()
        }
        .map(Node.init).filter { !$0.isWorker }.compactMap(\.internalAddress)
        // After a rotation, workers do not trust the snapshot's CA any more.
        guard let former = try? IdentityDirectory(dataDirectory: oldFolder).read(),
            former.authorities.contains(where: { $0.id == authority })
        else { return }
        // The Node and the Pods of a former server are not for a worker of that name.
        let servers: [MachineName] = saved.servers.map(\.name)
        workers = identities.workers.filter {
            identities.records[$0]?.certified.authority == authority && !servers.contains($0)
        }
    }

    private mutating func takeNewerRecords(of snapshot: Snapshot) {
        for (name, record) in IdentityBook(snapshot).records {
            if let known = identities.records[name],
                (record.barredUpTo, record.certified.serial)
                    < (known.barredUpTo, known.certified.serial)
            {
                continue
            }
            let key: Key = MachineRecord.key(of: name)
            identities.apply(key, snapshot[key])
        }
    }

    /// The writes that keep ``workers`` in the cluster, and cancel an upgrade or a reboot.
    func operations(on snapshot: Snapshot, at now: WallTime) -> [Store.Operation] {
        var decision: IdentityBook.Decision = IdentityBook.Decision()
        for name in workers {
            guard var record = identities.records[name], let address = record.worker?.address
            else { continue }
            // It may have renewed since. A later removal must revoke those certificates too.
            record.certified.previousSerial =
                record.certified.previousSerial ?? record.certified.serial
            record.certified.serial = identities.nextSerial(of: name, at: now)
            decision.operations.append(.put(MachineRecord.key(of: name), record.document.bytes))
            decision.readdressNode(of: name, to: address, in: snapshot)
        }
        return decision.operations + Rollout.cancellations(in: snapshot)
    }
}
