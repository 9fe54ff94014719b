import Glibc
import HostSystem

/// Puts frames behind each other into one segment, so that the sync of a small one costs little.
///
/// Blocks that were only set aside are marked as unwritten, and the first write to each changes the
/// file's metadata, which its sync must write too. So zeros are written ahead of small frames. And
/// these go past the page cache, whose writeback takes longer than the device (decision 46).
///
/// Large frames, and all where the file system or the device refuses, are written plainly.
final class FrameWriter {
    private static let blockBytes = 4_096
    private static let smallFrameBytesMax = 65_536
    private static let aheadBytes = 262_144
    private static let bufferBytes = blockBytes + smallFrameBytesMax + aheadBytes

    private let file: File
    /// Nothing but a frame may go beyond it: a full segment ends with its last frame.
    private let allocated: Int
    /// Where the next frame goes.
    private(set) var end: Int
    /// Up to where the file has been written.
    private var written: Int
    private var mayBypassCache = true
    /// Zeros, between writes behind what the last block of the file holds.
    private let buffer = UnsafeMutableRawBufferPointer.allocate(
        byteCount: bufferBytes, alignment: blockBytes)
    private var holdsLastBlock = false

    /// - Parameter file: open for reading and writing, with zeros from `end` to `allocated`.
    init(_ file: File, end: Int, allocated: Int) {
        (self.file, self.end, self.allocated, written) = (file, end, allocated, end)
        buffer.initializeMemory(as: UInt8.self, repeating: 0)
    }

    deinit { buffer.deallocate() }

    /// Writes a frame and makes it durable.
    func append(_ frame: [UInt8]) throws(ShellError) {
        let isDirect = mayBypassCache && frame.count <= Self.smallFrameBytesMax
        let isWritten = isDirect ? try writeBlocks(frame) : false
        if !isWritten {
            holdsLastBlock = false
            _ = file.setBypassesCache(false)
            try file.rewrite(frame, at: end)
        }
        try file.syncData()
        end += frame.count
    }

    /// Writes whole blocks: what the first one holds already, the frame, and zeros. The page cache
    /// would write that block again, too. False when it cannot be done.
    private func writeBlocks(_ frame: [UInt8]) throws(ShellError) -> Bool {
        let start = Self.blockStart(end)
        let (kept, used) = (end - start, end - start + frame.count)
        let needed = Self.blockStart(start + used + Self.blockBytes - 1)
        let last = needed <= written ? needed : Self.blockStart(needed + Self.aheadBytes - 1)
        guard needed <= allocated else { return false }
        if !holdsLastBlock { try readLastBlock(from: start) }
        UnsafeMutableRawBufferPointer(rebasing: buffer[kept...]).copyBytes(from: frame)
        let count = min(last, Self.blockStart(allocated)) - start
        mayBypassCache = try file.write(
            bypassingCache: UnsafeRawBufferPointer(rebasing: buffer[..<count]), at: start)
        guard mayBypassCache else { return false }
        written = max(written, start + count)
        let rest = UnsafeRawBufferPointer(rebasing: buffer[Self.blockStart(used)..<used])
        buffer.copyMemory(from: rest)
        clear(rest.count..<used)
        return true
    }

    private func readLastBlock(from start: Int) throws(ShellError) {
        _ = file.setBypassesCache(false)
        clear(0..<Self.blockBytes)
        buffer.copyBytes(from: try file.read(from: start, countMax: end - start))
        holdsLastBlock = true
    }

    private func clear(_ range: Range<Int>) {
        UnsafeMutableRawBufferPointer(rebasing: buffer[range])
            .initializeMemory(as: UInt8.self, repeating: 0)
    }

    private static func blockStart(_ offset: Int) -> Int { offset - offset % blockBytes }
}
