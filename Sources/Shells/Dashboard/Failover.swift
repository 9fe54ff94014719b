import Base
import JSON
import NIOConcurrencyHelpers
import NIOCore
import Objects
import OutboundHTTP
import UserClient

/// Keeps an ``APIClient`` on a node that responds and knows a leader.
///
/// A node that loses power closes no connection, so its watches just fall silent. Probing `/readyz`
/// finds that out in about the time that the cluster itself needs.
final class Failover: Sendable {
    /// From worst to best.
    enum Health: Comparable {
        case unreachable
        case leaderless
        case ready
    }

    private struct State {
        var health: Health = .ready
        /// IP addresses by node name.
        var addresses: [String: String] = [:]
    }

    private typealias Probe = (server: ServerAddress, health: Health)

    private static let probePeriod: Duration = .milliseconds(250)
    private static let probeTimeout: TimeAmount = .milliseconds(600)
    /// Longer, because a search opens new connections, and the link may just be slow.
    private static let searchTimeout: TimeAmount = .seconds(2)
    private static let searchedNodesMax: Int = 8
    private static let addressesMax: Int = 1_024
    private static let defaultPort: UInt16 = 6_443

    private let client: APIClient
    private let state: NIOLockedValueBox<State> = NIOLockedValueBox(State())

    init(_ client: APIClient) { self.client = client }

    /// Of the server in use.
    var health: Health { state.withLockedValue { $0.health } }

    /// Takes the addresses from frames about Nodes or Pods. A server there gets no credentials
    /// unless the cluster's CA has certified it.
    func learn(from frames: [JSON]) {
        for frame in frames {
            guard let object = frame["object"], let status = object["status"] else { continue }
            let isNode: Bool = object["kind"]?.string == "Node"
            let name: JSON? = isNode ? object["metadata"]?["name"] : object["spec"]?["nodeName"]
            let listed: JSON? = status["addresses"]?.array?.first { $0["type"] == "InternalIP" }
            guard let node = name?.string,
                let address = (listed?["address"] ?? status["hostIP"])?.string,
                IPv4Address(address) != nil
            else { continue }
            let servesNoAPI: Bool = isNode && (frame["type"] == "DELETED" || Node(object).isWorker)
            state.withLockedValue { state in
                state.addresses[node] = nil
                guard !servesNoAPI, state.addresses.count < Self.addressesMax else { return }
                state.addresses[node] = address
            }
        }
    }

    func run() async {
        repeat {
            var best: Probe = await probe(client.server, timeout: Self.probeTimeout)
            if best.health != .ready { best = await search(betterThan: best) }
            client.use(best.server)
            state.withLockedValue { $0.health = best.health }
        } while (try? await Task.sleep(for: Self.probePeriod)) != nil
    }

    /// The first server that is in better health, or else the current one.
    private func search(betterThan current: Probe) async -> Probe {
        let configured: ServerAddress = client.configuration.server
        let hosts: [String] = state.withLockedValue { $0.addresses.values.shuffled() }
        var candidates: Set<ServerAddress> = [current.server, configured]
        for host in hosts.prefix(Self.searchedNodesMax) {
            // The configured port may be that of a load balancer or tunnel.
            for port in [configured.port, Self.defaultPort] {
                candidates.insert(ServerAddress(host: host, port: port))
            }
        }
        // A task group would wait for the probes of dead nodes.
        let results: AsyncStream<Probe> = AsyncStream { continuation in
            for server in candidates {
                Task { continuation.yield(await probe(server, timeout: Self.searchTimeout)) }
            }
        }
        return await results.prefix(candidates.count).first { $0.health > current.health }
            ?? current
    }

    private func probe(_ server: ServerAddress, timeout: TimeAmount) async -> Probe {
        guard let response = try? await client.get("/readyz", from: server, timeout: timeout)
        else { return (server, .unreachable) }
        // Another node would reject the user just the same.
        return (server, response.code < 500 ? .ready : .leaderless)
    }
}
