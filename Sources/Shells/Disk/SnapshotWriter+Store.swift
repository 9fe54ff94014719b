package import HostSystem
package import Raft
package import Store

extension SnapshotWriter {
    /// Writes a whole snapshot file, and syncs it.
    package static func write(
        _ store: StoreCore, _ metadata: RaftSnapshotMetadata, to path: String,
        _ sealing: SealedFileWriter.Sealing, savedAt: Int64
    ) throws(ShellError) {
        let writer: SnapshotWriter = try SnapshotWriter(
            creating: path, sealing, metadata: RaftRecord.snapshot(metadata).encoded(),
            savedAt: savedAt)
        do {
            try store.encodeBlocks { try writer.append($0) }
        } catch {
            throw error as? ShellError
                ?? ShellError(.other, "write \(path)", underlying: "\(error)")
        }
        try writer.finish()
    }
}
