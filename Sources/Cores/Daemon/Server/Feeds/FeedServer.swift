import Base
import Identity
import Objects
import Raft
import Store

/// A server's side of its workers' feeds (``WorkerMessage``).
struct FeedServer: Sendable {
    enum Effect {
        case send(MachineName, ServerMessage)
        /// Respond with ``onCurrent(_:into:)`` after a read index.
        case synchronize(WorkerCall)
        /// Respond with ``respond(to:_:)``.
        case serve(WorkerCall, WorkerRequest)
        /// The workers that have a session have changed.
        case feeding([MachineName])
    }

    /// Nil in a cluster without workers.
    private(set) var shared: SharedView?
    private var feeds: [MachineName: WorkerFeed] = [:]
    /// The keys of `feeds`, sorted.
    private var names: [MachineName] = []
    /// Those that may have something to send.
    private var due: Set<MachineName> = []
    /// They outlast sessions, or a worker would begin one for each burst.
    private var budgets: [MachineName: TokenBucket] = [:]
    /// Digests that wait to be compared with the view, oldest first.
    private var held: [MachineName: (since: Instant, documents: [HeldDocument])] = [:]
    private var nextSweepAt: Instant = .zero
    private let limits: DaemonLimits
    /// After so long without a message, the worker has gone to another server.
    private let silenceMax: Span

    static let throttled: StatusError = StatusError(
        .tooManyRequests, "this worker has sent too many requests")

    /// They change with every Pod, and are in no worker's view.
    private static let unseen: Set<String> = [
        "endpoints", "endpointslices", "replicasets", "deployments",
    ]

    init(_ configuration: DaemonConfiguration) {
        limits = configuration.limits
        silenceMax = configuration.raft.electionTimeoutMin * 8
    }

    var isStale: Bool { !due.isEmpty }

    var deadline: Instant? {
        if shared?.isLoaded == false || !held.isEmpty { return .zero }
        return feeds.isEmpty ? nil : nextSweepAt
    }

    private var longestWaiting: MachineName? {
        let earliest: Instant? = held.values.map(\.since).min()
        return held.filter { $0.value.since == earliest }.keys.min()
    }

    func mirrorCount(of worker: MachineName) -> Int { feeds[worker]?.mirrorCount ?? 0 }

    // MARK: The Store

    /// Follows the identities: only these are served.
    mutating func admit(_ workers: Set<MachineName>, _ snapshot: Snapshot, into out: inout [Effect])
    {
        end(names.filter { !workers.contains($0) }, into: &out)
        budgets = Dictionary(
            uniqueKeysWithValues: workers.map { name in
                let fresh: TokenBucket = TokenBucket(
                    size: limits.workerBurst, perSecond: limits.workerRequestsPerSecond)
                return (name, budgets[name] ?? fresh)
            })
        shared = workers.isEmpty ? nil : shared ?? SharedView(snapshot)
    }

    mutating func onStoreReplaced(into out: inout [Effect]) {
        end(names, into: &out)
        shared = nil
    }

    /// Returns the exhausted quotas that the changes count against.
    mutating func onChanges(_ changes: [Change], _ snapshot: Snapshot) -> [QuotaLedger.Account] {
        guard shared != nil else { return [] }
        var exhausted: [QuotaLedger.Account] = []
        for change in changes where !Self.unseen.contains(change.key.resource) {
            guard let update = shared?.update(change.key, change.document) else { continue }
            if let account = update.exhausted { exhausted.append(account) }
            guard change.key.resource != "events" else { continue }
            let namesObjects: Bool = change.key.resource.hasBytePrefix("persistentvolume")
            // A view that is being loaded may not know whose Pod it was.
            let isOfOneNode: Bool =
                change.key.resource == "pods" && !update.isShared && shared?.isLoaded == true
            for name in isOfOneNode ? update.nodes.compactMap({ MachineName($0) }) : names
            where feeds[name]?.note(change.key, update, namesObjects: namesObjects) == true {
                due.insert(name)
            }
        }
        guard let former = shared, former.hasPolicies != SharedView.hasPolicies(snapshot)
        else { return exhausted }
        for index in feeds.values.indices { feeds.values[index].owe(former.entries.keys) }
        shared = SharedView(snapshot)
        return exhausted
    }

    /// - Parameter snapshot: all its changes have been told.
    mutating func wake(_ snapshot: Snapshot, at now: Instant, into out: inout [Effect]) {
        if shared?.isLoaded == false {
            shared?.load(from: snapshot, limit: limits.controlLoadMax)
            if let shared, shared.isLoaded {
                for index in feeds.values.indices { feeds.values[index].owe(shared.entries.keys) }
                due.formUnion(names)
            }
        }
        // One at a time: when a server dies, hundreds come at once, and other work must go on.
        if let shared, shared.isLoaded, let name = longestWaiting,
            let first = held.removeValue(forKey: name)
        {
            feeds[name]?.begin(first.documents, shared, snapshot)
            due.insert(name)
        }
        guard nextSweepAt <= now else { return }
        nextSweepAt = now + silenceMax / 2
        end(names.filter { feeds[$0].map { now - $0.heardAt > silenceMax } ?? true }, into: &out)
    }

