import APIServer
import Base
import Control
import Gossip
import Identity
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

extension NodeCore {
    /// Whether this machine was removed from the cluster. One that came back under its name has
    /// certificates that an old Store, as that of its first snapshot, does not know yet.
    package var isRemoved: Bool {
        identities.isRemoved(configuration.name)
            && identities.bars(configuration.name, serial: upkeep.installedSerial ?? 0)
    }

    /// A removed machine may still be carried by rumors of members that have not heard.
    mutating func expelIfRemoved(_ member: GossipMember) {
        let serial = member.certificate?.serial ?? 0
        guard member.isLive, identities.isRemoved(member.name),
            identities.bars(member.name, serial: serial)
        else { return }
        stepGossip(.expel(member.name))
    }

    /// The shell has put new certificates into use.
    mutating func onCertificateInstalled(_ certificate: GossipCertificate, at now: Instant) {
        upkeep.renewingUntil = .zero
        upkeep.installedSerial = certificate.serial
        upkeep.hasMoved = false
        upkeep.lookAgain(at: now)
        stepGossip(.updateCertificate(certificate))
    }
}

extension NodeRole {
    mutating func onIdentityChanges(
        _ changes: [Change], at now: Instant, into out: inout Outbox<DaemonEffect>
    ) {
        var hasChanged = false
        for change in changes where node.identities.apply(change.key, change.document) {
            hasChanged = true
        }
        if hasChanged { onIdentitiesChanged(at: now, into: &out) }
    }

    /// Everything that a machine does about identities follows from the Store alone, so it makes
    /// no difference whether it was there when they changed.
    mutating func onIdentitiesChanged(
        at now: Instant, into out: inout Outbox<DaemonEffect>
    ) {
        followIdentities(at: now, into: &out)
        out.append(.trustChanged)
        for name in node.identities.names where node.identities.isRemoved(name) {
            guard let member = node.gossip[name], member.isLive || member.status == .failed,
                node.identities.bars(name, serial: member.certificate?.serial ?? 0)
            else { continue }
            node.stepGossip(.expel(name))
        }
        node.upkeep.lookAgain(at: now)
    }

    /// Returns the keyring if the upkeep was due, and this node is a member.
    @discardableResult
    mutating func wakeUpkeep(at now: Instant, into out: inout Outbox<DaemonEffect>) -> Keyring? {
        guard let deadline = node.upkeep.deadline, deadline <= now else { return nil }
        node.upkeep.deadline = now + IdentityUpkeep.period
        // An outdated Store would ask for a renewal that cannot succeed, and delay the real one.
        guard node.api.hasBeenCurrent else { return nil }
        if node.upkeep.stored.take() != nil {
            followIdentities(at: now, into: &out)
            out.append(.trustChanged)
        }
        guard let keyring = node.identities.keyring,
            let own = node.identities.records[node.configuration.name],
            !own.isRemoved
        else { return nil }
        // What the machine shows, not what it was promised, decides whether an authority may go.
        let isInstalled =
            node.upkeep.installedSerial ?? own.certified.serial == own.certified.serial
        let isMoved =
            keyring.phase != .moving
            || isInstalled && own.certified.authority == keyring.issuing?.id
        if own.acknowledged < keyring.generation, isMoved, !node.upkeep.isAcknowledging {
            node.upkeep.isAcknowledging = true
            accept(.identity(nil, .acknowledge(keyring.generation)), at: now, into: &out)
        }
        var reason = node.identities.renewal(of: node.configuration.name, at: node.wallTime)
        if node.upkeep.hasMoved { reason = .address }
        if !isInstalled { reason = .lost }
        if let reason {
            if node.upkeep.renewingUntil <= now {
                node.upkeep.renewingUntil = now + IdentityUpkeep.renewalPatience
                out.append(.renewCertificates(reason))
            }
            node.upkeep.lookAgain(at: node.upkeep.renewingUntil)
        }
        return keyring
    }
}
