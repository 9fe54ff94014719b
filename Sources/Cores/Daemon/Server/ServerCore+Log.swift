import APIServer
import Base
import Control
import Gossip
import Identity
import JSON
import Kubelet
import Liveness
import Objects
package import Raft
package import Store

extension ServerCore {
    mutating func receive(
        _ news: LivenessNews, at now: Instant, into out: inout Outbox<DaemonEffect>
    ) {
        switch news {
        case .apply(let entries): apply(entries, at: now, into: &out)
        case .durable(let index): log.durableIndex = index
        case .readReady(let ticket, let index): node.onReadReady(ticket, index)
        case .readRejected(let ticket): node.onReadRejected(ticket, at: now)
        case .proposalRejected(let ticket, let rejection):
            onProposalRejected(ticket, rejection, at: now, into: &out)
        case .membershipChangeRejected:
            log.isChangingMembership = false
            membership.lookAgain(at: now + configuration.limits.membershipPause)
        case .raft(let status): onStatus(status, at: now, into: &out)
        case .saveSnapshot(let metadata): out.append(.saveSnapshot(metadata, node.store))
        case .installSnapshot(let metadata):
            log.installing = metadata
            out.append(.installSnapshot(metadata))
        case .shunned(let name, let ticket, let contact):
            perform(liveness.onShunned(name, ticket, contact: contact), at: now)
        case .surveyed(let survey, let gossip): onSurveyed(survey, gossip, at: now)
        case .feed(let from, true, let frame): onFrame(frame, ofWorker: from, at: now, into: &out)
        case .feed(_, false, _), .leaseAwaitsFeed: out.append(.mark("frame of a server rejected"))
        case .members, .leases, .gossip, .contact, .ping:
            preconditionFailure("hear handles this news")
        }
    }

    private mutating func onStatus(
        _ status: RaftStatus, at now: Instant, into out: inout Outbox<DaemonEffect>
    ) {
        // What was decided so far leaves under the term in which it was decided.
        settle(at: now, into: &out)
        let before: RaftStatus = exchange(&raft, with: status)
        log.isChangingMembership = false
        if (before.role, before.leader, before.term) != (raft.role, raft.leader, raft.term) {
            onRoleChanged(at: now, into: &out)
        }
        guard before.membership != raft.membership else { return }
        tellSoleVoter(at: now)
        membership.lookAgain(at: now)
    }

    private mutating func apply(
        _ entries: [RaftEntry], at now: Instant, into out: inout Outbox<DaemonEffect>
    ) {
        var changes: [Change] = []
        var values: [JSON?] = []
        var finished: [FinishedCommand] = []
        let former = node.store.revision
        for entry in entries {
            guard case .command(let bytes) = entry.payload else {
                node.store.skip(index: entry.index)
                continue
            }
            let applied = node.store.apply(bytes, index: entry.index)
            changes += applied.changes
            var response: PendingResponse?
            if let id = applied.id, id.epoch == configuration.epoch,
                id.origin == configuration.name,
                let number = node.pending.number(ofSequence: id.sequence)
            {
                finished.append(
                    FinishedCommand(number: number, sequence: id.sequence, result: applied.result))
                response = node.pending.proposal(number)?.response
            }
            for change in applied.changes {
                values.append(change.document.flatMap { response?.value(of: $0.bytes) })
            }
        }
        if let last = entries.last { log.noteApplied(index: last.index, term: last.term) }
        node.api.follow(changes, from: former, to: node.store.revision)
        for change in changes {
            feedWatches(change, into: &out)
            endOutdatedWatches(change, into: &out)
        }
        var others: [FinishedCommand] = []
        for command in finished {
            if node.pending.isAwaitedOutside(command.number) {
                onFinished(command, at: now, into: &out)
            } else {
                others.append(command)
            }
        }
        node.news.append(.applied(changes, values, finished: others))
        node.areReadsDue = true
    }

    mutating func tellNewsAndLead(at now: Instant, into out: inout Outbox<DaemonEffect>) {
        guard !node.news.isEmpty else { return }
        tellNews(at: now, into: &out)
        // Only now does a standby's cache hold all that the Store does.
        beginControlling(at: now)
    }

