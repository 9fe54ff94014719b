import Disk
import Glibc
import HostSystem
import TestSupport
import Testing

/// Cuts the real WAL at every system call of its life, and again at every call of the repair.
@Suite struct DiskRepairTests {
    private func record(_ number: Int) -> [UInt8] { Array(repeating: UInt8(number), count: 3_000) }

    /// Appends across a segment's end, and compacts. Returns what was acknowledged and attempted.
    private func live(_ log: WriteAheadLog) -> (durable: Int, attempted: Int) {
        for number in 1...5 {
            do {
                log.append([record(number)])
                try number == 4 ? log.replace(with: (1...4).map(record)) : log.sync()
            } catch {
                return (number - 1, number)
            }
        }
        return (5, 5)
    }

    @Test func `a nearly full disk gets a smaller segment`() throws {
        let folder = try DiskFolder()
        var calls = DiskCalls()
        calls.allocate = { $1 > 4 << 20 ? ENOSPC : DiskCalls().allocate($0, $1) }
        let (log, _) = try WriteAheadLog.open(
            directory: folder.path, segmentBytesMax: 64 << 20, calls: calls)
        try log.replace(with: [Array(repeating: 1, count: 5 << 20)])
        log.append([record(2)])
        try log.sync()
        #expect(try WriteAheadLog.open(directory: folder.path).records.last == record(2))
    }

    @Test(arguments: [ENOSPC, EIO])
    func `no cut loses an acknowledged record, and a replacement ends the failure`(_ error: Int32)
        throws
    {
        for cut in 0... {
            for secondCut in 0... {
                let (folder, disk) = (try DiskFolder(), FaultyDisk())
                let (log, _) = try WriteAheadLog.open(
                    directory: folder.path, segmentBytesMax: 4_096, calls: disk.calls)
                disk.fail(after: cut, with: error)
                let (durable, attempted) = live(log)
                guard durable < attempted else { return #expect(cut > 20) }
                let all = (1...attempted).map(record)
                disk.fail(after: secondCut, with: error)
                let isRepaired = (try? log.replace(with: all)) != nil
                #expect(!folder.names.contains { $0.hasPrefix("log-") && $0.hasSuffix(".tmp") })

                let copy = try DiskFolder()
                for name in folder.names { try copy.write(folder.read(name), to: name) }
                let afterCrash = try WriteAheadLog.open(directory: copy.path).records
                #expect(afterCrash.count >= durable && all.starts(with: afterCrash))

                disk.fail(after: .max)
                if !isRepaired { try log.replace(with: all) }
                log.append([record(9)])
                try log.sync()
                #expect(try WriteAheadLog.open(directory: folder.path).records == all + [record(9)])
                if isRepaired { break }
            }
        }
    }
}
