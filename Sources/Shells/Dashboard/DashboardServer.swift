import HTTP
package import HostSystem
import NIOCore
import NIOPosix
import OutboundHTTP
package import UserClient

/// Serves the dashboard on the loopback address. The user's credentials stay in this process: it
/// watches the cluster, and passes on what the page shows.
package struct DashboardServer: Sendable {
    private let client: APIClient
    private let failover: Failover
    private let namespace: String?

    /// - Parameter namespace: the only one to show. Without it, all are shown, or that of the
    ///   context if the user may not watch all.
    package init(_ configuration: ClientConfiguration, namespace: String?) throws(ShellError) {
        let name: String = namespace ?? configuration.namespace
        guard Route.isName(name) else {
            throw ShellError(
                .badRequest, "show the namespace \"\(name)\"",
                underlying: "invalid name; see \"kubectl get namespaces\"")
        }
        client = APIClient(configuration)
        failover = Failover(client)
        self.namespace = namespace
    }

    /// Runs until the process ends.
    ///
    /// - Parameters:
    ///   - port: 0 for any that is free.
    ///   - announce: told a URL with a one-time secret, and another whenever that has been used.
    package func run(
        port: UInt16, announce: @escaping @Sendable (_ url: String) -> Void
    ) async throws(ShellError) {
        // Pods tell the addresses of their nodes, too.
        let addresses: WatchSource = try await mayListNodes() ? WatchSource("nodes") : watch("pods")
        let receiver: PageReceiver = PageReceiver(
            client: client, clusterSources: sources, announce: announce)
        var limits: HTTPLimits = HTTPLimits()
        (limits.connections, limits.bodyBytes) = (256, 0)
        let server: HTTPServer = HTTPServer(
            group: NIOSingletons.posixEventLoopGroup, receiver: receiver, trust: nil, limits: limits
        )
        do {
            let listener: any Channel =
                try await server.listenPlainly(address: "127.0.0.1", port: Int(port)).get()
            receiver.announceURL(port: listener.localAddress?.port ?? Int(port))
        } catch {
            throw ShellError(
                .addressInUse, "listen on 127.0.0.1:\(port)",
                underlying: "\(HTTPClient.reason(of: error)); choose another --port")
        }
        await withDiscardingTaskGroup { group in
            group.addTask { await failover.run() }
            group.addTask { await addresses.run(client) { failover.learn(from: $0) } }
        }
    }

    /// By the names under which the page knows them.
    private var sources: [String: any Source] {
        [
            "link": LinkSource(failover: failover), "gossip": GossipSource(),
            "usage": UsageSource(), "health": HealthSource(namespace: namespace),
            "nodes": WatchSource("nodes"), "pods": watch("pods"),
            "slices": watch("endpointslices", under: "/apis/discovery.k8s.io/v1"),
            "fencings": watch("events", selector: "reason%3DFenced"),
            "evictions": watch("events", selector: "reason%3DTaintManagerEviction"),
            "storage": WatchSource(
                "configmaps", selector: "metadata.name%3Dpodmesh-storage",
                namespace: "kube-system"),
            "backups": WatchSource(
                "configmaps", selector: "metadata.name%3Dpodmesh-backup", namespace: "kube-system"),
        ]
    }

    private func watch(
        _ resource: String, under root: String = "/api/v1", selector: String = ""
    ) -> WatchSource {
        WatchSource(
            resource, under: root, selector: selector, namespace: namespace,
            fallback: client.configuration.namespace)
    }

    /// As the first request, it also finds a wrong server or bad credentials.
    private func mayListNodes() async throws(ShellError) -> Bool {
        do {
            let response: HTTPClient.Response = try await client.get(
                "/api/v1/nodes?limit=1&resourceVersion=0")
            guard response.code != 401 else { throw Rejection(code: 401, body: response.body) }
            return response.code != 403
        } catch {
            throw client.failure(error)
        }
    }
}
