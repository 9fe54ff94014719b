import Base
import Gossip
import JSON
import Kubelet
import Leases
import Liveness
import Objects
import Store
import StoreViews

/// How a ``NodeCore`` gets its state and writes it: as a ``ServerCore`` from Raft, or as a
/// ``WorkerCore`` from a server. What differs has no default, so both roles must decide it.
protocol NodeRole: Sendable {
    var node: NodeCore { get set }

    // The shell reads these in every turn. Through `node`, each read would copy all of it.
    var deadline: Instant? { get }
    var store: StoreCore { get }
    var view: RequestView { get }
    var viewVersion: UInt64 { get }

    // MARK: Steps

    /// An input that ``take(_:at:into:)`` does not handle for both roles.
    mutating func receive(
        _ input: DaemonInput, at now: Instant, into out: inout Outbox<DaemonEffect>)
    /// News that ``hear(_:at:into:)`` does not handle for both roles.
    mutating func receive(
        _ news: LivenessNews, at now: Instant, into out: inout Outbox<DaemonEffect>)
    mutating func step(_ input: DaemonInput, at now: Instant, into out: inout Outbox<DaemonEffect>)
    mutating func answer(
        _ inputs: [DaemonInput], at now: Instant, into out: inout Outbox<DaemonEffect>)
    mutating func settle(at now: Instant, into out: inout Outbox<DaemonEffect>)
    func checkInvariants()
    var queueSizes: [(name: String, size: Int, bound: Int)] { get }

    // MARK: State

    var daemonView: DaemonView { get }
    /// Leads to ``NodeCore/onReadReady(_:_:)`` or ``NodeCore/onReadRejected(_:at:)``.
    mutating func requestReadIndex(_ number: Ticket, at now: Instant)
    /// All that the node's disk says, for ``Recall``.
    var storedSnapshot: Snapshot { get }
    /// Begins the recall, and returns the first rows to serve.
    mutating func recallRows(of snapshot: Snapshot) -> [AssignmentEntry]
    /// A node agrees to fence a Pod only when its disk would not recall that Pod any more.
    mutating func mayConfirmFencing(ofRevision revision: UInt64) -> Bool

    // MARK: Changes

    mutating func onApplied(
        _ changes: [Change], _ values: [JSON?], _ finished: [FinishedCommand], at now: Instant,
        into out: inout Outbox<DaemonEffect>)
    mutating func followIdentities(at now: Instant, into out: inout Outbox<DaemonEffect>)
    /// After the node itself has performed the effect.
    mutating func onGossip(
        _ effect: GossipEffect, at now: Instant, into out: inout Outbox<DaemonEffect>)

    // MARK: Contact

    /// The node that keeps this one current: the leader, or a worker's server.
    var upstream: MachineName? { get }
    var isCatchingUp: Bool { get }
    /// The daemon is about to exit, and the kubelet is ready for that.
    mutating func sayGoodbye(at now: Instant)

    // MARK: Writes and tokens

    /// Takes an entry of the ``PendingTable`` one step further.
    mutating func evaluate(_ number: Ticket, at now: Instant, into out: inout Outbox<DaemonEffect>)
    mutating func fail(
        _ number: Ticket, _ error: StatusError, at now: Instant,
        into out: inout Outbox<DaemonEffect>)
    mutating func requestToken(
        _ ticket: Ticket, _ request: TokenRequest, at now: Instant,
        into out: inout Outbox<DaemonEffect>)
}

extension NodeRole {
    var deadline: Instant? { node.deadline }
    var store: StoreCore { node.store }
    var view: RequestView { node.view }
    var viewVersion: UInt64 { node.viewVersion }

    mutating func step(_ input: DaemonInput, at now: Instant, into out: inout Outbox<DaemonEffect>)
    {
        take(input, at: now, into: &out)
        // Nothing follows from the time by itself; deadlines are of the other clock.
        if case .wallTime = input { return }
        settle(at: now, into: &out)
    }

    mutating func take(_ input: DaemonInput, at now: Instant, into out: inout Outbox<DaemonEffect>)
    {
        switch input {
        case .liveness(let news): hear(news, at: now, into: &out)
        case .barrier(let ticket): onBarrier(ticket, at: now)
        case .identity(let ticket, let request):
            accept(.identity(ticket, request), at: now, into: &out)
        case .certificateInstalled(let certificate):
            node.onCertificateInstalled(certificate, at: now)
        case .kubelet(let input):
            node.stepKubelet(input, at: now)
            if case .finished(_, .success(.sandbox(let sandbox))) = input {
                node.notePolicies(of: sandbox)
            }
            if case .shutdown = input { node.isDeparting = true }
        case .subnets(let subnets): node.announcer.subnets = subnets
        case .secondaryAddresses(let addresses): node.onSecondaryAddresses(addresses)
        case .wallTime(let time):
            node.wallTime = time
            receive(input, at: now, into: &out)
            node.stepKubelet(.wallTime(time), at: now)
        case .start(let peers):
            receive(input, at: now, into: &out)
            if let delay = node.configuration.limits.recallDelay {
                node.recall.schedule(at: now + delay)
            }
            node.stepGossip(.join(seeds: peers))
            node.services.beginWaiting(until: now + node.configuration.limits.servicesSilenceMax)
            // Only then does the kubelet hear of its Pods: the stored state may be long outdated.
            synchronize(at: now)
        case .seeds(let peers): node.stepGossip(.join(seeds: peers))
        case .leave:
            guard !exchange(&node.isLeaving, with: true) else { return }
            if node.isRemoved { node.isDeparting = true }
            receive(input, at: now, into: &out)
        default: receive(input, at: now, into: &out)
        }
    }

    private mutating func hear(
        _ news: LivenessNews, at now: Instant, into out: inout Outbox<DaemonEffect>
    ) {
        switch news {
        case .members(let view): node.onMembers(view, at: now)
        case .gossip(let effect): node.gossipEffects.append(effect)
        case .contact(let instant, let tenure): node.news.append(.contact(instant, tenure: tenure))
        case .leases(let report):
            node.contact = report.contact
            node.stepKubelet(.leases(report), at: now)
        case .ping: break
        default: receive(news, at: now, into: &out)
        }
    }

    mutating func performGossip(at now: Instant, into out: inout Outbox<DaemonEffect>) {
        guard !node.gossipEffects.isEmpty else { return }
        var effects: [GossipEffect] = node.gossipEffects.take()
        for effect in effects {
            node.perform(effect, at: now, into: &out)
            onGossip(effect, at: now, into: &out)
        }
        node.gossipEffects.recycle(&effects)
    }

    mutating func performKubelet(at now: Instant, into out: inout Outbox<DaemonEffect>) {
        guard !node.kubeletEffects.isEmpty else { return }
        var effects: [KubeletEffect] = node.kubeletEffects.take()
        for effect in effects { perform(effect, at: now, into: &out) }
        node.kubeletEffects.recycle(&effects)
    }
}
