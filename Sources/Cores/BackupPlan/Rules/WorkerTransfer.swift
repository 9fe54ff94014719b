package import Base
import JSON
import Objects
package import ReplicatedStorage

/// What a server asks a worker to do with one of its local volumes. It names no repository.
package struct VolumeRequest: Sendable, Codable {
    package enum Operation: Sendable, Codable {
        /// The worker responds with a ``VolumeState``.
        case inspect
        /// It sends a mark once it has its instant, then an archive, and then a ``SavedBackup``.
        case save(SaveOptions, run: String)
        /// It sends an archive.
        case export
        /// It unpacks an archive beside the volume, and sends a mark. At the server's mark it swaps
        /// the two, and sends another.
        case restore(RestoreOptions)
        /// The same for an empty volume, with more options for tar.
        case `import`([String])
    }

    package let operation: Operation
    private let object: String

    package init(_ operation: Operation, _ volume: PersistentVolume) {
        (self.operation, object) = (operation, volume.json.text)
    }

    package var volume: PersistentVolume {
        PersistentVolume((try? JSON(parsing: Array(object.utf8))) ?? [:])
    }
}

/// The rule that a worker cannot stall a server: waiting uses up a credit that only data renews.
package struct TransferPatience: Sendable {
    /// A worker reads its whole directory tree, and may pause its Pods, before it sends anything.
    package static let silenceMax: Span = .minutes(10)
    package static let bytesPerSecondMin: Int64 = 64 << 10

    private let creditMax: Span
    private let bytesPerSecond: Int64
    private var credit: Span

    package init(silence: Span, bytesPerSecond: Int64 = bytesPerSecondMin) {
        (creditMax, credit, self.bytesPerSecond) = (silence, silence, bytesPerSecond)
    }

    /// Returns whether to go on.
    package mutating func note(bytes: Int, after wait: Span) -> Bool {
        credit = min(
            creditMax, credit - wait + .milliseconds(Int64(bytes) * 1_000 / bytesPerSecond))
        return credit > .zero
    }
}

// What a worker reports reaches the ledger, Events, terminals and arithmetic.

extension VolumeState {
    package init(reported: VolumeState) {
        self.init(
            hasData: reported.hasData, stamp: reported.stamp?.asStamp,
            spareBytes: reported.spareBytes.bounded)
        usedBytes = reported.usedBytes.bounded
    }
}

extension SavedBackup {
    /// - Parameter stored: what the server's restic has made of the worker's archive.
    package init(_ stored: SavedBackup, reported: SavedBackup) {
        self.init(id: stored.id, size: max(0, reported.size.bounded))
        (flaw, tear, start) = (stored.flaw, reported.tear, reported.start)
        pause = reported.pause.map { max(.zero, min($0, .minutes(60))) }
        stamp = reported.stamp?.asStamp
        hookFailures = reported.hookFailures.mapValues { $0.printable() }
    }
}

extension Int64 {
    fileprivate var bounded: Int64 { Swift.max(-1 << 56, Swift.min(self, 1 << 56)) }
}

extension String {
    fileprivate var asStamp: String { printable(bytesMax: 32) }
}
