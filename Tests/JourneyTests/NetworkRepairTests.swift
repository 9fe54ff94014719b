import Foundation
import Testing

extension JourneyTests {
    @Suite(.serialized, .running(.shared)) struct NetworkRepair {
        let cluster = Cluster.shared
        let get = "curl --silent --fail --noproxy '*' --max-time 2"

        init() async throws {
            for (name, node, ports) in [
                ("open", 2, "{containerPort: 80, hostPort: 8088}"), ("closed", 2, ""),
                ("far", 1, ""),
            ] {
                try await cluster.apply(
                    """
                    apiVersion: v1
                    kind: Pod
                    metadata: {name: \(name), labels: {app: \(name)}}
                    spec: {nodeName: machine-\(node), terminationGracePeriodSeconds: 0,
                      containers: [{name: main, image: busybox, command: [httpd, -fh, /etc],
                        ports: [\(ports)]}]}
                    """)
            }
            try await cluster.apply(
                """
                apiVersion: v1
                kind: Service
                metadata: {name: far}
                spec: {selector: {app: far}, clusterIP: 10.96.0.99, ports: [{port: 80}]}
                ---
                apiVersion: networking.k8s.io/v1
                kind: NetworkPolicy
                metadata: {name: closed}
                spec: {podSelector: {matchLabels: {app: closed}}}
                """)
            try await cluster.waitUntil("kubectl exec open -- timeout 2 wget -O- far/hostname")
        }

        /// Twice, because a repair must leave the watch in place. `bench repair` limits the time.
        private func expectRepair(after damage: String, of check: String) async throws {
            for _ in 1...2 {
                try await cluster.shell("machine-2", damage)
                try await eventually("the node has repaired \(damage)") {
                    try await cluster.shell("machine-2", check).succeeded
                }
            }
        }

        @Test func `rules return after a flush of the ruleset`() async throws {
            let address = cluster.address(of: "machine-2")
            try await expectRepair(
                after: "nft flush ruleset",
                of: """
                    nft list table inet podmesh-policies && \(get) \(address):8088/hostname &&
                    \(get) 10.96.0.99/hostname &&
                    dig +time=1 @\(address) far.default.svc.cluster.local
                    """)
            for (pod, isReachable) in [("open", true), ("closed", false)] {
                let url = "\(try await cluster.pod(pod).address())/hostname"
                let result = try await cluster.exec("far", "timeout", "2", "wget", "-O-", url)
                #expect(result.succeeded == isReachable, "\(result)")
            }
            try await cluster.shell("machine-2", "iptables -t nat -S | grep 8088")
            try await cluster.onHost("kubectl delete pod open --grace-period 1")
            try await eventually("the host port is released") {
                try await !cluster.shell("machine-2", "iptables -t nat -S").output.contains("8088")
            }
        }

        @Test func `routes and forwarding return after a link flap`() async throws {
            try await expectRepair(
                after: "ip link set eth0 down; sleep 0.1; ip link set eth0 up",
                of: "\(get) \(cluster.pod("far").address())/hostname")
            try await expectRepair(
                after: "sysctl -q net.ipv4.ip_forward=0", of: "grep 1 /proc/sys/net/ipv4/ip_forward"
            )
        }

        @Test func `gossip and DNS outlast sends that the kernel rejects`() async throws {
            let query = "dig +time=1 +tries=1 @\(cluster.address(of: "machine-2")) far.default"
            try await cluster.shell(
                "machine-2",
                """
                nft 'add table ip block
                    add chain ip block out { type filter hook output priority 0; }
                    add rule ip block out udp sport { 53, 7946 } drop'
                \(query) || nft delete table ip block
                """)
            try await cluster.onHost(query)
            try await cluster.waitForDoctor(on: "machine-2", saying: "ok       peers")
        }

        @Test func `the tunnel, bridge, DNS and kubeconfig follow a new address and settings`()
            async throws
        {
            for node in cluster.names {
                try await cluster.configure(node, adding: "network: {alwaysTunnel: true}")
            }
            let (old, new) = (cluster.address(of: "machine-2"), "\(cluster.networks[0]).22")
            var kubeconfig = "$KUBECONFIG"
            if cluster.role == .server {
                kubeconfig = cluster.path("/etc/podmesh/kubeconfig", on: "machine-2")
                let edit = "sed '/server:/s|//.*:|//\(old):|'"
                try await cluster.shell(
                    "machine-2", "podmesh kubeconfig | \(edit) >/etc/podmesh/kubeconfig")
            }
            try await cluster.whileDaemonIsKilled(
                on: "machine-2",
                """
                ip address flush dev eth0
                ip address add \(new)/24 dev eth0
                ip route add default via \(cluster.networks[0]).1
                sed -i 's/\(old)/\(new)/; s/alwaysTunnel/bridge: pods0, &/' /etc/podmesh/config.yaml
                """)
            try await cluster.waitUntil(
                """
                kubectl --kubeconfig \(kubeconfig) --request-timeout 3s get nodes
                kubectl exec open -- timeout 2 wget -O- far/hostname
                """)
            try await cluster.shell("machine-2", "ip link show pods0 && ! ip link show podmesh0")
            #expect(try await cluster.exec("open", "cat", "/etc/resolv.conf").output.contains(old))
        }
    }
}
