package import APIServer
import Base
import Control
import Gossip
import Identity
import JSON
import Kubelet
import Objects
import Raft
import Store
import StoreViews

/// What a server does for workers: connects ``FeedServer`` to the API and the identities.
extension ServerCore {
    mutating func withFeeds(
        at now: Instant, into out: inout Outbox<DaemonEffect>,
        _ body: (inout FeedServer, StoreCore, inout [FeedServer.Effect]) -> Void
    ) {
        var effects: [FeedServer.Effect] = []
        body(&feeds, node.store, &effects)
        for effect in effects {
            switch effect {
            case .send(let name, let message):
                node.send(FeedCodec.encode(message), to: name, into: &out)
            case .feeding(let names): node.stepGossip(.feed(names))
            case .synchronize(let call): awaitReadIndex(for: .workerRead(call), at: now)
            case .serve(let call, let request): serve(call, request, at: now, into: &out)
            }
        }
    }

    mutating func onFrame(
        _ frame: [UInt8], ofWorker name: MachineName, at now: Instant,
        into out: inout Outbox<DaemonEffect>
    ) {
        guard feeds.accepts(bytes: frame.count, from: name, at: now),
            let message = try? FeedCodec.decodeWorkerMessage(frame)
        else { return out.append(.mark("frame of a worker rejected")) }
        let isInContact: Bool =
            node.contact.map { $0 > now + configuration.raft.electionTimeoutMax * -1 } ?? false
        withFeeds(at: now, into: &out) {
            $0.receive(message, from: name, isInContact: isInContact, at: now, into: &$2)
        }
    }

    private mutating func serve(
        _ call: WorkerCall, _ request: WorkerRequest, at now: Instant,
        into out: inout Outbox<DaemonEffect>
    ) {
        guard node.pending.count < configuration.limits.pendingMax else {
            return feeds.respond(to: call, .failure(FeedServer.throttled))
        }
        switch request {
        case .write(.create(.pods, _))
        where feeds.mirrorCount(of: call.worker) >= configuration.limits.workerMirrorPodsMax:
            let limit: Int = configuration.limits.workerMirrorPodsMax
            let error: StatusError = StatusError(
                .forbidden, "a worker has at most \(limit) mirror Pods")
            feeds.respond(to: call, .failure(error))
        case .write(let write): accept(.workerWrite(call, write), at: now, into: &out)
        case .barrier: awaitReadIndex(for: .workerRead(call), at: now)
        case .token(let request): accept(.token(.worker(call), request), at: now, into: &out)
        case .certify(let keys)
        where !node.identities.mayRenew(call.worker, holding: keys.serial, at: node.wallTime):
            let message: String =
                "they are not due by the clock of \(configuration.name), which says "
                + "\(node.wallTime.rfc3339); correct the clock that is wrong"
            feeds.respond(to: call, .failure(StatusError(.conflict, message)))
        case .certify(let keys): out.append(.signForWorker(call, .certificates(keys)))
        case .review(let access): out.append(.signForWorker(call, .review(access)))
        case .acknowledge(let generation):
            accept(.identity(nil, .ofWorker(call, .acknowledge(generation))), at: now, into: &out)
        case .leave: accept(.identity(nil, .ofWorker(call, .leave)), at: now, into: &out)
        }
    }

    /// Certificates are handed out only when the cluster has recorded them, so that they can be
    /// revoked.
    mutating func onSigned(
        for call: WorkerCall, _ result: WorkerResult, _ certified: MachineRecord.Certified?,
        at now: Instant, into out: inout Outbox<DaemonEffect>
    ) {
        guard let certified, case .success(let response) = result else {
            return feeds.respond(to: call, result)
        }
        accept(.identity(nil, .ofWorker(call, .renew(certified), response)), at: now, into: &out)
    }

    /// The worker cannot report this itself when its Events are rejected.
    mutating func warn(of account: QuotaLedger.Account, at now: Instant) {
        guard leadership.isControlling,
            MachineName(account.node).flatMap(node.identities.worker) != nil
        else { return }
        let message: String =
            "The worker has used up its \(account.quota.title); further ones are rejected until "
            + "some are deleted"
        let key: ObjectKey = ObjectKey(.nodes, name: account.node)
        stepControl(.warning(key, reason: "WorkerQuotaExceeded", message: message), at: now)
    }

    mutating func onUnknownRows(
        _ keys: [AssignmentKey], ofWorker name: MachineName, at now: Instant
    ) {
        guard node.api.hasBeenCurrent else { return }
        let snapshot: Snapshot = node.store.snapshot
        let tombstones: [AssignmentEntry] = keys.filter { !snapshot.hasRow($0) }.map {
            AssignmentEntry(key: $0, revision: snapshot.revision.number, value: .tombstone)
        }
        node.stepGossip(.tell(name, tombstones))
    }

    /// Without what a worker says of other nodes' Pods, which would mislead the autoscalers.
    package func vetted(_ report: UsageReport, of name: String) -> UsageReport {
        guard MachineName(name).flatMap({ node.identities.records[$0]?.worker }) != nil else {
            return report
        }
        let pods: [Document] = (feeds.shared?.owned[name] ?? []).compactMap {
            node.store.snapshot[$0]
        }
        var report: UsageReport = report
        let uids: Set<String> = Set(pods.compactMap { $0.parseObject() }.map { Pod($0).uid })
        report.pods = report.pods.filter { uids.contains($0.key) }
        return report
    }
}

/// What a server's shell signs or verifies for a worker.
package enum WorkerSigning: Sendable {
    case token(TokenIssue)
    /// Respond with ``RequestView/review(_:claims:for:at:)``.
    case review(KubeletAccess)
    case certificates(WorkerRequest.PublicKeys)
}
