import Base
import Disk
package import HostSystem
import Identity
import Raft
package import Store

extension SnapshotArchive {
    /// Writes a snapshot that each member of its cluster can decrypt, and the passphrase too.
    static func write(
        _ store: StoreCore, _ metadata: RaftSnapshotMetadata, to path: String, passphrase: String?
    ) throws(ShellError) {
        let members: [MachineRecord] = IdentityBook(store.snapshot).servers
        let recipients: KeyEnvelope.Recipients = KeyEnvelope.Recipients(
            machines: members.map { ($0.name, $0.vaultKey) }, passphrase: passphrase)
        try SnapshotWriter.write(
            store, metadata, to: path, .recipients(recipients), savedAt: WallTime.now.seconds)
    }

    /// Writes another file, which is not sealed, whose Store is a changed one; the log's term and
    /// members stay.
    package func write(
        to path: String, changing change: (StoreCore) -> StoreCore
    ) throws(ShellError) {
        let store = change(self.store)
        var metadata = self.metadata
        metadata.index = store.appliedIndex
        try SnapshotWriter.write(store, metadata, to: path, .plain, savedAt: reader.savedAt)
    }
}
