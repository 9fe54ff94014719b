import Backups
import Daemon
import HostSystem
import Kubelet
import Raft
import Store

extension DaemonShell {
    var backupHost: BackupHost {
        BackupHost(logger, runtime) { members in
            await self.storageView(of: members)
        } currentState: {
            guard await self.followsLeader else {
                throw ShellError(.unreachable, "save", underlying: "this node has no quorum")
            }
            return await self.appliedState
        } warn: { message in
            self.deliver(.kubelet(.nodeWarning(reason: "BackupFailed", message: message)))
        }
    }

    private var followsLeader: Bool { core.currentRegistry != nil && core.raft.leader != nil }

    /// What a snapshot holds.
    var appliedState: (StoreCore, RaftSnapshotMetadata) {
        let index: UInt64 = core.store.appliedIndex
        let term: UInt64 = core.raft.entry(at: index)?.term ?? core.raft.snapshotMetadata.term
        return (
            core.store,
            RaftSnapshotMetadata(index: index, term: term, membership: core.raft.membership)
        )
    }
}
