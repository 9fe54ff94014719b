import APIServer
import Base
import Control
import Gossip
package import Identity
import Liveness
import Objects
import Raft
import Store

extension ServerCore {
    /// Whom the mesh and the log know, for decisions about identities.
    package var identityView: IdentityView {
        let members = node.gossip.sortedMembers
        let live = members.filter(\.isLive).map(\.name) + [configuration.name]
        return IdentityView(
            local: configuration.name, wall: node.wallTime, voters: raft.membership.voters,
            live: Set(live), known: Set(members.map(\.name) + raft.membership.members))
    }

    /// The same for the next step of a rotation.
    private var rotationView: IdentityView {
        var view: IdentityView = identityView
        if node.upkeep.isWaitForWorkersOver,
            node.upkeep.hurried?.generation == node.identities.keyring?.generation
        {
            view.live.subtract(node.identities.workers)
        }
        return view
    }

    private static let lostToken = StatusError(
        .unauthorized, "the join token has been deleted or changed; \(TokenAdvice.text())")

    /// The transaction of a request, on the state of now; nil when it is answered already.
    mutating func decide(
        _ number: Ticket, _ request: IdentityRequest, at now: Instant,
        into out: inout Outbox<DaemonEffect>
    ) -> IdentityBook.Decision? {
        // A Store that lagged when the newcomer came has caught up by the time of a conflict.
        if let token = request.newcomer?.token, !node.store.holds(token) {
            finishIdentity(number, Self.lostToken, at: now, into: &out)
            return nil
        }
        do throws(StatusError) {
            // Admissions conflict on the keyring, so each is decided after the one before.
            if let name = request.newcomer?.name, let full = limitRejection(of: name) { throw full }
            if case .admitWorker(let name, _, let profile, _) = request {
                try checkWorker(name, profile)
            }
            if case .moveWorker(let name, let address) = request {
                try checkMove(of: name, to: address)
            }
            var decision = try node.identities.decide(
                request, request == .advance ? rotationView : identityView)
            // A restore keeps the Nodes, and prints a line that joins servers.
            if let name = request.newcomer?.name, request.placement == nil,
                node.object(ObjectKey(.nodes, name: name.text)).map(Node.init)?.isWorker == true
            {
                throw StatusError(
                    .conflict,
                    "\"\(name)\" was a worker, and this token would make it a server; "
                        + "\(TokenAdvice.text(for: WorkerProfile())). To change its role, first "
                        + "run \"kubectl delete node \(name)\"")
            }
            if let (name, address) = request.placement {
                decision.readdressNode(of: name, to: address, in: node.store.snapshot)
            }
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
        if case .identity(_, .ofWorker(let call, _, let response)) = node.pending[number]?.origin {
            feeds.respond(to: call, error.map { .failure($0) } ?? .success(response))
        }
        if let error, case .identity(_, .moveWorker(let name, _)) = node.pending[number]?.origin {
            warnOfMove(of: name, error.message, at: now)
        }
        node.endWait(number, error, at: now, into: &out)
    }

    mutating func followIdentities(at now: Instant, into out: inout Outbox<DaemonEffect>) {
        admitWorkers(at: now, into: &out)
        if let keyring = node.identities.keyring {
            stepControl(.authorities(keyring.trustedPEM), at: now)
        }
        membership.lookAgain(at: now)
    }

    mutating func admitWorkers(at now: Instant, into out: inout Outbox<DaemonEffect>) {
        let workers: Set<MachineName> = Set(node.identities.workers)
        // Their leases must not wait until this node has applied its WAL.
        node.requests.append(.workers(node.upkeep.stored.map { Set($0.workers) } ?? workers))
        withFeeds(at: now, into: &out) { $0.admit(workers, $1.snapshot, into: &$2) }
        reviewWorkerAddresses(at: now)
    }

    mutating func wakeRotation(at now: Instant, into out: inout Outbox<DaemonEffect>) {
        guard let keyring = wakeUpkeep(at: now, into: &out) else { return }
        node.upkeep.watchRotation(
            of: keyring, waiting: configuration.limits.workerRotationWait, at: now)
        if leadership.isControlling, !node.upkeep.isAdvancing,
            node.identities.mayAdvance(at: node.wallTime, rotationView)
        {
            node.upkeep.isAdvancing = true
            accept(.identity(nil, .advance), at: now, into: &out)
        }
    }
}
