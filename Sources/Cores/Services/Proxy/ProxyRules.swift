import Base
import Gossip

/// What a machine's kernel must know to give Services their addresses.
package struct ProxyRules: Sendable, Equatable {
    /// The rules as a script for `nft -f`.
    package var script: String
    package var datagramTargets: DatagramTargets
    /// What load balancers may ask of this machine.
    package var healthChecks: [HealthCheck]
}

/// Whether a machine has endpoints of a Service that keeps outside traffic where it arrives: load
/// balancers pass by the machines that have none.
package struct HealthCheck: Sendable, Equatable {
    package var namespace: String
    package var name: String
    /// `spec.healthCheckNodePort`.
    package var port: UInt16
    /// Those of the machine that are ready and not about to end.
    package var localEndpoints: Int

    /// The status code of the answer.
    package var code: Int { localEndpoints > 0 ? 200 : 503 }

    /// What the answer's headers say besides: balancers may share clients out by it.
    package var headers: [(String, String)] {
        [("X-Load-Balancing-Endpoint-Weight", "\(localEndpoints)")]
    }

    /// The answer's document, as kube-proxy writes it.
    package var document: String {
        #"{"service":{"namespace":"\#(namespace)","name":"\#(name)"},"#
            + #""localEndpoints":\#(localEndpoints),"serviceProxyHealthy":true}"#
    }
}

/// Where the clients of Services' UDP ports may be led.
///
/// The kernel keeps a flow's endpoint for as long as packets come, also when the endpoint is gone
/// or the flow began before there was any. Such flows have to be forgotten (compare kube-proxy's
/// `CleanStaleEntries`).
package struct DatagramTargets: Sendable, Equatable {
    /// Endpoints by what clients ask for: an address with a port, or a port of every machine.
    private var endpoints: [String: Set<String>] = [:]

    package init() {}

    package var isEmpty: Bool { endpoints.isEmpty }

    init(_ ports: [ProxiedPort]) {
        for port in ports where !port.datagramTargets.isEmpty {
            let targets = port.datagramTargets
            for frontend in port.frontends {
                let number = frontend.kind == .node ? port.nodePort : port.number
                // Two ports may want one address, and either may have it.
                endpoints["\(frontend.address):\(number)", default: []].formUnion(targets)
            }
        }
    }

    /// Reads what `conntrack --dump --proto udp` says, and returns the options that choose flows
    /// to be deleted, once for each Service port and endpoint.
    package func staleFlows(in listing: String) -> [[String]] {
        var found: Set<[String]> = []
        for line in listing.splitBytes(separator: "\n") {
            // Each line describes the client's packets first, then the answers.
            let words = line.splitBytes(separator: " ")
            func values(_ name: String) -> [String] {
                words.filter { $0.hasBytePrefix(name) }.map {
                    String($0.dropFirstBytes(name.utf8.count))
                }
            }
            let sources = values("src=")
            guard let address = values("dst=").first, let port = values("dport=").first,
                sources.count == 2
            else { continue }
            let options = ["--orig-port-dst", port, "--reply-src", sources[1]]
            if let targets = endpoints["\(address):\(port)"], !targets.contains(sources[1]) {
                found.insert(["--orig-dst", address] + options)
            }
            if let targets = endpoints[":\(port)"], !targets.contains(sources[1]) {
                found.insert(options)
            }
        }
        return found.sorted { $0.lexicographicallyPrecedes($1) }
    }
}
