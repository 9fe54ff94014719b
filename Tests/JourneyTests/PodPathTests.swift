import Testing

extension JourneyTests {
    /// Installed nodes on a network that loses some of their Pods' packets.
    @Suite(.serialized, .running(.filtered)) struct PodPaths {
        let cluster = Cluster.filtered

        /// Replaces what machine-2 loses of the packets that arrive.
        private func lose(_ match: String) async throws {
            try await cluster.shell(
                "machine-2",
                """
                nft 'table ip cloud; delete table ip cloud; table ip cloud {
                    chain c { type filter hook prerouting priority -500; \(match) drop; }; }'
                """)
        }

        @Test func `they take the tunnel when only that works, and report the rest`() async throws {
            try await lose("ip saddr 10.244.0.0/16 ip protocol icmp")
            for (name, node) in [("client", "machine-1"), ("server", "machine-2")] {
                try await cluster.onHost(
                    """
                    kubectl run \(name) --image busybox \
                        --overrides '{"spec": {"nodeName": "\(node)"}}' --command -- httpd -fh /bin
                    kubectl wait --for condition=Ready pod/\(name) --timeout 120s
                    """)
            }
            let address = try await cluster.pod("server").address()
            let download = "kubectl exec client -- timeout 10 wget -O /dev/null \(address)/busybox"
            let isTunnelled = "ip route get \(address) | grep podmesh-tunnel"

            try await cluster.waitForDoctor(on: "machine-1", saying: "open udp port 4789")
            try await cluster.waitForEvent("PodTrafficLost", saying: "gets no response")
            try await cluster.onHost(download)
            try await cluster.shell("machine-1", "! \(isTunnelled)")

            try await lose("iifname eth0 ip saddr 10.244.0.0/16")
            try await cluster.waitUntil(download)
            try await cluster.shell("machine-1", isTunnelled)
            try await cluster.waitForDoctor(on: "machine-1", saying: "ok       network")

            try await lose("iifname eth0 udp dport 4789 meta length gt 1420")
            try await cluster.waitForDoctor(on: "machine-1", saying: "set network.mtu to 1350")
        }
    }
}
