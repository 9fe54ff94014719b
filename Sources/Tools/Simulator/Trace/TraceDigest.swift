import APIServer
import Base
import Daemon
import Gossip
import Identity
import Kubelet
import Leases
import Liveness
import Objects
import PodRoutes
import Raft
import Services
import Store

/// What of each input and effect goes into the digest: what another process could see, and never
/// a dictionary, whose order differs between processes. Bytes of the log go in where they are
/// sent and written; where they arrive, their number is enough.
enum TraceDigest {
    static func input(_ input: DaemonInput, _ digest: inout Digest) {
        switch input {
        case .request(let ticket, let request), .evaluated(let ticket, let request, _):
            digest.mix(ticket.number)
            digest.mix(request.path)
            digest.mix(request.body)
        case .wallTime(let time): digest.mix(UInt64(bitPattern: time.seconds))
        case .kubelet(.finished(let ticket, _)): digest.mix(ticket.number)
        case .identity(let ticket, _), .scanned(let ticket, _), .barrier(let ticket):
            digest.mix(ticket.number)
        case .certificateInstalled(let certificate): digest.mix(certificate.serial)
        case .wake, .start, .liveness, .snapshotInstalled, .snapshotRefused, .call, .cancelled,
            .bootstrap, .kubelet, .usage, .signed,
            .webhookAnswered, .extensionAnswered, .subnets, .secondaryAddresses, .seeds, .leave,
            .signedForWorker, .certify, .viewSaved, .workerProbed:
            break
        }
    }

    static func effect(_ effect: DaemonEffect, _ digest: inout Digest) {
        switch effect {
        case .liveness(.guardOrders(_, let orders)):
            for order in orders.orders { digest.mix(order.id) }
        case .memberForgotten(let name): digest.mix(name.text)
        case .nameConflict(let record): digest.mix(record.address.description)
        case .memberChanged(let member):
            digest.mix(member.name.text)
            digest.mix(UInt64(member.status.rawValue))
        case .sendFeed(let name, _, _): digest.mix(name.text)
        case .saveSnapshot(let metadata, _): digest.mix(metadata.index)
        case .installSnapshot(let metadata): digest.mix(metadata.index)
        case .respond(let ticket, let response):
            digest.mix(ticket.number)
            digest.mix(response.body)
        case .watchBytes(let tickets, let bytes):
            for ticket in tickets { digest.mix(ticket.number) }
            digest.mix(bytes)
        case .beginWatch(let ticket, _), .endWatch(let ticket), .openStream(let ticket, _),
            .issueToken(let ticket, _), .issuePodToken(let ticket, _), .answerCall(let ticket, _),
            .serveMetrics(let ticket, _), .serveMachineLogs(let ticket, _),
            .watchGossip(let ticket), .forecastFailover(let ticket, _), .inspect(let ticket, _),
            .serveOpenIDKeys(let ticket), .scan(let ticket, _), .barrierPassed(let ticket, _),
            .gatherUsage(let ticket, _, _), .sign(let ticket, _), .callWebhook(let ticket, _),
            .probeExtension(let ticket, _), .seated(let ticket), .annotateAudit(let ticket, _):
            digest.mix(ticket.number)
        case .runtime(let ticket, let request):
            digest.mix(ticket.number)
            TraceDigest.request(request, &digest)
        case .configureNetwork(_, let podCIDR): digest.mix(podCIDR)
        case .setRoutes(let routes):
            for route in routes {
                digest.mix(route.podCIDR + route.gateway + (route.isTunnelled ? "!" : ""))
            }
        case .setProxyRules(let proxy, _): digest.mix(proxy.rules.script)
        case .setPolicyRules(let sources): digest.mix(sources.rules.script(replacing: nil))
        case .setRehearsalRules(let rules): digest.mix(rules?.script ?? "")
        case .sweepConnections(let sweep): digest.mix("\(sweep.servers.count) \(sweep.probed)")
        case .podFenced(let pod): digest.mix(pod.name)
        case .announceAddresses(let addresses):
            for address in addresses { digest.mix(UInt64(address.number)) }
        case .holdVirtualAddress(let holds): digest.mix(holds ? 1 : 0)
        case .mark(let text): digest.mix(text)
        case .identityAnswered(let ticket, let error):
            digest.mix(ticket.number)
            digest.mix(error?.message ?? "")
        case .renewCertificates(let reason): digest.mix(reason.rawValue)
        case .left, .podsEnded, .zoneChanged, .trustChanged, .measureUsage, .signForWorker,
            .certified, .saveView, .recalled, .probeWorker, .liveness:
            digest.mix(1)
        }
    }

    static func effect(_ effect: LivenessEffect, _ digest: inout Digest) {
        switch effect {
        case .sendDatagram(let name, _, let payload), .sendState(let name, _, let payload):
            digest.mix(name.text)
            digest.mix(payload)
        case .sendRaft(let name, _, _, _), .sendLease(let name, _, _): digest.mix(name.text)
        case .persist(let persist): digest.mix(persist.persistence.sequence)
        case .writeSnapshot(_, _, let offset, _), .readSnapshot(_, _, let offset, _):
            digest.mix(offset)
        case .writeGuard(_, let deadlines): for deadline in deadlines { digest.mix(deadline.id) }
        case .mark(let text): digest.mix(text)
        case .memberChanged, .tell, .stalled, .exit: digest.mix(1)
        }
    }

    private static func request(_ request: RuntimeRequest, _ digest: inout Digest) {
        switch request {
        case .runSandbox(let wanted): digest.mix(wanted.podUID)
        case .createContainer(let sandbox, let wanted, _):
            digest.mix(sandbox + wanted.name)
            for variable in wanted.environment { digest.mix(variable.name + variable.value) }
            for mount in wanted.mounts { digest.mix(mount.hostPath + mount.containerPath) }
        case .startContainer(let id, _), .stopContainer(let id, _), .removeContainer(let id, _),
            .containerStatus(let id), .stopSandbox(let id), .removeSandbox(let id),
            .signalContainer(let id, _), .updateResources(let id, _), .removeImage(let id):
            digest.mix(id)
        case .imageStatus(let image), .pullImage(let image, _, _), .warmImage(_, let image, _):
            digest.mix(image)
        case .listState, .execSync, .httpGet, .tcpConnect, .prepare, .removePodDirectory,
            .readTail, .grpcHealth, .listImages, .statistics, .rotateLogs, .readVolumeFile,
            .mountImage, .configureCgroups, .csi, .cancelWarmImage, .preferredDevices,
            .discardPartialPulls:
            digest.mix(2)
        }
    }
}
