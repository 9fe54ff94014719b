import Base
import Gossip
import Leases
import Raft
import Wire

/// Connects ``LeaseKeeper`` and ``WorkerLease`` to the links, the guards and the state core.
extension LivenessCore {
    mutating func stepKeeper(
        _ input: LeaseKeeper.Input, at now: Instant, into out: inout Outbox<LivenessEffect>
    ) {
        var effects: Outbox<LeaseKeeper.Effect> = Outbox()
        keeper.step(input, at: now, into: &effects)
        for effect in effects.take() {
            switch effect {
            case .write(let kind, let deadlines): out.append(.writeGuard(kind, deadlines))
            case .contact(let instant, let tenure):
                out.append(.tell(.contact(instant, tenure: tenure)))
            case .report(let report): out.append(.tell(.leases(report)))
            }
        }
    }

    mutating func onLeaseFrame(
        _ frame: [UInt8], from peer: MachineName, isWorker: Bool, at now: Instant,
        into out: inout Outbox<LivenessEffect>
    ) {
        if isWorker, workers.contains(peer),
            let message = try? LeaseCodec.decodeWorkerMessage(frame)
        {
            return stepRaft(.fromWorker(peer, message), at: now, into: &out)
        }
        guard !isWorker, let message = try? LeaseCodec.decodeServerMessage(frame) else {
            return out.append(.mark("frame of a lease rejected"))
        }
        if case .echo(_, let index) = message, index > fedIndex {
            out.append(.tell(.leaseAwaitsFeed))
        }
        let before: Instant? = workerContact
        if let response = workerLease?.receive(message, from: peer, applied: fedIndex, at: now) {
            send(LeaseCodec.encode(response), to: peer, into: &out)
        }
        if let contact = workerContact, contact != before {
            stepKeeper(.contact(contact), at: now, into: &out)
        }
    }

    mutating func requestWorkerLease(at now: Instant, into out: inout Outbox<LivenessEffect>) {
        guard let request = workerLease?.takeRequest(at: now) else { return }
        for server in servers { send(LeaseCodec.encode(request), to: server, into: &out) }
    }

    func send(_ frame: PeerFrame, to peer: MachineName, into out: inout Outbox<LivenessEffect>) {
        guard let address = linkAddress(of: peer) else { return }
        out.append(.sendLease(to: peer, address: address, frame))
    }
}
