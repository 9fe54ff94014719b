package import Base
package import Control
package import Gossip
import Objects
package import Raft

/// Whether each node is alive, and since when. Controllers, fencing, node Leases and the virtual
/// address all go by it.
///
/// On a follower it is what gossip says; a suspect is still alive. A leader also fails nodes that
/// do not respond to it or that gossip never mentioned, and is slower to take one back:
///
///     alive ──gossip: failed, left; or silent──► lost ──a lease later──► shunned
///       ▲                                         │                        │
///       └──── gossip: alive, and it responds ─────┴── and no Pod of it is being deleted
///
/// A lost node that still hears the leader keeps its lease for a while, so short troubles fence no
/// Pod. A shunned one gets no renewal (``Fencing``). Before it gets the next, it has to apply what
/// was decided about its Pods.
package struct NodeLiveness: Sendable {
    package typealias Status = ControlInput.PeerStatus

    /// What a leader's other cores must be told. A follower has no effects.
    package enum Effect: Sendable, Equatable {
        case changed(MachineName, Status, since: Instant)
        /// Renew the node's lease no more, and respond with ``onShunned(_:_:contact:)``.
        case shun(MachineName, Ticket)
        /// Its last lease began at that instant at the latest.
        case shunned(MachineName, contact: Instant)
        case readmit(MachineName)
    }

    private struct Record: Sendable {
        var status: Status
        var since: Instant
        /// Nil for a node that gossip does not know.
        var gossip: GossipMember.Status?
        /// How much longer its lease is than this node's, as while a new setting is rolled out.
        var leaseExcess: Span = .zero
        /// Names the request that has shunned it.
        var shun: Ticket?
    }

    private let fencing: Fencing
    private let limits: DaemonLimits
    private let heartbeatInterval: Span
    private var records: [MachineName: Record]
    private var leadsSince: Instant?
    private var tickets: TicketCounter = TicketCounter()
    /// When a leader fails the Nodes that gossip has not mentioned.
    private var unheardDeadline: Instant?
    /// When a leader next checks for silent nodes and ended leases.
    package private(set) var deadline: Instant?
    /// The nodes that a leader takes for lost although gossip sees them alive, sorted.
    private(set) var returning: [MachineName] = []

    package init(_ configuration: DaemonConfiguration, at now: Instant) {
        fencing = configuration.control.fencing
        limits = configuration.limits
        heartbeatInterval = configuration.raft.heartbeatInterval
        records = [configuration.name: Record(status: .alive, since: now, gossip: .alive)]
    }

    package func isAlive(_ name: MachineName) -> Bool { records[name]?.status == .alive }

    func names(_ status: Status) -> Set<String> {
        Set(records.filter { $1.status == status }.keys.map(\.text))
    }

    package mutating func onGossip(_ member: GossipMember, at now: Instant) -> [Effect] {
        let name = member.name
        let status = Self.status(of: member.status)
        let known = records[name]
        var record = known ?? Record(status: status, since: now)
        record.gossip = member.status
        let lease = MeshTags(member.tags)?.fencingTime ?? .zero
        record.leaseExcess = max(.zero, lease - fencing.lease - fencing.killMargin)
        records[name] = record
        defer { findReturning() }
        // A leader has to readmit it first.
        let isHeldBack = status == .alive && leadsSince != nil
        if isHeldBack, record.status != .alive { deadline = min(deadline ?? now, now) }
        guard known == nil || (known?.gossip != member.status && !isHeldBack) else { return [] }
        return known == nil ? announcement(of: name) : set(status, of: name, at: now)
    }

    package mutating func forget(_ name: MachineName) {
        if leadsSince == nil { records[name] = nil } else { records[name]?.gossip = nil }
    }

    package mutating func beginLeading(at now: Instant) -> [Effect] {
        leadsSince = now
        unheardDeadline = now + limits.unheardAfter
        deadline = now + limits.silencePeriod
        return records.keys.sorted().flatMap { announcement(of: $0) }
    }

    package mutating func stopLeading(at now: Instant) {
        (leadsSince, unheardDeadline, deadline, returning) = (nil, nil, nil, [])
        records = records.compactMapValues { record in
            guard let gossip = record.gossip else { return nil }
            var record = record
            record.shun = nil
            if Self.status(of: gossip) == .alive, record.status != .alive {
                (record.status, record.since) = (.alive, now)
            }
            return record
        }
    }

    /// - Parameter nodes: the names of all Nodes; asked for once a term.
    package mutating func wake(_ raft: RaftSurvey, nodes: () -> [MachineName]) -> [Effect] {
        guard let leadsSince else { return [] }
        // This core may read the survey much later, and the nodes have not been silent since.
        let now: Instant = raft.takenAt
        defer {
            findReturning()
            deadline = now + (returning.isEmpty ? limits.silencePeriod : heartbeatInterval)
        }
        // Gossip may reach a node by a detour while the leader does not.
        var failed = raft.silentMembers(for: fencing.lease).filter(isAlive)
        // Gossip reports a death only to nodes that were running at the time.
        if let unheard = unheardDeadline, unheard <= now {
            unheardDeadline = nil
            failed += nodes().filter { records[$0] == nil }
        }
        var effects = failed.flatMap { set(.failed, of: $0, at: now) }
        for name in records.filter({ $0.value.status != .alive }).keys.sorted() {
            guard let record = records[name] else { continue }
            if record.status == .left, now - record.since >= limits.returnDelay {
                effects += set(.failed, of: name, at: now)
            }
            let lostSince = min(max(record.since, leadsSince), raft.contact(of: name))
            guard record.shun == nil, now - lostSince >= fencing.lease else { continue }
            let ticket: Ticket = tickets.next()
            records[name]?.shun = ticket
            effects.append(.shun(name, ticket))
        }
        return effects
    }

    /// The node may have been readmitted and shunned again since, and had later contacts between.
    package func onShunned(_ name: MachineName, _ ticket: Ticket, contact: Instant) -> [Effect] {
        guard let record = records[name], record.shun == ticket else { return [] }
        return [.shunned(name, contact: contact + record.leaseExcess)]
    }

    /// Takes back one of ``returning`` if it responds to the leader.
    ///
    /// - Parameter lastHeard: nil for a node that is no member yet, and is not expected to respond.
    package mutating func readmit(
        _ name: MachineName, lastHeard: Instant?, at now: Instant
    ) -> [Effect] {
        guard lastHeard.map({ now - $0 < limits.silencePeriod * 4 }) ?? true else { return [] }
        let effects: [Effect] = records[name]?.shun.take() == nil ? [] : [.readmit(name)]
        returning.removeAll { $0 == name }
        return effects + set(.alive, of: name, at: now)
    }

    private mutating func set(_ status: Status, of name: MachineName, at now: Instant) -> [Effect] {
        guard records[name]?.status != status else { return [] }
        var record = records[name] ?? Record(status: status, since: now)
        (record.status, record.since) = (status, now)
        records[name] = record
        return announcement(of: name)
    }

    private func announcement(of name: MachineName) -> [Effect] {
        guard leadsSince != nil, let record = records[name] else { return [] }
        return [.changed(name, record.status, since: record.since)]
    }

    private mutating func findReturning() {
        returning = records.filter { $0.value.status != .alive && $0.value.gossip == .alive }
            .keys.sorted()
    }

    private static func status(of gossip: GossipMember.Status) -> Status {
        switch gossip {
        case .alive, .suspect: .alive
        case .failed: .failed
        case .left: .left
        }
    }
}
