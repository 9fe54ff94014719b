import Base
import Disk
import Glibc
import HostSystem
import TestSupport
import Testing

/// Small frames are written as whole blocks, past the page cache; large ones plainly.
@Suite struct DiskBlockTests {
    @Test(arguments: [true, false])
    func `frames of all sizes come back, across blocks, segments and restarts`(
        takesBlocks: Bool
    ) throws {
        let folder = try DiskFolder()
        var calls = DiskCalls()
        calls.write = { descriptor, bytes in
            if !takesBlocks, fcntl(descriptor, F_GETFL) & __O_DIRECT != 0 {
                errno = EINVAL
                return -1
            }
            return Glibc.write(descriptor, bytes.baseAddress, bytes.count)
        }
        var random = Random(seed: 1)
        var written: [[UInt8]] = []
        for _ in 0..<6 {
            let (log, records) = try WriteAheadLog.open(
                directory: folder.path, segmentBytesMax: 700_000, calls: calls)
            try #require(records == written)
            for _ in 0..<60 {
                // The second ends its frame with a block.
                let sizes = [100, 8_192 - log.endOffset % 4_096 - 15, 5_000, 65_500, 70_000]
                let count = sizes[random.below(sizes.count)]
                written.append([UInt8](repeating: UInt8(1 + written.count % 255), count: count))
                log.append(written.suffix(1))
                try log.sync()
            }
        }
        #expect(try WriteAheadLog.open(directory: folder.path).records == written)
    }
}
