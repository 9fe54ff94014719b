import APIServer
import Base
import Control
import Gossip
import JSON
import Kubelet
import Objects
import Raft
import Store

/// What became of a command that this machine proposed.
struct FinishedCommand: Sendable {
    /// The entry in ``PendingTable`` that waited when it was applied.
    var number: Ticket
    var sequence: UInt64
    var result: TransactionResult
}

/// What the log tells the machine's own parts.
enum LogNews: Sendable {
    /// Entries were applied. Of some changed documents the values are known without reading their
    /// texts; `finished` says what became of writes of controllers and the kubelet.
    case applied([Change], [JSON?], finished: [FinishedCommand])
    /// The kubelet may go on: it has heard of all that was decided until then.
    case contact(Instant)
}

extension DaemonCore {
    mutating func perform(
        _ effect: RaftEffect, at now: Instant, into out: inout Outbox<DaemonEffect>
    ) {
        switch effect {
        case .persist(let persist): out.append(.persist(persist))
        case .send(let name, let message):
            // A peer that the mesh does not know yet cannot be reached; Raft repeats.
            guard let address = raftAddress(of: name), identities.worker(name) == nil else {
                return
            }
            var compresses: Bool = false
            if case .append = message,
                raft.membership.voters.count + raft.membership.learners.count
                    >= configuration.limits.compressionMembersMin
            {
                compresses = gossip[name]?.takesCompressedLog == true
            }
            out.append(.sendRaft(to: name, address: address, message, compresses: compresses))
        case .sendToWorker(let name, let message):
            guard identities.worker(name) != nil else { return }
            send(FeedCodec.encode(ServerMessage.lease(message)), to: name, into: &out)
        case .apply(let entries): apply(entries, at: now, into: &out)
        case .readReady(let ticket, let index):
            onReadReady(ticket, index)
        case .readRejected(let ticket, _): onReadRejected(ticket, at: now)
        case .proposalRejected(let ticket, let rejection):
            onProposalRejected(ticket, rejection, at: now, into: &out)
        case .membershipChangeRejected:
            membership.lookAgain(at: now + configuration.limits.membershipPause)
        case .roleChanged:
            tellNews(at: now, into: &out)
            onRoleChanged(at: now, into: &out)
        case .membershipChanged(let changed):
            stepGossip(.keep(changed.members), at: now)
            membership.lookAgain(at: now)
        case .saveSnapshot(let metadata): out.append(.saveSnapshot(metadata, store))
        case .writeSnapshot(let ticket, let metadata, let offset, let bytes):
            out.append(.writeSnapshot(ticket, metadata, offset: offset, bytes: bytes))
        case .installSnapshot(let metadata): out.append(.installSnapshot(metadata))
        case .readSnapshot(let ticket, let metadata, let offset, let countMax):
            out.append(.readSnapshot(ticket, metadata, offset: offset, countMax: countMax))
        case .contact(let instant): news.append(.contact(instant))
        case .mark(let text): out.append(.mark(text))
        }
    }

    private mutating func apply(
        _ entries: [RaftEntry], at now: Instant, into out: inout Outbox<DaemonEffect>
    ) {
        var changes: [Change] = []
        var values: [JSON?] = []
        var finished: [FinishedCommand] = []
        let former = store.revision
        for entry in entries {
            guard case .command(let bytes) = entry.payload else {
                store.skip(index: entry.index)
                continue
            }
            let applied = store.apply(bytes, index: entry.index)
            changes += applied.changes
            var response: PendingResponse?
            if let id = applied.id, id.epoch == configuration.epoch,
                id.origin == configuration.name,
                let number = pending.number(ofSequence: id.sequence)
            {
                finished.append(
                    FinishedCommand(number: number, sequence: id.sequence, result: applied.result))
                response = pending.proposal(number)?.response
            }
            for change in applied.changes {
                values.append(change.document.flatMap { response?.value(of: $0.bytes) })
            }
        }
        api.follow(changes, from: former, to: store.revision)
        for change in changes {
            feedWatches(change, into: &out)
            endOutdatedWatches(change, into: &out)
        }
        var others: [FinishedCommand] = []
        for command in finished {
            if pending.isAwaitedOutside(command.number) {
                onFinished(command, at: now, into: &out)
            } else {
                others.append(command)
            }
        }
        news.append(.applied(changes, values, finished: others))
        areReadsDue = true
    }

