import APIServer
import Base
import Control
import Daemon
import Gossip
import Identity
import Kubelet
import Liveness
import Objects
import Raft
import Services
import Store
import Wire

/// Words for what a daemon is given and what it wants; `docs/internals/testing.md` has the legend.
enum TraceText {
    /// Seconds with six digits of fraction, aligned.
    static func time(_ instant: Instant) -> String {
        let micro = instant.nanoseconds / 1_000
        let fraction = String(micro % 1_000_000)
        let seconds = String(micro / 1_000_000)
        return String(repeating: " ", count: max(0, 4 - seconds.count)) + seconds + "."
            + String(repeating: "0", count: 6 - fraction.count) + fraction
    }

    static func words(_ input: DaemonInput) -> String {
        switch input {
        case .wake: "wake"
        case .wallTime(let time): "wall \(time.rfc3339)"
        case .start(let seeds): "start, seeds \(seeds.map(\.name.text))"
        case .liveness(let news): words(news)
        case .signedForWorker(let call, _, _): "signed for \(call.worker)"
        case .workerProbed(let name, _, let isThere): "probed \(name): \(isThere)"
        case .certify: "new keys"
        case .viewSaved(let outcome): "view \(outcome)"
        case .snapshotInstalled(let metadata, _): "snapshot installed \(metadata.index)"
        case .snapshotRefused(let metadata): "snapshot refused \(metadata.index)"
        case .request(let ticket, let request):
            "request \(ticket.number): \(request.method.rawValue) \(request.path) \(request.query)"
        case .evaluated(let ticket, let request, _):
            "evaluated \(ticket.number): \(request.method.rawValue) \(request.path)"
        case .barrier(let ticket): "barrier \(ticket.number)"
        case .scanned(let ticket, _): "scan \(ticket.number) done"
        case .call(let ticket, let call): "call \(ticket.number): \(call)"
        case .cancelled(let ticket): "request \(ticket.number) cancelled"
        case .bootstrap(let operations): "bootstrap, \(operations.count) documents"
        case .kubelet(let input): "kubelet \(words(input))"
        case .identity(let ticket, let request): "identity \(ticket.number): \(brief(request))"
        case .certificateInstalled(let certificate): "certificate \(certificate.serial)"
        case .usage(let reports): "usage of \(reports.count) machines"
        case .subnets(let subnets): "subnets \(subnets)"
        case .seeds(let seeds): "\(seeds.count) more seeds"
        case .secondaryAddresses(let addresses): "\(addresses.count) secondary addresses"
        case .signed(let ticket, _): "signed \(ticket.number)"
        case .webhookAnswered(let ticket, _, _): "webhook answered \(ticket.number)"
        case .extensionAnswered(_, let name, _): "server answered for \(name)"
        case .leave: "leave"
        }
    }

    private static func words(_ input: KubeletInput) -> String {
        switch input {
        case .finished(let ticket, .success(let response)):
            "\(ticket.number) done: \(brief(response))"
        case .finished(let ticket, .failure(let error)): "\(ticket.number) failed: \(error)"
        case .machine: "machine"
        case .runtimeReady(let isReady, _): isReady ? "runtime ready" : "runtime not ready"
        case .containerExited(let id): "exited \(id)"
        default: brief(input)
        }
    }

