import Base
import Control
import Gossip
import Identity
import JSON
import Objects
import Store
import StoreViews

/// Connects ``WorkerSearch`` to gossip, liveness and the identities.
extension ServerCore {
    private func isDisplaced(_ member: GossipMember) -> Bool {
        guard member.isLive, let profile = node.identities.worker(member.name) else { return false }
        return member.address.ip != profile.address
    }

    /// The member as liveness is to see it. Traffic for a displaced worker goes to an address that
    /// it has left, so it counts as failed until the new one is recorded.
    mutating func locate(_ member: GossipMember, at now: Instant) -> GossipMember {
        guard isDisplaced(member) else {
            search.displaced.remove(member.name)
            if member.isWorker, !member.isLive { search.lookAgain(at: now + WorkerSearch.period) }
            return member
        }
        search.displaced.insert(member.name)
        search.lookAgain(at: now)
        var lost: GossipMember = member
        lost.status = .failed
        return lost
    }

    mutating func reviewWorkerAddresses(at now: Instant) {
        for name in search.displaced.union(node.identities.workers).sorted() {
            guard let member = node.gossip[name] else {
                search.lookAgain(at: now)
                continue
            }
            guard isDisplaced(member) != search.displaced.contains(name) else { continue }
            let located: GossipMember = locate(member, at: now)
            perform(liveness.onGossip(located, at: now), at: now)
        }
    }

    mutating func wakeSearch(at now: Instant, into out: inout Outbox<DaemonEffect>) {
        guard leadership.isControlling, let deadline = search.deadline, deadline <= now else {
            return
        }
        var isDone: Bool = true
        for name in node.identities.workers {
            guard let address = addressToProbe(of: name) else { continue }
            out.append(.probeWorker(name, address: address))
            isDone = false
        }
        search.didLook(isDone: isDone, at: now)
    }

    private func addressToProbe(of name: MachineName) -> String? {
        // Gossip itself keeps asking a member that has failed.
        if let member = node.gossip[name], member.status != .left {
            return isDisplaced(member) ? member.address.ip : nil
        }
        return node.identities.records[name].flatMap { $0.hasEntered ? $0.worker?.address : nil }
    }

    mutating func onWorkerProbed(
        _ name: MachineName, address: String, isThere: Bool, at now: Instant,
        into out: inout Outbox<DaemonEffect>
    ) {
        guard addressToProbe(of: name) == address else { return }
        switch (search.displaced.contains(name), isThere) {
        case (true, true):
            accept(.identity(nil, .moveWorker(name, address: address)), at: now, into: &out)
        case (true, false):
            let reason: String =
                "it does not respond at \(address) on tcp port \(configuration.apiPort)"
            warnOfMove(of: name, reason, at: now)
        case (false, true):
            let target: PeerAddress = PeerAddress(ip: address, port: configuration.meshPort)
            node.stepGossip(.greet(name, target))
        case (false, false): break
        }
    }

    mutating func warnOfMove(of name: MachineName, _ reason: String, at now: Instant) {
        let key: ObjectKey = ObjectKey(.nodes, name: name.text)
        let message: String = "the worker cannot change its address: \(reason)"
        stepControl(.warning(key, reason: "AddressRejected", message: message), at: now)
    }

    /// Rejects an address that the worker may not move to, even though it responds there.
    func checkMove(of name: MachineName, to text: String) throws(StatusError) {
        let control: ControlConfiguration = configuration.control
        guard let address = IPv4Address(text), address.description == text,
            !control.clusterCIDR.contains(address), !control.serviceCIDR.contains(address)
        else {
            throw StatusError(
                .forbidden, "a node needs an IPv4 address outside of the Pod and Service ranges")
        }
        let holders: [MachineName] =
            node.identities.workers.filter { node.identities.worker($0)?.address == text }
            + node.objects(in: KeyRange(.nodes)).filter { Node($1).internalAddress == text }
            .compactMap { MachineName($0.0.name) }
            + node.gossip.sortedMembers.filter {
                $0.isLive && !$0.isWorker && $0.address.ip == text
            }
            .map(\.name)
        // A displaced worker has given its address up, or two could never swap theirs.
        guard let other = holders.first(where: { $0 != name && !search.displaced.contains($0) })
        else { return }
        throw StatusError(
            .conflict,
            "node \"\(other)\" has the address \(text); if it is gone, run \"podmesh members "
                + "remove \(other)\" on a server")
    }
}
