import Backups
import Daemon
import HostSystem
import Images
import Kubelet
import Raft
import Store

extension DaemonShell {
    var backupHost: BackupHost {
        BackupHost(logger, runtime) {
            await self.daemonView
        } currentState: {
            guard await self.followsLeader else {
                throw ShellError(.unreachable, "save", underlying: "this node has no quorum")
            }
            return try await self.server.appliedState
        } warn: { message in
            self.deliver(.kubelet(.nodeWarning(reason: "BackupFailed", message: message)))
        } secureImage: {
            try await self.images.keeper.secureAndVerify($0)
        }
    }

    private var followsLeader: Bool { core.currentRegistry != nil && core.upstream != nil }
}
