import APIServer
import Base
import Control
import Gossip
import Objects
import Raft
import Store

/// When this machine looks after its own certificates and, as leader, after the keyring.
struct IdentityUpkeep: Sendable {
    var deadline: Instant? = .zero
    /// The shell is not asked for new certificates before then.
    var renewingUntil = Instant.zero
    /// The serial of the certificates in use; nil where nothing is sealed, as in the simulator.
    var installedSerial: UInt64?
    /// They do not name every address that the machine has.
    var hasMoved = false
    /// Writes of this machine's own that are under way.
    var isAcknowledging = false
    var isAdvancing = false
    /// What the WAL said at the start; nil once the Store has been current.
    var stored: IdentityBook?
    /// Since when this node has known a hurried rotation to be in its present phase.
    var hurried: (generation: UInt64, since: Instant)?
    /// A worker that never acknowledges must not keep the old CA trusted.
    var isWaitForWorkersOver: Bool = false

    /// Certificates are dated by the calendar, by which nothing is scheduled, so they are looked
    /// at from time to time.
    static let period = Span.seconds(10)
    static let renewalPatience = Span.seconds(30)
    /// A machine that seems to have moved may be the copy of one that still runs. The mesh finds
    /// that out within this time, as long as both have the same keys.
    static let probation = Span.seconds(5)

    mutating func noteMove(at now: Instant) {
        hasMoved = true
        renewingUntil = now + Self.probation
    }

    mutating func watchRotation(of keyring: Keyring, waiting limit: Span, at now: Instant) {
        if !keyring.isHurried {
            hurried = nil
        } else if hurried?.generation != keyring.generation {
            hurried = (keyring.generation, now)
        }
        isWaitForWorkersOver = hurried.map { now - $0.since >= limit } ?? false
        if let hurried, !isWaitForWorkersOver { lookAgain(at: hurried.since + limit) }
    }

    mutating func lookAgain(at instant: Instant) {
        deadline = min(deadline ?? .distantFuture, instant)
    }
}

extension DaemonCore {
    /// Whom the mesh and the log know, for decisions about identities.
    package var identityView: IdentityView {
        let members = gossip.sortedMembers
        let live = members.filter(\.isLive).map(\.name) + [configuration.name]
        return IdentityView(
            local: configuration.name, wall: wallTime, voters: raft.membership.voters,
            live: Set(live), known: Set(members.map(\.name) + raft.membership.members))
    }

    /// The same for the next step of a rotation.
    private var rotationView: IdentityView {
        var view: IdentityView = identityView
        if upkeep.isWaitForWorkersOver, upkeep.hurried?.generation == identities.keyring?.generation
        {
            view.live.subtract(identities.workers)
        }
        return view
    }

    /// Whether this machine was removed from the cluster. One that came back under its name has
    /// certificates that an old Store, as that of its first snapshot, does not know yet.
    package var isRemoved: Bool {
        identities.isRemoved(configuration.name)
            && identities.bars(configuration.name, serial: upkeep.installedSerial ?? 0)
    }

    package func trustUpdate(savedGeneration: UInt64) -> TrustUpdate {
        TrustUpdate(identities, stored: upkeep.stored, savedGeneration: savedGeneration)
    }

    // MARK: What the Store says

    mutating func onIdentityChanges(
        _ changes: [Change], at now: Instant, into out: inout Outbox<DaemonEffect>
    ) {
        var hasChanged = false
        for change in changes where identities.apply(change.key, change.document) {
            hasChanged = true
        }
        if hasChanged { onIdentitiesChanged(at: now, into: &out) }
    }

    /// Everything that a machine does about identities follows from the Store alone, so it makes
    /// no difference whether it was there when they changed.
    mutating func onIdentitiesChanged(
        at now: Instant, into out: inout Outbox<DaemonEffect>
    ) {
        followRoles(at: now, into: &out)
        out.append(.trustChanged)
        for name in identities.names where identities.isRemoved(name) {
            guard let member = gossip[name], member.isLive || member.status == .failed,
                identities.bars(name, serial: member.certificate?.serial ?? 0)
            else { continue }
            stepGossip(.expel(name), at: now)
        }
        if let keyring = identities.keyring {
            stepControl(.authorities(keyring.trustedPEM), at: now)
        }
        membership.lookAgain(at: now)
        upkeep.lookAgain(at: now)
    }

    mutating func followRoles(at now: Instant, into out: inout Outbox<DaemonEffect>) {
        guard worker == nil else {
            return stepGossip(.keep(identities.servers.map(\.name)), at: now)
        }
        let workers: Set<MachineName> = Set(identities.workers)
        withFeeds(at: now, into: &out) { $0.admit(workers, $1.snapshot, into: &$2) }
    }