    mutating func onApplied(
        _ changes: [Change], _ values: [JSON?], _ finished: [FinishedCommand],
        at now: Instant, into out: inout Outbox<DaemonEffect>
    ) {
        onChanges(changes, values, at: now, into: &out)
        for command in finished { onFinished(command, at: now, into: &out) }
    }

    // MARK: Changes

    /// Tells every part of the machine what changed in the Store.
    ///
    /// - Parameter values: those that are known without reading the documents' texts.
    private mutating func onChanges(
        _ changes: [Change], _ values: [JSON?], at now: Instant,
        into out: inout Outbox<DaemonEffect>
    ) {
        guard !changes.isEmpty else { return }
        for account in feeds.onChanges(changes, node.store.snapshot) { warn(of: account, at: now) }
        onIdentityChanges(changes, at: now, into: &out)
        var objects: [(ObjectKey, StoredObject?)] = []
        // Several objects may make one row; the last version holds what all of them say.
        var rows: [AssignmentKey: AssignmentEntry] = [:]
        for (change, value) in zip(changes, values) {
            guard let key = cachedKey(change.key),
                leadership.hasCache || node.isRead(key, change.document)
            else { continue }
            let object = change.document.flatMap { Self.stored($0, value) }
            objects.append((key, object))
            guard leadership.hasCache else { continue }
            if leadership.isControlling, key.resource == .apiServices, object == nil {
                forgetDiscovery(of: key.name)
            }
            if key.resource == .customResourceDefinitions {
                objects += follow(
                    definition: key, object?.json, revision: change.revision.number)
            }
            for entry in publisher.update(key, object?.json, revision: change.revision.number) {
                rows[entry.key] = entry
            }
        }
        if leadership.hasCache { stepControl(.changed(objects), at: now) }
        // While the publisher does not know all, its rows may lack what others say.
        if leadership.isControlling, !leadership.isLoading { publish(Array(rows.values), at: now) }
        node.onObjectsChanged(objects.map { ($0.0, $0.1?.json) }, at: now, into: &out)
        for (key, object) in objects where key.resource == .nodes { noteZone(key, object?.json) }
    }

    /// The Store was replaced by the leader's: nothing known before counts.
    mutating func onStoreReplaced(at now: Instant, into out: inout Outbox<DaemonEffect>) {
        endWatches(into: &out)
        node.viewVersion += 1
        dropControlCache(at: now)
        withFeeds(at: now, into: &out) { $0.onStoreReplaced(into: &$2) }
        node.identities = IdentityBook(node.store.snapshot)
        onIdentitiesChanged(at: now, into: &out)
        if node.observed.hasStarted {
            node.restartKubeletView(at: now)
            node.reloadNetwork(at: now, into: &out)
            reloadZones()
        }
        evaluateReads(at: now, into: &out)
    }

    /// Also of a custom resource, while the controllers know those.
    func cachedKey(_ key: Key) -> ObjectKey? {
        node.objectKey(key)
            ?? leadership.customResource(ResourceName(group: key.group, plural: key.resource))
            .map { ObjectKey($0, namespace: key.namespace, name: key.name) }
    }

    static func stored(_ document: Document, _ value: JSON?) -> StoredObject? {
        let version = document.modRevision.number
        if let value {
            return StoredObject(text: document.bytes, value: value, resourceVersion: version)
        }
        return StoredObject(text: document.bytes, resourceVersion: version)
    }

    // MARK: Snapshots

    /// What a snapshot holds.
    package var appliedState: (StoreCore, RaftSnapshotMetadata) {
        let index: UInt64 = node.store.appliedIndex
        return (
            node.store,
            RaftSnapshotMetadata(index: index, term: log.term, membership: raft.membership)
        )
    }

    mutating func onSnapshotRefused(_ metadata: RaftSnapshotMetadata) {
        guard log.installing == metadata else { return }
        log.installing = nil
        stepRaft(.snapshotRefused(metadata))
    }

    mutating func onSnapshotInstalled(
        _ metadata: RaftSnapshotMetadata, _ installed: StoreCore, at now: Instant,
        into out: inout Outbox<DaemonEffect>
    ) {
        guard log.installing == metadata, installed.appliedIndex == metadata.index else {
            return onSnapshotRefused(metadata)
        }
        log.installing = nil
        log.noteApplied(index: metadata.index, term: metadata.term)
        node.store = installed
        stepRaft(.snapshotInstalled(metadata))
        onStoreReplaced(at: now, into: &out)
    }
}
