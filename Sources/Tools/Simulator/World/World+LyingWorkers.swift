package import Base
import Daemon
import Gossip
import JSON
import Kubelet
import Liveness
import Objects
import Wire

/// What a compromised worker has tried.
struct WorkerLies {
    var until: Instant = .zero
    /// The forged requests, by their session and number.
    var requests: [[UInt64]: WorkerRequest] = [:]
}

/// A worker whose daemon runs on, while an intruder uses its keys.
extension World {
    private static let liePause: Span = .milliseconds(50)

    package func lie(_ number: Int, for span: Span) {
        guard machines[number].isWorker else { return }
        noteFault(nil, "lies of \(machines[number].name)")
        machines[number].lies.until = now + span
        lieAgain(number)
    }

    /// Gossips a lie about some node to some node.
    func lieAgain(_ number: Int) {
        let liar: VirtualMachine = machines[number]
        guard liar.isRunning, now < liar.lies.until else { return }
        schedule(.lieAgain(number), after: Self.liePause)
        let victim: VirtualMachine = machines[random.below(machines.count)]
        guard victim !== liar, var record = liar.liveness?.gossip[victim.name]
        else { return }
        let incarnation: UInt64 = random.chance(0.5) ? record.incarnation : 1 << 53
        var rumors: [Rumor] = [
            .failed(victim.name, incarnation: incarnation, accuser: liar.name),
            .suspect(victim.name, incarnation: incarnation, accuser: liar.name),
            .suspect(victim.name, incarnation: incarnation, accuser: machines[0].name),
            .assignment(
                AssignmentEntry(
                    key: .service(Requests.namespace, "web"), revision: 1 << 60,
                    value: .tombstone)),
        ]
        record.incarnation = incarnation
        record.address = PeerAddress(ip: liar.address, port: Self.meshPort)
        record.status = [.alive, .failed, .left][random.below(3)]
        rumors.append(.member(record))
        let rumor: Rumor = rumors[random.below(rumors.count)]
        let hearer: VirtualMachine = machines[random.below(machines.count)]
        if random.chance(0.8) {
            send(
                datagram: GossipCodec.encode(.init(.gossip, rumors: [rumor])), from: liar,
                to: hearer)
        } else {
            let payload: [UInt8] = GossipCodec.encode(.init(.state, rumors: [rumor]))
            send(PeerFrame(.state, payload), from: liar, to: hearer)
        }
    }

    /// Puts a forbidden request in place of some of the daemon's own.
    func forge(_ frame: PeerFrame, of liar: VirtualMachine) -> PeerFrame {
        guard
            case .request(let session, let number, _) = try? FeedCodec.decodeWorkerMessage(
                frame.bytes),
            random.chance(0.5)
        else { return frame }
        let forgeries: [WorkerRequest] = forgeries(of: liar)
        let request: WorkerRequest = forgeries[random.below(forgeries.count)]
        liar.lies.requests[[session, number]] = request
        return FeedCodec.encode(.request(session: session, number: number, request))
    }

    /// Fails the run if a forged request was granted. To the daemon, its own request has timed out.
    func intercept(_ frame: PeerFrame, for liar: VirtualMachine) -> PeerFrame {
        let message: ServerMessage? = try? FeedCodec.decodeServerMessage(frame.bytes)
        guard case .batch(let session, let number, var batch) = message else { return frame }
        for (index, response) in batch.responses.enumerated() {
            guard let request = liar.lies.requests[[session, response.number]] else { continue }
            if case .success = response.result { fail("\(liar.name) was granted \(request)") }
            batch.responses[index].result = .failure(StatusError(.timeout, "intercepted"))
        }
        return FeedCodec.encode(.batch(session: session, number: number, batch))
    }

    private func forgeries(of liar: VirtualMachine) -> [WorkerRequest] {
        let own: ObjectKey = ObjectKey(.nodes, name: liar.name.text)
        let other: ObjectKey = ObjectKey(.nodes, name: machines[0].name.text)
        let address: JSON = ["type": "InternalIP", "address": .string(machines[0].address)]
        let verdict: JSON = ["metadata": ["annotations": [ConnectionVerdict.annotation: "{}"]]]
        var writes: [ObjectWrite] = [
            .patch(other, ["status": ["conditions": []]], subresource: "status"), .delete(other),
            .patch(own, ["metadata": ["labels": ["disk": "ssd"]]]),
            .patch(own, verdict), .patch(other, verdict),
            .patch(own, ["spec": ["podCIDR": "10.244.255.0/24"]]),
            .patch(own, ["status": ["addresses": [address]]], subresource: "status"),
        ]
        let foreign: [Pod] = Convergence(self).objects(.pods).map(Pod.init).filter {
            $0.nodeName == other.name && $0.metadata.controller?.kind == "ReplicaSet"
        }
        guard let pod = foreign.first else { return writes.map(WorkerRequest.write) }
        writes += [
            .delete(pod.key),
            .patch(pod.key, ["status": ["phase": "Failed"]], subresource: "status"),
        ]
        let token: TokenRequest = TokenRequest(
            namespace: pod.namespace, serviceAccount: pod.serviceAccountName, audience: "",
            expirationSeconds: 3_600, podName: pod.name, podUID: pod.uid)
        return writes.map(WorkerRequest.write) + [.token(token)]
    }
}
