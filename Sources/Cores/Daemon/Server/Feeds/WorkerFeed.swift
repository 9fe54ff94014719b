import Base
import Identity
import JSON
import Kubelet
import Objects
import Store
import StoreViews

/// A server's session with one worker: which documents are that worker's own, and which of them
/// and of the ``SharedView`` it is owed.
///
/// Only keys wait, so a slow worker gets the newest version alone, and costs no more memory than
/// its view. A document is sent whole only if the snapshot that it is read from makes it the
/// worker's own.
struct WorkerFeed: Sendable {
    enum Phase {
        /// The server waits for a read index.
        case greeted
        case awaitingHeld
        case streaming
    }

    let session: UInt64
    var phase: Phase = .greeted
    var heardAt: Instant
    var requestCount: UInt64 = 0
    var acknowledged: UInt64 = 0
    var responses: [FeedBatch.Response] = []
    /// The worker has polled, and gets a batch although nothing has changed.
    var isPolled: Bool = false

    private let node: String
    /// By Pod and local volume.
    private var needs: [Key: [Key]] = [:]
    private var own: Set<Key> = []
    private var outdated: Set<Key> = []
    private var owed: Set<Key> = []
    private var batchCount: UInt64 = 0
    private var isInBatches: Bool = false

    private static let batchBytes: Int = 256 << 10
    private static let batchesInFlightMax: UInt64 = 8

    init(session: UInt64, of worker: MachineName, at now: Instant) {
        self.session = session
        node = worker.text
        heardAt = now
    }

    mutating func begin(_ held: [HeldDocument], _ shared: SharedView, _ snapshot: Snapshot) {
        phase = .streaming
        isInBatches = true
        outdated = shared.owned[node] ?? []
        findOwn(shared, snapshot)
        owed = []
        var missing: Set<Key> = own.filter { snapshot[$0] != nil }
        var sharedCount: Int = 0
        for document in held {
            var digest: UInt64? = shared.entries[document.key]?.digest
            if digest != nil { sharedCount += 1 }
            if missing.remove(document.key) != nil { digest = snapshot[document.key]?.digest }
            if digest != document.digest { owed.insert(document.key) }
        }
        owed.formUnion(missing)
        guard sharedCount < shared.entries.count else { return }
        let heldKeys: Set<Key> = Set(held.lazy.map(\.key))
        owed.formUnion(shared.entries.keys.lazy.filter { !heldKeys.contains($0) })
    }

    /// - Parameter namesObjects: it is a PVC or a PersistentVolume, which add to a Pod's needs.
    /// - Returns: whether the change concerns the worker.
    mutating func note(_ key: Key, _ update: SharedView.Update, namesObjects: Bool) -> Bool {
        guard phase == .streaming else { return false }
        let isOwn: Bool = own.contains(key)
        if isOwn || update.isShared { owed.insert(key) }
        if update.nodes.contains(node) || isOwn && needs[key] != nil { outdated.insert(key) }
        if isOwn, namesObjects { outdated.formUnion(needs.filter { $1.contains(key) }.keys) }
        return !owed.isEmpty || !outdated.isEmpty
    }

    /// Another ``SharedView`` has taken the place of one that had these keys.
    mutating func owe(_ keys: some Sequence<Key>) {
        if phase == .streaming { owed.formUnion(keys) }
    }

    /// How many Pods of the worker's are mirror Pods, at most.
    var mirrorCount: Int { needs.count { $0.key.resource == "pods" && $0.value.isEmpty } }

    /// The next batch and its number, if one is due.
    ///
    /// - Parameter store: all its changes have been noted.
    mutating func nextBatch(_ shared: SharedView, _ store: StoreCore) -> (UInt64, FeedBatch)? {
        guard phase == .streaming, batchCount < acknowledged + Self.batchesInFlightMax,
            isPolled || isInBatches || !owed.isEmpty || !outdated.isEmpty || !responses.isEmpty
        else { return nil }
        if !outdated.isEmpty { findOwn(shared, store.snapshot) }
        var batch: FeedBatch = FeedBatch()
        var bytes: Int = 0
        for key in owed.sorted() {
            guard bytes < Self.batchBytes else { break }
            let document: Document? =
                own.contains(key) ? store.snapshot[key] : shared.entries[key]?.document
            batch.entries.append(FeedBatch.Entry(key: key, document: document))
            bytes += 64 + (document?.bytes.count ?? 0)
            owed.remove(key)
        }
        if owed.isEmpty {
            batch.position = FeedBatch.Position(revision: store.revision, index: store.appliedIndex)
        }
        while owed.isEmpty, bytes < 2 * Self.batchBytes, !responses.isEmpty {
            batch.responses.append(responses.removeFirst())
            if case .success(.object(let json)) = batch.responses.last?.result {
                bytes += json.bytes.count
            }
        }
        (isPolled, isInBatches) = (false, !owed.isEmpty)
        batchCount += 1
        return (batchCount, batch)
    }

    /// A sign of life while the worker waits for its turn, or for the ``SharedView``.
    mutating func emptyBatch() -> (UInt64, FeedBatch)? {
        guard isPolled else { return nil }
        isPolled = false
        batchCount += 1
        return (batchCount, FeedBatch())
    }

    private mutating func findOwn(_ shared: SharedView, _ snapshot: Snapshot) {
        func read(_ key: Key) -> JSON? { snapshot[key].flatMap { try? JSON(parsing: $0.bytes) } }
        var isChanged: Bool = own.isEmpty
        for key in outdated {
            var needed: [Key]?
            if shared.owned[node]?.contains(key) == true {
                let pod: Pod? = key.resource == "pods" ? read(key).map(Pod.init) : nil
                needed = pod?.neededObjects { read(Key($0)) }.map(Key.init) ?? []
                // Kept logs note the namespace's UID. A mirror Pod needs nothing, and gets nothing.
                if pod != nil, needed?.isEmpty == false {
                    needed?.append(Key(ObjectKey(.namespaces, name: key.namespace)))
                }
            }
            if needs[key] != needed { (needs[key], isChanged) = (needed, true) }
        }
        outdated = []
        guard isChanged else { return }
        let fixed: [ObjectKey] = [
            ObjectKey(.nodes, name: node), ObjectKey(.csiNodes, name: node),
            WarmImageList.key(ofNode: node),
        ]
        let found: Set<Key> = Set(fixed.map(Key.init)).union(needs.keys).union(
            needs.values.joined())
        // A Pod may name what is no valid key.
        owed.formUnion(found.symmetricDifference(own).filter { snapshot[$0] != nil })
        own = found
    }
}
