import APIServer
import Base
import Gossip
import Kubelet
import Objects

/// Requests whose answers come from containers, other machines or servers behind the API.
extension NodeCore {
    /// Containers outlive a daemon, so a request for one waits a few seconds for a new daemon's
    /// first container list.
    func awaitsKubelet(_ stream: StreamRequest, evaluations: Int) -> Bool {
        stream.node == configuration.name.text && !kubelet.hasAdoptedPods
            && evaluations < configuration.limits.streamEvaluationsMax
    }

    /// A stream goes to the machine that runs the Pod; there, to the container.
    mutating func openStream(
        _ ticket: Ticket, _ stream: StreamRequest, into out: inout Outbox<DaemonEffect>
    ) {
        guard stream.node == configuration.name.text else {
            passOn(ticket, to: stream.node, stream.admittedURI, into: &out)
            return
        }
        guard kubelet.hasAdoptedPods else {
            let error = StatusError(
                .serviceUnavailable,
                "node \"\(stream.node)\" has not listed its containers since its daemon started; "
                    + "check containerd there")
            return out.append(.respond(ticket, .status(error)))
        }
        let found = kubelet.streamTarget(
            podUID: stream.podUID, container: stream.container, isPrevious: stream.wantsPrevious)
        if found?.isRunning != true, let refusal = stream.refusal {
            out.append(.respond(ticket, refusal))
            return
        }
        guard let target = found else {
            let error = StatusError(
                .badRequest,
                "container \"\(stream.container)\" in pod \"\(stream.pod.name)\" is not available")
            out.append(.respond(ticket, .status(error)))
            return
        }
        out.append(
            .openStream(
                ticket,
                .local(
                    stream, containerID: target.containerID, logPath: target.logPath,
                    sandboxID: target.sandboxID)))
    }

    /// The request goes as it is to the API server of another machine.
    private func passOn(
        _ ticket: Ticket, to name: String, _ admittedURI: String?,
        into out: inout Outbox<DaemonEffect>
    ) {
        guard let machine = MachineName(name), let member = gossip[machine], member.isLive,
            let tags = MeshTags(member.tags)
        else {
            let error = StatusError(
                .serviceUnavailable, "node \"\(name)\" is not responding")
            out.append(.respond(ticket, .status(error)))
            return
        }
        let contact: MachineContact = MachineContact(
            name: machine, host: member.address.ip, port: tags.api, isWorker: member.isWorker)
        // A server admits the request again, and would mutate it twice.
        let uri: String? = member.isWorker ? admittedURI : nil
        out.append(.openStream(ticket, .remote(TunnelTarget(node: contact, uri: uri))))
    }

    // MARK: Proxies

    /// A proxied request goes to its address from here, since every machine reaches every Pod; one
    /// for a kubelet is answered by that kubelet's machine.
    mutating func openProxy(
        _ ticket: Ticket, _ proxied: ProxyRequest, into out: inout Outbox<DaemonEffect>
    ) {
        switch proxied.destination {
        case .address(let host, let port, let isTLS):
            out.append(
                .openStream(
                    ticket, .address(proxied, host: host, port: port, isTLS: isTLS)))
        case .kubelet(let node) where node != configuration.name.text:
            passOn(ticket, to: node, proxied.admittedURI, into: &out)
        case .kubelet(let node):
            answerAsKubelet(ticket, proxied.path, node, into: &out)
        }
    }
}
