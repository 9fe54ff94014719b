import Base
import ClusterSetup
import Disk
import Glibc
import HostSystem
import NodeConfiguration
import PKI
import Synchronization
import TestSupport
import Testing

/// What a log calls durable has been synced, and not only written.
@Suite struct DiskSyncTests {
    /// What is written and not synced, by descriptor.
    private final class Observer: Sendable {
        /// Stands for a file that got its name by a rename, until a folder is synced.
        private static let newName: Int32 = -1

        private let dirty = Mutex<Set<Int32>>([])
        private let syncs = Mutex(0)

        var isClean: Bool { dirty.withLock { $0.isEmpty } }
        var syncCount: Int { syncs.withLock { $0 } }

        var calls: DiskCalls {
            var calls = DiskCalls()
            calls.write = { descriptor, bytes in
                self.dirty.withLock { _ = $0.insert(descriptor) }
                return Glibc.write(descriptor, bytes.baseAddress, bytes.count)
            }
            calls.syncData = { self.synced($0, fdatasync($0)) }
            calls.sync = {
                self.dirty.withLock { _ = $0.remove(Self.newName) }
                return self.synced($0, fsync($0))
            }
            calls.rename = { old, new in
                self.dirty.withLock { _ = $0.insert(Self.newName) }
                return Glibc.rename(old, new)
            }
            return calls
        }

        private func synced(_ descriptor: Int32, _ result: Int32) -> Int32 {
            dirty.withLock { _ = $0.remove(descriptor) }
            syncs.withLock { $0 += 1 }
            return result
        }
    }

    @Test func `every batch is synced before it is called durable, and once`() throws {
        let folder = try DiskFolder()
        let observer = Observer()
        let (log, _) = try WriteAheadLog.open(
            directory: folder.path, segmentBytesMax: 1 << 20, calls: observer.calls)
        #expect(observer.isClean)
        for batch in 1...3 {
            let before = observer.syncCount
            log.append((0..<10).map { [UInt8](repeating: UInt8($0), count: 100 * batch) })
            try log.sync()
            #expect(observer.isClean, "batch \(batch) was written and not synced")
            #expect(observer.syncCount == before + 1, "one sync for ten records")
        }
    }

    /// The log on the same disk would wait for one long sync at the end.
    @Test func `a snapshot that arrives is synced as it comes`() throws {
        let folder = try DiskFolder()
        let observer = Observer()
        let file = SnapshotFile(directory: folder.path, calls: observer.calls)
        let piece = [UInt8](repeating: 1, count: 1 << 20)
        for number in 0..<16 { try file.writeIncoming(piece, at: number * piece.count) }
        #expect(observer.syncCount == 2)
    }

    @Test func `a replaced log is synced before the old one goes`() throws {
        let folder = try DiskFolder()
        let observer = Observer()
        let (log, _) = try WriteAheadLog.open(
            directory: folder.path, segmentBytesMax: 1 << 20, calls: observer.calls)
        try log.replace(with: [[1, 2, 3]])
        #expect(observer.isClean)
    }

    /// The log is sealed with a new key as soon as the identity has it. If the power then took the
    /// file's new name, nothing would open the log any more.
    @Test func `an identity is synced with its name`() throws {
        let folder = try DiskFolder()
        let configuration = try MachineConfiguration(
            yaml: "name: a\naddress: 192.0.2.1\ndataDirectory: \(folder.path)\n",
            file: "config.yaml")
        _ = try ClusterCreation(configuration: configuration)
            .create(at: WallTime(seconds: 1_790_000_000))
        let observer = Observer()
        let directory = IdentityDirectory(dataDirectory: folder.path)
        try directory.write(directory.read(), calls: observer.calls)
        #expect(observer.isClean)
        #expect(observer.syncCount == 2, "the file and its folder")
    }
}
