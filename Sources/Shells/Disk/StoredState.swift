import Glibc
package import HostSystem
package import Raft
package import Store

/// A node's snapshot with its whole WAL applied.
///
/// The WAL does not say which entries are committed, so a daemon applies none until it has a
/// leader. Applying all is what this node would do if it were elected: it keeps every acknowledged
/// write on this disk, and perhaps a few whose clients got no response.
package struct StoredState: Sendable {
    package private(set) var store: StoreCore
    /// Of the last entry.
    package private(set) var metadata: RaftSnapshotMetadata

    /// Changes no file and takes no lock. A read that meets a running daemon's write is repeated.
    package static func read(_ path: String, keys: StorageKeys) throws(ShellError) -> StoredState {
        for _ in 1...2 {
            if let state = try? StoredState(path, keys) { return state }
            usleep(200_000)
        }
        return try StoredState(path, keys)
    }

    private init(_ path: String, _ keys: StorageKeys) throws(ShellError) {
        // The WAL first: it may be older than the snapshot, but not newer.
        let records: [[UInt8]] = try WriteAheadLog.peek(directory: "\(path)/log", keys: keys)
        let snapshot: SnapshotReader? = try SnapshotFile(directory: path, keys: keys).open()
        store = try snapshot?.loadStore() ?? StoreCore()
        metadata = try snapshot?.raftMetadata() ?? .empty
        let entries: [RaftEntry]
        do {
            entries = try RaftRestoredState.replay(records: records, snapshot: metadata).entries
        } catch {
            throw ShellError(
                .corrupt, "read the WAL in \(path)",
                underlying: "\(error)")
        }
        for entry in entries {
            if case .command(let bytes) = entry.payload {
                _ = store.apply(bytes, index: entry.index)
            } else {
                store.skip(index: entry.index)
            }
            if case .membership(let membership) = entry.payload { metadata.membership = membership }
            (metadata.index, metadata.term) = (entry.index, entry.term)
        }
    }
}
