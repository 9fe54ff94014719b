import Base

/// What a leader knows of a worker, which has a lease but no log.
struct RaftWorker: Sendable {
    let name: MachineName
    var contact: RaftMemberContact
}

// The leases of workers: ``RaftContacts`` and ``RaftFailsafe`` with `leaseEcho` in place of
// heartbeats. ``WorkerLease`` is the other side.
extension RaftCore {
    func workerPosition(of name: MachineName) -> Int? {
        guard role == .leader else { return nil }
        return workerPositions[name]
    }

    mutating func onWorker(_ name: MachineName, isKnown: Bool, at now: Instant) {
        guard isKnown != (workerPositions[name] != nil) else { return }
        if isKnown {
            workerPositions[name] = workers.count
            let contact: RaftMemberContact = RaftMemberContact(from: log.lastIndex, since: now)
            return workers.append(RaftWorker(name: name, contact: contact))
        }
        contacts.strangersSince = now
        workers.removeAll { $0.name == name }
        workerPositions = Dictionary(
            uniqueKeysWithValues: workers.indices.map { (workers[$0].name, $0) })
    }

    mutating func beginLeadingWorkers(at now: Instant) {
        for position in workers.indices {
            workers[position].contact = RaftMemberContact(from: log.lastIndex, since: now)
        }
    }

    /// At the heartbeats' pace, however many rounds the reads cause.
    mutating func echoWorkers(at now: Instant, into out: inout Outbox<RaftEffect>) {
        guard !workers.isEmpty, nextEchoAt <= now else { return }
        nextEchoAt = now + configuration.heartbeatInterval / 2
        for worker in workers {
            let isShunned: Bool = contacts.shunned.contains(worker.name)
            let stamp: UInt64 = isShunned ? 0 : worker.contact.confirmed.stamp
            out.append(.sendToWorker(worker.name, .echo(stamp: stamp, index: worker.contact.from)))
        }
    }

    mutating func onWorkerResponse(_ stamp: UInt64, from name: MachineName, at now: Instant) {
        guard let position = workerPosition(of: name) else { return }
        workers[position].contact.heard = RaftMemberContact.Answer(stamp: stamp, heardAt: now)
    }

    mutating func onWorkerRequest(
        _ stamp: UInt64, from name: MachineName, at now: Instant,
        into out: inout Outbox<RaftEffect>
    ) {
        if role == .leader {
            guard let position = workerPosition(of: name), !contacts.shunned.contains(name),
                now - workers[position].contact.heard.heardAt < configuration.electionTimeoutMin
            else { return }
            workers[position].contact.grantedAt = now
        }
        guard knowsEveryPossibleLeader, membership.isVoter(self.name) else { return }
        out.append(.sendToWorker(name, .grant(stamp: stamp, voters: membership.allVoters)))
    }
}
