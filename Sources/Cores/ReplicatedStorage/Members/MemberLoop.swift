import Base

/// What comes next for a node's monitor and OSD. The planners throw the first that applies.
enum MemberStep: Error, Sendable {
    case run(String, [StorageAction])
    case start([CephDaemon])
    /// The decision needs to know more of Ceph.
    case look(StorageAction.Depth)
    /// For something that takes seconds. The text also says what to do if it does not come.
    case wait(String)
    /// For something that takes as long as there is data to move.
    case watch(String)
    case fail(String)
}

/// Runs ``MemberPlanner`` in rounds: inspect the node, look at Ceph if need be, take one step.
struct MemberLoop: Sendable {
    private static let period: Span = .seconds(3)
    /// Elections take less, and a look at Ceph would take CPU from a failover.
    private static let quorumPatience: Span = .seconds(10)
    private static let waitMax: Span = .minutes(5)
    /// Enough to replace a storage node that was just removed.
    private static let keyPatience: Span = .minutes(10)
    private static let attemptsMax: Int = 3

    private var planner: MemberPlanner
    private var watchdog: OSDWatchdog = OSDWatchdog()
    private(set) var due: Instant = .zero
    /// Of the Secret when the round began.
    private var version: String?
    /// Nil while the node is inspected.
    private var step: MemberStep?
    private var lastInQuorum: Instant?
    private var lastWithNewKeys: Instant?
    private var waiting: (text: String, since: Instant)?
    private var failing: (text: String, count: Int) = ("", 0)
    /// Of the step that is failing. It may stop the OSD each time, which must then run again.
    private var retryAt: Instant = .zero
    private var lastDone: [StorageAction] = []

    init(node: String, address: String) { planner = MemberPlanner(node: node, address: address) }

    /// As it was last inspected.
    var local: LocalStorage { planner.local }

    mutating func hurry() { due = .zero }

    mutating func begin(_ view: StorageView, at now: Instant) -> StorageTask? {
        guard due <= now else { return nil }
        (due, version, step) = (.distantFuture, view.cluster?.version, nil)
        return StorageTask(.member, [.inspectNode])
    }

    /// Returns the round's next task.
    mutating func onEnded(
        _ result: StorageResult, _ view: StorageView, at now: Instant,
        _ out: inout Outbox<StorageEffect>
    ) -> StorageTask? {
        switch (step, result) {
        case (nil, .success(.node(let local))):
            if local.goal != planner.local.goal { (waiting, failing) = (nil, ("", 0)) }
            if local.isInQuorum || !local.hasMonitor || lastInQuorum == nil { lastInQuorum = now }
            (planner.local, planner.ceph) = (local, nil)
            planner.isMonitorLate = now - (lastInQuorum ?? now) >= Self.quorumPatience
            if local.withOldKey.isEmpty || lastWithNewKeys == nil { lastWithNewKeys = now }
            planner.areKeysLate = now - (lastWithNewKeys ?? now) >= Self.keyPatience
            planner.isOSDLate = watchdog.observe(local, view.report, at: now)
        case (.look(let depth), .success(.ceph(let state))): planner.ceph = (depth, state)
        case (.look, _): planner.ceph = (.images, nil)
        case (_, .failure(let error)):
            onFailure(error, at: now, &out)
            return nil
        case (.run(let text, let actions), _):
            if failing.text == text { failing.count = 0 }
            // The same again means that it has not taken effect yet.
            pause(exchange(&lastDone, with: actions) == actions ? .seconds(1) : .zero, at: now)
            return nil
        default:
            pause(.zero, at: now)
            return nil
        }
        // What was seen of Ceph must be newer than what is known of the members.
        guard version == view.cluster?.version else {
            pause(.zero, at: now)
            return nil
        }
        planner.view = view
        return decide(at: now, &out)
    }

    private mutating func pause(_ span: Span, at now: Instant) { due = min(due, now + span) }

    private mutating func onFailure(
        _ error: StorageError, at now: Instant, _ out: inout Outbox<StorageEffect>
    ) {
        guard !error.isConflict else { return pause(.seconds(1), at: now) }
        var text: String = ""
        if case .run(let doing, _) = step { text = doing }
        failing = (text, failing.text == text ? failing.count + 1 : 1)
        report(error.description, isFailure: failing.count >= Self.attemptsMax, isQuiet: true, &out)
        retryAt = now + min(.minutes(1), Self.period * Int64(failing.count))
        pause(Self.period, at: now)
    }

    private mutating func decide(at now: Instant, _ out: inout Outbox<StorageEffect>)
        -> StorageTask?
    {
        let next: MemberStep? = planner.next()
        step = next
        if case .look(let depth) = next { return StorageTask(.member, [.inspectCeph(depth)]) }
        planner.mayStart = true
        switch next {
        case .run(let text, _) where text == failing.text && now < retryAt:
            pause(min(.seconds(15), retryAt - now), at: now)
        case .run(let text, let actions):
            report(text, &out)
            return StorageTask(.member, actions)
        case .start(let daemons):
            // One that exits at once must not keep the steps that repair it from being reached.
            planner.mayStart = false
            for daemon in daemons { out.append(.log("starting ceph-\(daemon.rawValue)")) }
            return StorageTask(.member, daemons.map(StorageAction.start))
        case .wait(let text), .watch(let text):
            let since: Instant = waiting?.text == text ? waiting?.since ?? now : now
            waiting = (text, since)
            if case .wait = next {
                let waited: Span = now - since
                report(text, isFailure: waited >= Self.waitMax, isQuiet: waited < .minutes(1), &out)
            } else {
                report(text, &out)
            }
            pause(min(.seconds(15), .milliseconds(500) + (now - since) / 8), at: now)
        case .fail(let text):
            report(text, isFailure: true, &out)
            pause(Self.period * 3, at: now)
        case .look, nil:
            (waiting, failing.count, lastDone) = (nil, 0, [])
            pause(Self.period, at: now)
        }
        return nil
    }

    private func report(
        _ text: String, isFailure: Bool = false, isQuiet: Bool = false,
        _ out: inout Outbox<StorageEffect>
    ) {
        let goal: StorageGoal? = planner.local.goal
        out.append(.progress(StorageProgress(goal, text, isFailure: isFailure, isQuiet: isQuiet)))
    }
}
