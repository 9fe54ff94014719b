import Base
package import HostSystem

/// Writes a snapshot file from its beginning to its end, block by block, see ``SnapshotReader``.
/// Not `Sendable`: it belongs to one thread.
package final class SnapshotWriter {
    private let file: SealedFileWriter
    private var frames = SnapshotFrames()

    /// Makes the file, or empties it, and writes its head.
    package init(
        creating path: String, _ sealing: SealedFileWriter.Sealing, metadata: [UInt8],
        savedAt: Int64, calls: DiskCalls = DiskCalls()
    ) throws(ShellError) {
        file = try SealedFileWriter(creating: path, sealing, calls: calls)
        try file.write(frames.beginning(metadata: metadata, savedAt: savedAt))
    }

    /// Adds a block of at most ``SnapshotReader/frameBytesMax`` bytes.
    package func append(_ block: [UInt8]) throws(ShellError) {
        try file.write(frames.block(block))
    }

    /// Writes the end and makes everything durable.
    package func finish() throws(ShellError) {
        try file.write(frames.end())
        try file.finish()
    }
}
