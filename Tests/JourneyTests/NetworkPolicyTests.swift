import Foundation
import Testing

extension JourneyTests {
    /// Who may talk to whom, between Pods of the same and of different machines.
    @Suite(.serialized, .running(.shared)) struct NetworkPolicies {
        let cluster = Cluster.shared

        init() async throws { try await cluster.settle() }

        /// A web server on port 8080, which asks others, too.
        private struct Peer: Hashable, CustomStringConvertible {
            var namespace: String
            var name: String
            var machine: String

            var description: String { "\(namespace)/\(name)" }

            var manifest: String {
                """
                apiVersion: v1
                kind: Pod
                metadata: {name: \(name), namespace: \(namespace), labels: {app: \(name)}}
                spec:
                  nodeSelector: {kubernetes.io/hostname: \(machine)}
                  terminationGracePeriodSeconds: 0
                  containers:
                    - name: httpd
                      image: busybox
                      command:
                        - sh
                        - -c
                        - "echo \(name) >/tmp/index.html; exec httpd -f -p 8080 -h /tmp"
                      ports: [{name: http, containerPort: 8080}]
                      readinessProbe: {httpGet: {port: 8080}, periodSeconds: 1}
                """
            }
        }

        private static let server = Peer(namespace: "guarded", name: "server", machine: "machine-1")
        private static let near = Peer(namespace: "guarded", name: "near", machine: "machine-1")
        private static let far = Peer(namespace: "guarded", name: "far", machine: "machine-2")
        private static let friend = Peer(namespace: "friends", name: "friend", machine: "machine-1")
        private static let stranger = Peer(
            namespace: "friends", name: "stranger", machine: "machine-3")
        private static let clients = [near, far, friend, stranger]

        private func address(of peer: Peer) async throws -> String {
            try await cluster.kubectl(
                "get", "pod", peer.name, "--namespace", peer.namespace, "--output",
                "jsonpath={.status.podIP}"
            ).trimmed
        }

        private func run(_ line: String, in peer: Peer) async throws -> CommandResult {
            try await cluster.kubectl(
                "exec", "--namespace", peer.namespace, peer.name, "--", "sh", "-c", line)
        }

        private func reaches(_ peer: Peer, _ target: String) async throws -> Bool {
            try await run("timeout 1 wget -qO- http://\(target)/", in: peer).succeeded
        }

        /// Waits until exactly these clients reach the server, by each of the given addresses.
        private func expect(_ wanted: Set<Peer>, reach targets: [String]) async throws {
            for target in targets {
                try await eventually(within: .seconds(20), "\(wanted) reach \(target)") {
                    var found: Set<Peer> = []
                    for client in Self.clients where try await reaches(client, target) {
                        found.insert(client)
                    }
                    guard found == wanted else { throw Failed("\(found) do") }
                    return true
                }
            }
        }

        private func policy(_ name: String, _ spec: String) async throws {
            try await cluster.apply(
                """
                apiVersion: networking.k8s.io/v1
                kind: NetworkPolicy
                metadata: {name: \(name), namespace: guarded}
                spec: \(spec)
                """)
        }

        /// Makes namespaces, Pods and a Service; returns the addresses that lead to the server.
        private func deploy() async throws -> [String] {
            try await cluster.change(
                "delete", "namespace", "guarded", "friends", "--ignore-not-found")
            let namespaces = ["guarded", "friends"].map {
                "apiVersion: v1\nkind: Namespace\nmetadata: {name: \($0), labels: {team: \($0)}}"
            }
            let service = """
                apiVersion: v1
                kind: Service
                metadata: {name: server, namespace: guarded}
                spec: {selector: {app: server}, ports: [{port: 80, targetPort: http}]}
                """
            let peers = [Self.server] + Self.clients
            let manifests = namespaces + [service] + peers.map(\.manifest)
            try await cluster.apply(manifests.joined(separator: "\n---\n"))
            for peer in peers {
                let ready = try await cluster.kubectl(
                    "wait", "pod", peer.name, "--namespace", peer.namespace,
                    "--for=condition=Ready", "--timeout=60s", timeout: .seconds(70))
                #expect(ready.succeeded, "\(ready)")
            }
            let virtual = try await cluster.kubectl(
                "get", "service", "server", "--namespace", "guarded", "--output",
                "jsonpath={.spec.clusterIP}"
            ).trimmed
            return ["\(try await address(of: Self.server)):8080", virtual]
        }

        @Test func `policies say who reaches a Pod, and whom it reaches`() async throws {
            let server = try await deploy()
            try await expect(Set(Self.clients), reach: server)

            try await policy("nobody", "{podSelector: {matchLabels: {app: server}}}")
            try await expect([], reach: server)
            // The kubelet's probes go on, and a Pod reaches itself through its Service.
            let own = try await cluster.inside(
                "machine-1", "timeout", "1", "busybox", "wget", "-qO-", "http://\(server[0])/")
            #expect(own.output == "server\n", "\(own)")
            #expect(try await reaches(Self.server, server[1]))

            try await policy(
                "far",
                """
                {podSelector: {matchLabels: {app: server}}, ingress: [
                {from: [{podSelector: {matchLabels: {app: far}}}], ports: [{port: http}]}]}
                """)
            try await expect([Self.far], reach: server)
            try await cluster.change(
                "label", "pod", "near", "--namespace", "guarded", "--overwrite", "app=far")
            try await expect([Self.far, Self.near], reach: server)

            try await policy(
                "friends",
                """
                {podSelector: {matchLabels: {app: server}}, ingress: [
                {from: [{namespaceSelector: {matchLabels: {team: friends}}}]}]}
                """)
            try await expect(Set(Self.clients), reach: server)
            try await cluster.change(
                "label", "namespace", "friends", "--overwrite", "team=others")
            try await expect([Self.far, Self.near], reach: server)

            try await cluster.shell(Self.server.machine, "nft list tables | grep podmesh-policies")
            try await cluster.change(
                "delete", "networkpolicies", "--all", "--namespace", "guarded")
            try await expect(Set(Self.clients), reach: server)
            for machine in cluster.names {
                try await eventually("\(machine) has no rules left") {
                    let tables = try await cluster.inside(machine, "nft", "list", "tables")
                    return tables.succeeded && !tables.output.contains("podmesh-policies")
                }
            }
        }

        @Test func `an egress policy covers the Pod's own node`() async throws {
            _ = try await deploy()
            let node = try await cluster.kubectl(
                "get", "pod", "near", "--namespace", "guarded", "--output",
                "jsonpath={.status.hostIP}"
            ).trimmed
            let paths = [
                "port": "wget -qO- http://\(node):10256/healthz",
                "api": "nc 10.96.0.1 443 </dev/null",
                "dns": "nslookup -type=a kubernetes.default.svc.cluster.local",
            ]
            func allow(_ rules: String, open wanted: Set<String>) async throws {
                try await policy(
                    "node",
                    "{podSelector: {matchLabels: {app: near}}, policyTypes: [Egress], "
                        + "egress: [\(rules)]}")
                try await eventually(within: .seconds(30), "\(wanted) are open") {
                    var open: Set<String> = []
                    for (name, line) in paths
                    where try await run("timeout 1 \(line)", in: Self.near).succeeded {
                        open.insert(name)
                    }
                    guard open == wanted else { throw Failed("\(open) are") }
                    return true
                }
            }
            try await allow("{}", open: Set(paths.keys))
            try await allow("", open: [])
            try await allow(
                """
                {to: [{namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: kube-system}},
                podSelector: {matchLabels: {k8s-app: kube-dns}}}]}
                """, open: ["dns"])
            try await allow(
                "{to: [{ipBlock: {cidr: \(node)/32}}], ports: [{port: 6443}]}", open: ["api"])
            // Its neighbour has no policy, and the node's probes still get their responses.
            for line in paths.values { #expect(try await run(line, in: Self.server).succeeded) }
            let near = try await address(of: Self.near)
            try await cluster.shell(Self.near.machine, "busybox wget -qO- http://\(near):8080")
        }

        @Test func `a Pod that may only ask for names reaches nobody else`() async throws {
            let server = try await deploy()
            try await policy(
                "names",
                """
                {podSelector: {matchLabels: {app: far}}, policyTypes: [Egress], egress: [
                {ports: [{port: 53, protocol: UDP}, {port: 53}]}]}
                """)
            try await expect(Set(Self.clients).subtracting([Self.far]), reach: server)
            let name = try await run("nslookup server.guarded.svc.cluster.local", in: Self.far)
            #expect(name.succeeded, "\(name)")
            // Others still reach it, and get their answers.
            #expect(try await reaches(Self.near, "\(try await address(of: Self.far)):8080"))

            try await policy(
                "server",
                """
                {podSelector: {matchLabels: {app: far}}, policyTypes: [Egress], egress: [
                {to: [{podSelector: {matchLabels: {app: server}}}], ports: [{port: http}]}]}
                """)
            try await expect(Set(Self.clients), reach: server)
            #expect(try await !reaches(Self.far, "\(try await address(of: Self.near)):8080"))
            try await cluster.change(
                "delete", "namespace", "guarded", "friends", "--wait=false")
        }
    }
}