    /// Sends what is due.
    ///
    /// - Parameter store: all its changes have been told.
    mutating func flush(_ store: StoreCore, into out: inout [Effect]) {
        defer { due = [] }
        guard let shared else { return }
        for name in due.sorted() {
            let isReady: Bool = shared.isLoaded && held[name] == nil
            while let (number, batch) =
                isReady ? feeds[name]?.nextBatch(shared, store) : feeds[name]?.emptyBatch(),
                let session = feeds[name]?.session
            {
                out.append(.send(name, .batch(session: session, number: number, batch)))
            }
        }
    }

    // MARK: Workers

    /// Whether a frame is worth decoding. A large one costs what several requests do.
    mutating func accepts(bytes: Int, from worker: MachineName, at now: Instant) -> Bool {
        budgets[worker]?.take(bytes / limits.workerRequestBytes, at: now) ?? false
    }

    /// - Parameter isInContact: a server that is cut off stays silent, so that its workers leave.
    mutating func receive(
        _ message: WorkerMessage, from worker: MachineName, isInContact: Bool, at now: Instant,
        into out: inout [Effect]
    ) {
        switch message {
        case .hello(let session):
            guard budgets[worker]?.take(Self.cost(of: nil), at: now) == true else { return }
            held[worker] = nil
            feeds[worker] = WorkerFeed(session: session, of: worker, at: now)
            if names.count != feeds.count { noteNames(into: &out) }
            return out.append(.synchronize(WorkerCall(worker: worker, session: session, number: 0)))
        case .held(let session, let documents):
            guard isCurrent(session, .awaitingHeld, of: worker, into: &out) else { return }
            held[worker] = (now, documents)
        case .poll(let session, let batches, let requests):
            let phase: WorkerFeed.Phase = held[worker] == nil ? .streaming : .awaitingHeld
            guard isCurrent(session, phase, of: worker, into: &out) else { return }
            guard feeds[worker]?.requestCount == requests else { return end([worker], into: &out) }
            if isInContact { feeds[worker]?.isPolled = true }
            feeds[worker]?.acknowledged = min(batches, .max / 2)
        case .request(let session, let number, let request):
            guard isCurrent(session, .streaming, of: worker, into: &out) else { return }
            feeds[worker]?.requestCount += 1
            guard let feed = feeds[worker], feed.requestCount == number,
                feed.responses.count < limits.workerBurst
            else { return end([worker], into: &out) }
            let call: WorkerCall = WorkerCall(worker: worker, session: session, number: number)
            if budgets[worker]?.take(Self.cost(of: request), at: now) == true {
                out.append(.serve(call, request))
            } else {
                respond(to: call, .failure(Self.throttled))
            }
        }
        feeds[worker]?.heardAt = now
        due.insert(worker)
    }

    /// In requests. Nil stands for a new session.
    private static func cost(of request: WorkerRequest?) -> Int {
        switch request {
        case .certify: 200
        case nil: 10
        case .write, .token, .review, .barrier, .acknowledge, .leave: 1
        }
    }

    /// After the read index of a hello, which has the number 0, or of a barrier.
    mutating func onCurrent(_ call: WorkerCall, into out: inout [Effect]) {
        guard call.number == 0 else { return respond(to: call, .success(.done)) }
        guard feeds[call.worker]?.session == call.session, feeds[call.worker]?.phase == .greeted
        else { return }
        feeds[call.worker]?.phase = .awaitingHeld
        out.append(.send(call.worker, .ready(session: call.session)))
    }

    mutating func respond(to call: WorkerCall, _ result: WorkerResult) {
        guard feeds[call.worker]?.session == call.session else { return }
        feeds[call.worker]?.responses.append(
            FeedBatch.Response(number: call.number, result: result))
        due.insert(call.worker)
    }

    private func isCurrent(
        _ session: UInt64, _ phase: WorkerFeed.Phase, of worker: MachineName,
        into out: inout [Effect]
    ) -> Bool {
        guard feeds[worker]?.session != session || feeds[worker]?.phase != phase else {
            return true
        }
        out.append(.send(worker, .reset(session: session)))
        return false
    }

    private mutating func end(_ workers: [MachineName], into out: inout [Effect]) {
        guard !workers.isEmpty else { return }
        for name in workers {
            held[name] = nil
            guard let feed = feeds.removeValue(forKey: name) else { continue }
            out.append(.send(name, .reset(session: feed.session)))
        }
        noteNames(into: &out)
    }

    private mutating func noteNames(into out: inout [Effect]) {
        names = feeds.keys.sorted()
        out.append(.feeding(names))
    }
}
