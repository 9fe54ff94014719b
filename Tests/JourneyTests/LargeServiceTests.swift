import Testing

extension JourneyTests {
    /// Objects too large for a gossip datagram, and their deletion together with their Namespace.
    @Suite(.serialized, .running(.shared)) struct LargeServices {
        let cluster = Cluster.shared

        init() async throws { try await cluster.settle() }

        private static let services = (0..<40).map { "a-service-with-a-rather-long-name-\($0)" }

        private static var manifests: String {
            func object(_ kind: String, _ name: String, _ rest: String) -> String {
                "{apiVersion: v1, kind: \(kind), metadata: {name: \(name), namespace: large, "
                    + "labels: {app: many}}, \(rest)}"
            }
            let ports = (21_000..<21_050).map { "{name: p\($0), port: \($0), targetPort: 8080}" }
            let addresses = (1...250).map { "{ip: 198.51.100.\($0)}" }
            let container =
                "{name: web, image: busybox, "
                + "command: [sh, -c, 'echo many >/tmp/index.html; httpd -f -p 8080 -h /tmp']}"
            let objects =
                [
                    "{apiVersion: v1, kind: Namespace, metadata: {name: large}}",
                    object(
                        "Service", "ports", "spec: {selector: {app: many}, ports: \(list(ports))}"),
                    object("Endpoints", "outside", "subsets: [{addresses: \(list(addresses))}]"),
                    object("Service", "outside", "spec: {clusterIP: None}"),
                ]
                + services.map {
                    object("Service", $0, "spec: {selector: {app: many}, clusterIP: None}")
                }
                + [
                    object(
                        "Pod", "many",
                        "spec: {terminationGracePeriodSeconds: 0, containers: [\(container)]}")
                ]
            return objects.map { "---\n\($0)\n" }.joined()
        }

        private static func list(_ items: [String]) -> String {
            "[\(items.joined(separator: ", "))]"
        }

        @Test func `large Services work on every node, and their manifest deletes`() async throws {
            let probes = try await cluster.deployProbes()
            try await cluster.apply(Self.manifests)
            let names = (Self.services + ["outside"]).map { "\($0).large.svc.cluster.local" }
            for probe in probes {
                try await eventually("\(probe.node) has all records") {
                    try await cluster.dig(probe.node, ["+tcp"] + names).count == 40 + 250
                }
                try await eventually("\(probe.name) reaches the last port") {
                    try await cluster.exec(
                        probe.name, "timeout", "5", "wget", "-qO-", "http://ports.large:21049"
                    ).trimmed == "many"
                }
            }
            let deleted = try await cluster.kubectl("delete", "-f", "-", input: Self.manifests)
            #expect(deleted.succeeded, "\(deleted)")
        }
    }
}