    /// Tells the machine's own parts in the order of the log.
    mutating func tellNews(at now: Instant, into out: inout Outbox<DaemonEffect>) {
        guard !news.isEmpty else { return }
        let told = news
        news = []
        for item in told {
            switch item {
            case .applied(let changes, let values, let finished):
                onChanges(changes, values, at: now, into: &out)
                for command in finished { onFinished(command, at: now, into: &out) }
            case .contact(let instant):
                stepKubelet(.contact(instant), at: now)
                connections.noteContact(instant, at: now)
            }
        }
        // Only now does a standby's cache hold all that the Store does.
        beginControlling(at: now)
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
        feeds.onChanges(changes, store.snapshot)
        onIdentityChanges(changes, at: now, into: &out)
        var objects: [(ObjectKey, StoredObject?)] = []
        // Several objects may make one row; the last version holds what all of them say.
        var rows: [AssignmentKey: AssignmentEntry] = [:]
        for (change, value) in zip(changes, values) {
            guard let key = objectKey(change.key), isRead(key, change.document) else { continue }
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
        // The changes that a server applies meanwhile are older than what it has recalled.
        guard !isRecalling else { return }
        let values = objects.map { ($0.0, $0.1?.json) }
        tellKubelet(values, at: now)
        updateNetwork(values, at: now, into: &out)
        updatePolicies(values)
    }

    /// Whether somebody on this machine reads what a change left. Controllers read everything; a
    /// kubelet cares for little of what other machines do, and to parse all of that would cost a
    /// machine that does not lead more than to apply it.
    private func isRead(_ key: ObjectKey, _ document: Document?) -> Bool {
        guard !leadership.hasCache, let document, !isReadByPolicies(key) else { return true }
        return switch key.resource {
        case .nodes, .services, .persistentVolumes: true
        case .pods: ownMention.isFound(in: document.bytes)
        default: observed.documents.contains(key) || key == ClusterSettings.key
        }
    }

    /// The Store was replaced by the leader's: nothing known before counts.
    mutating func onStoreReplaced(at now: Instant, into out: inout Outbox<DaemonEffect>) {
        endWatches(into: &out)
        dropControlCache(at: now)
        withFeeds(at: now, into: &out) { $0.onStoreReplaced(into: &$2) }
        identities = IdentityBook(store.snapshot)
        onIdentitiesChanged(at: now, into: &out)
        if observed.hasStarted {
            restartKubeletView(at: now)
            reloadNetwork(at: now, into: &out)
        }
        evaluateReads(at: now, into: &out)
    }

    func objects(in range: KeyRange) -> [(ObjectKey, JSON)] {
        var objects: [(ObjectKey, JSON)] = []
        for (key, document) in localSnapshot.list(range, after: nil, limit: .max) {
            guard let key = objectKey(key), let json = Self.object(document) else { continue }
            objects.append((key, json))
        }
        return objects
    }

    /// The API's name of a Store key; nil for documents of podmesh's own.
    func objectKey(_ key: Key) -> ObjectKey? {
        let name = ResourceName(group: key.group, plural: key.resource)
        guard let resource = resources[name] ?? leadership.customResource(name) else { return nil }
        return ObjectKey(resource, namespace: key.namespace, name: key.name)
    }

    /// The document as a value that knows its version.
    static func object(_ document: Document) -> JSON? {
        StoredObject.read(document.bytes, resourceVersion: document.modRevision.number)
    }

    static func stored(_ document: Document, _ value: JSON?) -> StoredObject? {
        let version = document.modRevision.number
        if let value {
            return StoredObject(text: document.bytes, value: value, resourceVersion: version)
        }
        return StoredObject(text: document.bytes, resourceVersion: version)
    }

    // MARK: Snapshots

    mutating func onSnapshotInstalled(
        _ metadata: RaftSnapshotMetadata, _ installed: StoreCore, at now: Instant,
        into out: inout Outbox<DaemonEffect>
    ) {
        guard raft.isInstalling(metadata) else { return }
        guard installed.appliedIndex == metadata.index else {
            stepRaft(.snapshotRefused(metadata), at: now)
            return
        }
        store = installed
        stepRaft(.snapshotInstalled(metadata), at: now)
        onStoreReplaced(at: now, into: &out)
    }
}
