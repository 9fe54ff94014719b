import APIServer
import Base
import Control
import Gossip
import Identity
import Objects
import Raft
import Store

/// The controllers of this machine, which run while it leads the log.
extension ServerCore {
    mutating func perform(
        _ effect: ControlEffect, at now: Instant, into out: inout Outbox<DaemonEffect>
    ) {
        // What a leader decided in the step in which it learned that it leads no more rests on
        // what it knew before.
        guard leadership.isControlling else { return }
        switch effect {
        case .write(let ticket, let write, let user):
            accept(.control(ticket, write, user), at: now, into: &out)
        case .measure: out.append(.measureUsage(node.liveContacts))
        case .sign(let ticket, let request): out.append(.sign(ticket, request))
        case .probe(let ticket, let probe): out.append(.probeExtension(ticket, probe))
        case .mark(let text): out.append(.mark(text))
        }
    }

    mutating func onRoleChanged(at now: Instant, into out: inout Outbox<DaemonEffect>) {
        isAddressStale = true
        node.viewVersion += 1
        switch leadership.onRoleChanged(isLeader: raft.role == .leader, lastIndex: raft.lastIndex) {
        case .elected: beginControlling(at: now)
        case .deposed: stopControlling(at: now)
        case .unchanged: break
        }
    }

    /// Starts the controllers once this leader's state holds what earlier leaders committed.
    mutating func beginControlling(at now: Instant) {
        guard leadership.beginControlling(appliedIndex: node.store.appliedIndex) else { return }
        // Nobody knows more than a leader that has applied the first entry of its own.
        node.api.hasBeenCurrent = true
        stepControl(.wallTime(node.wallTime), at: now)
        if let keyring = node.identities.keyring {
            stepControl(.authorities(keyring.trustedPEM), at: now)
        }
        stepControl(.started, at: now)
        tellSoleVoter(at: now)
        perform(liveness.beginLeading(at: now), at: now)
        if leadership.isLoading { loadControl(at: now) } else { onControlLoaded(at: now) }
        membership.lookAgain(at: now)
    }

    mutating func tellSoleVoter(at now: Instant) {
        let voter: SoleVoter = SoleVoter(name: configuration.name.text, isStopping: node.isLeaving)
        stepControl(.soleVoter(raft.isOnlyVoter ? voter : nil), at: now)
    }

    /// Starts or drops the cache of a follower.
    mutating func reviewStandby(at now: Instant) {
        guard leadership.isFollowing else { return }
        guard raft.membership.isVoter(configuration.name) else {
            if leadership.hasCache { dropControlCache(at: now) }
            return
        }
        guard !leadership.hasCache,
            node.store.snapshot.count >= configuration.limits.standbyObjectsMin
        else { return }
        leadership.beginLoading()
        stepControl(.standby, at: now)
    }

    mutating func dropControlCache(at now: Instant) {
        leadership.dropCache()
        (publisher, rowReview) = (AssignmentPublisher(), RowReview())
        stepControl(.stopped, at: now)
    }

    /// Tells the controllers the next part of what the Store holds; a small Store at once. Commits
    /// are told as they come, so each part is read from the newest state.
    mutating func loadControl(at now: Instant) {
        guard leadership.isLoading,
            let page = leadership.nextPage(
                of: node.store.snapshot, limit: configuration.limits.controlLoadMax)
        else { return }
        var objects: [(ObjectKey, StoredObject)] = []
        for (key, document) in page.documents {
            guard let key = cachedKey(key),
                page.isDefinitions || key.resource != .customResourceDefinitions,
                let object = Self.stored(document, nil)
            else { continue }
            if page.isDefinitions {
                leadership.define(
                    ResourceName(definedBy: key.name),
                    as: CustomResource(definition: object.json)?.stored)
            }
            _ = publisher.update(key, object.json, revision: 0)
            objects.append((key, object))
        }
        stepControl(.loaded(objects), at: now)
        guard page.isLast else { return }
        guard !page.isDefinitions else { return loadControl(at: now) }
        if leadership.isControlling { onControlLoaded(at: now) }
    }

    private mutating func onControlLoaded(at now: Instant) {
        republishAssignments(at: now)
        stepControl(.synced, at: now)
    }

    /// What the controllers of a former leader still wanted is not proposed through the new one.
    private mutating func stopControlling(at now: Instant) {
        liveness.stopLeading(at: now)
        node.api.lostNodes = []
        node.pending.removeControl()
        dropControlCache(at: now)
    }
}

extension UserInfo {
    init(_ user: ControlUser) {
        switch user {
        case .account(let account):
            self = .serviceAccount(account.rawValue, in: "kube-system")
            groups.append(Self.authenticated)
        case .scheduler: self.init(name: "system:kube-scheduler", groups: [Self.authenticated])
        case .controllerManager:
            self.init(name: "system:kube-controller-manager", groups: [Self.authenticated])
        case .apiServer: self = .system("apiserver")
        case .kubelet(let node): self = .machine(node)
        }
    }
}
