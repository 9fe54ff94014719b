import Disk
package import HostSystem
import Raft
package import Store

extension SnapshotArchive {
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
