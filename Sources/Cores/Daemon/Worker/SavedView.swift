package import Base
import Gossip
import Kubelet
import Objects
package import Store

/// What a worker keeps on its disk, to start its Pods without a server after a power cut.
package struct SavedView: Sendable {
    var store: StoreCore = StoreCore()
    var table: AssignmentTable = AssignmentTable()
    var tokens: [TokenRequest: ServiceAccountToken] = [:]

    private static let version: UInt64 = 1

    package init() {}

    package var revision: Revision { store.revision }

    /// Too much work for the daemon's loop.
    package func encoded() -> [UInt8] {
        var writer: ByteWriter = ByteWriter(capacity: 64 << 10)
        writer.write(Self.version, store.revision.number, UInt64(store.snapshot.count))
        for (key, document) in store.snapshot.list(.everything) {
            writer.write(FeedBatch.Entry(key: key, document: document))
        }
        let rows: [AssignmentEntry] = table.sortedEntries.filter { !$0.isTombstone }
        writer.writeCount(rows.count)
        for row in rows { writer.writeBytes(GossipCodec.encode(row)) }
        writer.writeCount(tokens.count)
        for (request, token) in tokens.sorted(by: { $0.value.text < $1.value.text }) {
            writer.write(request)
            writer.write(token)
        }
        return writer.bytes
    }

    package init(decoding bytes: [UInt8]) throws(DecodeError) {
        var reader: ByteReader = ByteReader(bytes)
        guard try reader.readVarint() == Self.version else {
            throw DecodeError(expected: "version \(Self.version) of a saved view", offset: 0)
        }
        let revision: Revision = Revision(try reader.readVarint())
        let entries: [FeedBatch.Entry] = try reader.readList { reader throws(DecodeError) in
            try reader.readFeedEntry()
        }
        _ = store.merge(entries.map { ($0.key, $0.document) }, revision: revision, index: 0)
        for _ in 0..<(try reader.readCount(atMost: .max)) {
            table.merge(try GossipCodec.decodeEntry(try reader.readBytes(atMost: .max)))
        }
        for _ in 0..<(try reader.readCount(atMost: .max)) {
            let request: TokenRequest = try reader.readTokenRequest()
            tokens[request] = try reader.readToken()
        }
        try reader.expectEnd()
    }
}

/// When a worker saves its view: soon after a change, but so seldom that an SD card lasts.
struct ViewSaver: Sendable {
    /// The disk has no view older than this.
    private(set) var savedRevision: Revision = .zero
    private var saving: Revision?
    private var isStale: Bool = false
    private var isUrgent: Bool = false
    private var nextAt: Instant = .zero

    private static let pauseMin: Span = .seconds(5)
    private static let bytesPerSecondMax: Int = 10_000

    var deadline: Instant? { isStale && saving == nil ? (isUrgent ? .zero : nextAt) : nil }

    /// - Parameter isUrgent: the saved view would start a Pod that must not start.
    mutating func noteChange(isUrgent: Bool = false) {
        isStale = true
        if isUrgent { self.isUrgent = true }
    }

    mutating func begin(_ revision: Revision, at now: Instant) -> Bool {
        guard let deadline, deadline <= now else { return false }
        (saving, isStale, isUrgent) = (revision, false, false)
        return true
    }

    mutating func finish(_ outcome: ViewSaving, at now: Instant) {
        guard let revision = saving.take() else { return }
        nextAt = now + Self.pauseMin
        switch outcome {
        case .saved(let bytes):
            savedRevision = revision
            nextAt = max(nextAt, now + .seconds(Int64(bytes / Self.bytesPerSecondMax)))
        case .removed: (savedRevision, isStale) = (revision, true)
        case .failed: isStale = true
        }
    }
}

/// What became of ``DaemonEffect/saveView(_:)``.
package enum ViewSaving: Sendable {
    case saved(bytes: Int)
    /// It could not be written, and the former one is gone.
    case removed
    case failed
}
