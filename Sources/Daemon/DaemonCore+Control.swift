import APIServer
import Base
import Control
import Gossip
import Objects
import Raft
import Store

/// How far new controllers have been told what the Store holds.
struct ControlLoad: Sendable {
    /// The definitions come first: a key in the Store does not say of what type its object is.
    var range = KeyRange.definitions
    /// The last key that was told.
    var last: Key?
}

/// The controllers of this machine, which run while it leads the log.
extension DaemonCore {
    mutating func perform(
        _ effect: ControlEffect, at now: Instant, into out: inout Outbox<DaemonEffect>
    ) {
        // What a leader decided in the step in which it learned that it leads no more rests on
        // what it knew before.
        guard isControlling else { return }
        switch effect {
        case .write(let ticket, let write): accept(.control(ticket, write), at: now, into: &out)
        case .measure: out.append(.measureUsage(liveContacts))
        case .sign(let ticket, let request): out.append(.sign(ticket, request))
        case .probe(let ticket, let probe): out.append(.probeExtension(ticket, probe))
        case .mark(let text): out.append(.mark(text))
        }
    }

    mutating func onRoleChanged(at now: Instant, into out: inout Outbox<DaemonEffect>) {
        isAddressStale = true
        let isLeader = raft.role == .leader
        guard isLeader != (leadsFrom != nil) else { return }
        if isLeader {
            // The last entry is the empty one of this term: with it applied, everything that
            // earlier leaders committed is, too (Raft §8).
            leadsFrom = raft.lastIndex
            beginControlling(at: now)
        } else {
            leadsFrom = nil
            if isControlling { stopControlling(at: now) }
        }
    }

    /// Starts the controllers once this leader's state holds what earlier leaders committed.
    mutating func beginControlling(at now: Instant) {
        guard let leadsFrom, !isControlling, store.appliedIndex >= leadsFrom else { return }
        isControlling = true
        // Nobody knows more than a leader that has applied the first entry of its own.
        api.hasBeenCurrent = true
        publisher = AssignmentPublisher()
        stepControl(.wallTime(wallTime), at: now)
        if let keyring = identities.keyring {
            stepControl(.authorities(keyring.trustedPEM), at: now)
        }
        stepControl(.started, at: now)
        perform(liveness.beginLeading(at: now), at: now)
        controlLoad = ControlLoad()
        loadControl(at: now)
        membership.lookAgain(at: now)
    }

    /// Tells the controllers the next part of what the Store holds; a small Store at once. Commits
    /// are told as they come, so each part is read from the newest state.
    mutating func loadControl(at now: Instant) {
        guard var load = controlLoad else { return }
        let isAboutDefinitions = load.range != .everything
        let part = store.snapshot.list(
            load.range, after: load.last, limit: configuration.limits.controlLoadMax)
        var objects: [(ObjectKey, StoredObject)] = []
        for (key, document) in part {
            guard let key = objectKey(key),
                isAboutDefinitions || key.resource != .customResourceDefinitions,
                let object = Self.stored(document, nil)
            else { continue }
            if isAboutDefinitions {
                customResources[ResourceName(definedBy: key.name)] =
                    CustomResource(definition: object.json)?.stored
            }
            _ = publisher.update(key, object.json, revision: 0)
            objects.append((key, object))
        }
        stepControl(.loaded(objects), at: now)
        load.last = part.last?.key
        controlLoad = load
        guard part.count < configuration.limits.controlLoadMax else { return }
        guard !isAboutDefinitions else {
            controlLoad = ControlLoad(range: .everything)
            return loadControl(at: now)
        }
        controlLoad = nil
        republishAssignments(at: now)
        stepControl(.synced, at: now)
    }

    /// What the controllers of a former leader still wanted is not proposed through the new one.
    private mutating func stopControlling(at now: Instant) {
        isControlling = false
        controlLoad = nil
        customResources = [:]
        liveness.stopLeading(at: now)
        pending.removeControl()
        stepControl(.stopped, at: now)
    }
}
