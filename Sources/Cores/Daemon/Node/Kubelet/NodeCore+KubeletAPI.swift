import APIServer
import Base
package import JSON
package import Kubelet

/// What a kubelet tells of itself.
extension NodeCore {
    /// What the kubelet measured last.
    package var machineStatistics: MachineStatistics? { kubelet.statistics.newest }

    package var probeCounts: [(uid: String, container: String, kind: String, ProbeCounts)] {
        kubelet.probeCounts
    }

    package var podCgroups: [String: String] { kubelet.podCgroups }

    package var terminations: TerminationCounts { kubelet.terminations }

    package var ownPods: [JSON] { boundPods.map(\.1) }

    /// The part of a kubelet's own API that people look at.
    func answerAsKubelet(
        _ ticket: Ticket, _ path: String, _ node: String, into out: inout Outbox<DaemonEffect>
    ) {
        let plain = path.hasByteSuffix("/") ? String(path.dropLastBytes()) : path
        if let page = MetricsPage(rawValue: plain) {
            out.append(.serveMetrics(ticket, page))
            return
        }
        if plain == "/logs" || plain.hasBytePrefix("/logs/") {
            out.append(
                .serveMachineLogs(ticket, path: String(path.dropFirstBytes("/logs".utf8.count))))
            return
        }
        if plain.hasBytePrefix(DNSLookup.pathPrefix) {
            let question = plain.dropFirstBytes(DNSLookup.pathPrefix.utf8.count)
            out.append(.respond(ticket, DNSLookup(zone: services.zone).response(to: question)))
            return
        }
        switch plain {
        case "/healthz", "/healthz/ping", "/healthz/syncloop":
            out.append(.respond(ticket, .text("ok")))
        case "/pods", "/runningpods":
            let list: JSON = [
                "kind": "PodList", "apiVersion": "v1", "metadata": [:],
                "items": .array(ownPods),
            ]
            out.append(.respond(ticket, APIResponse(code: 200, body: list.bytes)))
        case "/stats/summary":
            // Before the first reading there is nothing but the time.
            let newest = kubelet.statistics.newest ?? MachineStatistics(time: wallTime)
            let summary = KubeletAPI.summary(
                node: node, newest, pods: ownPods, rates: usageReport)
            out.append(.respond(ticket, APIResponse(code: 200, body: summary.bytes)))
        case "/configz":
            let told = KubeletAPI.configuration(configuration.kubelet)
            out.append(.respond(ticket, APIResponse(code: 200, body: told.bytes)))
        default:
            out.append(.respond(ticket, .text("404 page not found\n", code: 404)))
        }
    }
}

extension APIResponse {
    static func text(_ text: String, code: Int = 200) -> APIResponse {
        APIResponse(
            code: code, contentType: "text/plain; charset=utf-8", body: Array(text.utf8))
    }
}