    /// A removed machine may still be carried by rumors of members that have not heard.
    mutating func expelIfRemoved(_ member: GossipMember, at now: Instant) {
        let serial = member.certificate?.serial ?? 0
        guard member.isLive, identities.isRemoved(member.name),
            identities.bars(member.name, serial: serial)
        else { return }
        stepGossip(.expel(member.name), at: now)
    }

    // MARK: Upkeep

    mutating func wakeUpkeep(at now: Instant, into out: inout Outbox<DaemonEffect>) {
        guard let deadline = upkeep.deadline, deadline <= now else { return }
        upkeep.deadline = now + IdentityUpkeep.period
        // An outdated Store would ask for a renewal that cannot succeed, and delay the real one.
        guard api.hasBeenCurrent else { return }
        if upkeep.stored.take() != nil { out.append(.trustChanged) }
        guard let keyring = identities.keyring, let own = identities.records[configuration.name],
            !own.isRemoved
        else { return }
        // What the machine shows, not what it was promised, decides whether an authority may go.
        let isInstalled = upkeep.installedSerial ?? own.certified.serial == own.certified.serial
        let isMoved =
            keyring.phase != .moving
            || isInstalled && own.certified.authority == keyring.issuing?.id
        if own.acknowledged < keyring.generation, isMoved, !upkeep.isAcknowledging {
            upkeep.isAcknowledging = true
            accept(.identity(nil, .acknowledge(keyring.generation)), at: now, into: &out)
        }
        var reason = identities.renewal(of: configuration.name, at: wallTime)
        if upkeep.hasMoved { reason = .address }
        if !isInstalled { reason = .lost }
        if let reason {
            if upkeep.renewingUntil <= now {
                upkeep.renewingUntil = now + IdentityUpkeep.renewalPatience
                out.append(.renewCertificates(reason))
            }
            upkeep.lookAgain(at: upkeep.renewingUntil)
        }
        upkeep.watchRotation(of: keyring, waiting: configuration.limits.workerRotationWait, at: now)
        if leadership.isControlling, !upkeep.isAdvancing,
            identities.mayAdvance(at: wallTime, rotationView)
        {
            upkeep.isAdvancing = true
            accept(.identity(nil, .advance), at: now, into: &out)
        }
    }

    /// The shell has put new certificates into use.
    mutating func onCertificateInstalled(_ certificate: GossipCertificate, at now: Instant) {
        upkeep.renewingUntil = .zero
        upkeep.installedSerial = certificate.serial
        upkeep.hasMoved = false
        upkeep.lookAgain(at: now)
        stepGossip(.updateCertificate(certificate), at: now)
    }

    // MARK: Requests

    private static let lostToken = StatusError(
        .unauthorized,
        "the join token has been deleted or changed; create a new one with \"podmesh token create\""
    )

    /// The transaction of a request, on the state of now; nil when it is answered already.
    mutating func decide(
        _ number: Ticket, _ request: IdentityRequest, at now: Instant,
        into out: inout Outbox<DaemonEffect>
    ) -> IdentityBook.Decision? {
        // A Store that lagged when the newcomer came has caught up by the time of a conflict.
        if let token = request.newcomer?.token, !store.holds(token) {
            finishIdentity(number, Self.lostToken, at: now, into: &out)
            return nil
        }
        do throws(StatusError) {
            // Admissions conflict on the keyring, so each is decided after the one before.
            if let name = request.newcomer?.name, let full = limitRejection(of: name) { throw full }
            if case .admitWorker(let name, _, let profile, _) = request {
                try checkWorker(name, profile)
            }
            let decision = try identities.decide(
                request, request == .advance ? rotationView : identityView)
            guard decision.operations.isEmpty else { return decision }
            finishIdentity(number, nil, at: now, into: &out)
        } catch {
            finishIdentity(number, error, at: now, into: &out)
        }
        return nil
    }

    mutating func finishIdentity(
        _ number: Ticket, _ error: StatusError?, at now: Instant,
        into out: inout Outbox<DaemonEffect>
    ) {
        guard case .identity(let ticket, let request) = pending.remove(number)?.origin
        else { return }
        switch request {
        case .acknowledge: upkeep.isAcknowledging = false
        case .advance: upkeep.isAdvancing = false
        case .ofWorker(let call, _, let response):
            feeds.respond(to: call, error.map { .failure($0) } ?? .success(response))
        default: break
        }
        if error == nil { upkeep.lookAgain(at: now) }
        if let ticket { out.append(.identityAnswered(ticket, error)) }
    }
}