    static func words(_ effect: DaemonEffect) -> String {
        switch effect {
        case .liveness(let request): words(request)
        case .memberChanged(let member): "member \(member.name) is \(member.status)"
        case .memberForgotten(let name): "member \(name) is forgotten"
        case .nameConflict(let record): "name taken by \(record.address)"
        case .left: "left"
        case .podsEnded: "pods ended"
        case .saveSnapshot(let metadata, _): "save snapshot \(metadata.index)"
        case .installSnapshot(let metadata): "install snapshot \(metadata.index)"
        case .respond(let ticket, let response): "respond \(ticket.number): \(response.code)"
        case .barrierPassed(let ticket, let refusal):
            "barrier \(ticket.number) \(refusal == nil ? "passed" : "failed")"
        case .scan(let ticket, _): "scan \(ticket.number)"
        case .beginWatch(let ticket, _): "watch \(ticket.number) begins"
        case .watchBytes(let tickets, let bytes):
            "watch \(tickets.map(\.number.description).joined(separator: ", ")): \(bytes.count) B"
        case .endWatch(let ticket): "watch \(ticket.number) ends"
        case .openStream(let ticket, _): "stream \(ticket.number)"
        case .issueToken(let ticket, _): "token \(ticket.number)"
        case .answerCall(let ticket, let answer): "answer \(ticket.number): \(answer)"
        case .serveMetrics(let ticket, _): "metrics \(ticket.number)"
        case .serveMachineLogs(let ticket, _): "logs \(ticket.number)"
        case .annotateAudit(let ticket, _): "audit \(ticket.number)"
        case .seated(let ticket): "seated \(ticket.number)"
        case .inspect(let ticket, _): "inspect \(ticket.number)"
        case .forecastFailover(let ticket, _): "failover \(ticket.number)"
        case .watchGossip(let ticket): "gossip \(ticket.number)"
        case .serveOpenIDKeys(let ticket): "keys \(ticket.number)"
        case .gatherUsage(let ticket, _, _): "usage \(ticket.number)"
        case .callWebhook(let ticket, _): "ask a webhook \(ticket.number)"
        case .probeExtension(_, let probe): "ask the server of \(probe.name)"
        case .sign(let ticket, _): "sign \(ticket.number)"
        case .measureUsage(let machines): "ask \(machines.count) machines for usage"
        case .identityAnswered(let ticket, let error):
            "identity \(ticket.number): \(error?.message ?? "done")"
        case .trustChanged: "trust"
        case .sendFeed(let name, _, let frame): "feed to \(name), \(frame.bytes.count) B"
        case .signForWorker(let call, _): "sign for \(call.worker)"
        case .probeWorker(let name, let address): "probe \(name) at \(address)"
        case .certified: "certified"
        case .saveView(let view): "save the view of revision \(view.revision.number)"
        case .recalled: "recalls its Pods"
        case .renewCertificates(let reason): "renew for \(reason.rawValue)"
        case .runtime(let ticket, let request): "runtime \(ticket.number): \(brief(request))"
        case .issuePodToken(let ticket, _): "pod token \(ticket.number)"
        case .podFenced(let pod): "fenced \(pod.name)"
        case .configureNetwork(_, let podCIDR): "network \(podCIDR)"
        case .setRoutes(let routes): "\(routes.count) routes"
        case .setProxyRules(let proxy, _): "proxy rules, \(proxy.rules.script.utf8.count) B"
        case .setPolicyRules(let sources): "policy rules, \(sources.rules.chains.count) chains"
        case .setRehearsalRules(let rules): rules == nil ? "no rehearsal" : "rehearsal rules"
        case .sweepConnections(let sweep):
            "resets to \(sweep.servers.count), from \(sweep.clients.count); probes \(sweep.probed)"
        case .announceAddresses(let addresses): "announces \(addresses)"
        case .holdVirtualAddress(let holds):
            holds ? "take the virtual address" : "give up the virtual address"
        case .zoneChanged: "zone"
        case .mark(let text): "mark \(text)"
        }
    }

    static func words(_ message: WorkerMessage?) -> String {
        guard case .request(_, let number, let request) = message else {
            return message.map { String("\($0)".prefix(80)) } ?? "malformed"
        }
        return "request \(number) " + "\(request)".prefix(60)
    }

    static func words(_ message: ServerMessage?) -> String {
        guard case .batch(_, let number, let batch) = message else {
            return message.map { "\($0)" } ?? "malformed"
        }
        return "batch \(number) \(batch.entries.map(\.key)), \(batch.responses.count) responses"
    }

    /// Datagrams and frames show where they arrive; guards are told again several times a second.
    static func isWorthReading(_ effect: DaemonEffect) -> Bool {
        switch effect {
        case .sendFeed, .zoneChanged, .liveness(.guardOrders), .liveness(.survey): false
        default: true
        }
    }

    static func brief(_ request: RuntimeRequest) -> String {
        switch request {
        case .runSandbox(let wanted): "run sandbox \(wanted.podNamespace)/\(wanted.podName)"
        case .createContainer(let sandbox, let wanted, _): "create \(wanted.name) in \(sandbox)"
        case .prepare(let steps): "prepare \(steps.count) steps"
        case .csi(.stage(let call)): "stage \(call.point.handle)"
        case .csi(.publish(let call, _)): "publish \(call.point.path())"
        case .csi(.unpublish(let point, _, _)): "unpublish \(point.path())"
        case .csi(.unstage(let point, _)): "unstage \(point.handle)"
        default: String("\(request)".prefix(100))
        }
    }

    static func brief(_ value: Any) -> String { String("\(value)".prefix(100)) }
}
