import JSON
import Objects

extension Rehearsal {
    private static let ownHosts: [String] = ["", "localhost", "127.0.0.1"]

    /// Why the Pod must wait: no rule can tell these packets from the node's own.
    func refusal(of pod: Pod) -> String? {
        if pod.usesHostNetwork {
            return refusal(of: .hostNetwork).map { "the Pod uses the host's network, but \($0)" }
        }
        let handlers: [JSON] = (pod.initContainers + pod.containers).flatMap { container in
            ["startupProbe", "readinessProbe", "livenessProbe"].compactMap { container.json[$0] }
                + ["postStart", "preStop"].compactMap { container.json["lifecycle"]?[$0] }
        }
        for handler in handlers {
            guard let host = (handler["httpGet"] ?? handler["tcpSocket"])?["host"]?.string,
                !Self.ownHosts.contains(host),
                let refusal = refusal(ofWebhookAt: host, nodes: [])
            else { continue }
            return "a probe or hook of the Pod calls another host, but \(refusal)"
        }
        return nil
    }
}
