package import Base
package import Objects
package import ReplicatedStorage

/// One command, or one look. Each can be repeated, and cut off anywhere.
package enum BackupAction: Sendable, Equatable {
    /// Ends what an earlier run of the daemon has left. Responds with the hooks that it owes.
    case cleanUp
    /// A patch is a JSON merge patch. To create what exists, or delete what does not, succeeds.
    case write(ObjectWrite)
    case warn(StorageWarning)

    /// Without a node, those of all.
    case listPods(namespace: String, node: String?)
    /// Keeps them for ``cleanUp``, until the machine reboots.
    case oweHooks([BackupHook])
    case runHook(BackupHook)

    /// Shows that the repository responds, and lists its locks.
    case open(mayCreate: Bool)
    /// Removes all locks, unless there are others than these by now.
    case unlock(Set<String>)
    /// Without a PVC, the cluster's snapshot.
    case save(BackupClaim?, BackupLabel, SaveOptions)
    case confirm(BackupClaim?, BackupReceipt)
    /// Reads all data of a backup.
    case readBack(String)
    case list
    case prune(forgetting: [String])
    case check(CheckScope)

    case inspect(BackupClaim)
    /// Replaces the volume's contents, as long as the ledger gives this node the restore.
    case restore(BackupClaim, RestoreOptions)

    /// These take as long as there is data, report progress, and can be cancelled.
    package var usesRepository: Bool {
        switch self {
        case .open, .unlock, .save, .confirm, .readBack, .list, .prune, .check, .restore: true
        case .cleanUp, .write, .warn, .listPods, .oweHooks, .runHook, .inspect: false
        }
    }
}

package enum BackupResponse: Sendable {
    case done
    case hooks([BackupHook])
    case pods([Pod])
    case locks([ResticLock])
    case saved(SavedBackup)
    case listing(RepositoryListing)
    case volume(VolumeState)
    /// The repository has responded, but with wrong or missing data.
    case damage(String)
}

package typealias BackupResult = Result<BackupResponse, BackupError>

package enum BackupInput: Sendable {
    /// Arrives with each change, at the deadline, and before each result.
    case view(BackupView)
    /// What restic has read and written so far.
    case progress(Ticket, readBytes: Int64, writtenBytes: Int64)
    case finished(Ticket, BackupResult)
    /// The daemon is about to exit.
    case stop
}

package enum BackupEffect: Sendable, Equatable {
    /// Respond with `.finished`.
    case perform(Ticket, BackupAction)
    /// The action still finishes, perhaps with success.
    case cancel(Ticket)
    case log(String, isError: Bool)
}

/// What a node's daemon knows of the cluster.
package struct BackupView: Sendable {
    package var wall: WallTime = WallTime(seconds: 0)
    /// The node has caught up with the cluster, and knows a leader.
    package var isCurrent: Bool = false
    /// This node's own, which its Node may not show yet.
    package var address: String = ""
    package var alive: Set<String> = []
    /// The coordinator of replicated storage.
    package var storageNode: String?
    /// A random name, in case the cluster has to begin a new series.
    package var spareSeries: String = ""
    package var objects: BackupObjects = BackupObjects()

    package init() {}
}
