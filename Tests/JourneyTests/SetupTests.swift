import Testing

extension JourneyTests {
    /// `podmesh up` on machines that differ from its guesses.
    @Suite(.serialized, .running(.unusual)) struct Setup {
        let cluster = Cluster.unusual
        private let reset = "podmesh reset --yes; rm /etc/podmesh/config.yaml*"

        private func expectPod(_ name: String, image: String = "busybox") async throws {
            try await cluster.onHost(
                """
                kubectl run \(name) --image \(image) --overrides '{"spec": {"nodeName": "machine-2",
                    "terminationGracePeriodSeconds": 0}}' --command -- httpd -fh /etc
                kubectl wait --for condition=Ready pod/\(name) --timeout 120s || ! kubectl events
                """)
        }

        @Test func `VMs with one NAT address join by their shared network`() async throws {
            try await cluster.administer("machine-2", reset)
            for node in cluster.names {
                try await cluster.shell(
                    node,
                    """
                    ip link add nat up type bridge
                    ip address add 10.0.2.15/24 dev nat
                    ip route replace default via 10.0.2.2
                    """)
            }
            let join = try await cluster.shell("machine-1", "podmesh up").trimmed
            try await cluster.administer(
                "machine-2",
                "unshare --uts sh -c 'echo my_server >/proc/sys/kernel/hostname; \(join)'",
                failingWith: #"the host name "my_server""#)
            try await cluster.administer(
                "machine-2", "\(join) --address 10.0.2.15",
                failingWith: "machine-1 cannot reach this node at 10.0.2.15 on udp port 7946")
            let members = try await cluster.shell("machine-1", "podmesh members").output
            #expect(members.contains("machine-1") && !members.contains("10.0.2.15"))
            try await cluster.administer("machine-2", join)
            let shared = cluster.address(of: "machine-2")
            try await cluster.onHost("kubectl get node machine-2 --output wide | grep \(shared)")
        }

        @Test func `a host without a default route reaches a ClusterIP`() async throws {
            try await cluster.shell("machine-2", "ip route flush default")
            try await expectPod("web")
            try await cluster.onHost("kubectl expose pod web --port 80 --cluster-ip 10.96.0.99")
            try await eventually("the Service responds") {
                try await cluster.shell("machine-2", "curl -f -m 2 10.96.0.99/hostname").succeeded
            }
        }

        @Test func `doctor warns of a wildcard in the search domain`() async throws {
            let report = try await cluster.shell(
                "machine-1",
                """
                dnsmasq --no-resolv --bind-interfaces --listen-address=127.0.0.9 \
                    --address=/lan/192.0.2.53 --address=/corp/ --pid-file=/run/dnsmasq.pid
                printf 'nameserver 127.0.0.9\\nsearch lan corp\\n' >/run/resolv.conf
                unshare -m sh -c 'mount --bind /run/resolv.conf /etc/resolv.conf; podmesh doctor'
                kill $(cat /run/dnsmasq.pid)
                """
            ).output
            #expect(report.contains("domain lan has a wildcard") && !report.contains("domain corp"))
        }

        @Test func `doctor does not advise recovery while the voters are alive`() async throws {
            try await cluster.blockRaft(of: "machine-2") {
                let report = try await cluster.waitForDoctor(on: "machine-2", saying: "are alive")
                #expect(!report.contains("recover"))
            }
        }

        @Test func `ranges, a partial file and a proxy outlast a reboot`() async throws {
            try await cluster.waitUntilAllReady()
            for node in cluster.names.reversed() { try await cluster.administer(node, reset) }
            let join = try await cluster.administer(
                "machine-1",
                """
                ip route replace default via \(cluster.networks[0]).1
                podmesh up --cluster-cidr 10.42.0.0/16 --service-cidr 10.43.0.0/16
                cp /etc/podmesh/kubeconfig /run/podmesh/state
                """)
            // The registry also responds as a proxy, and that is the only way to this mirror.
            try await cluster.administer(
                "machine-2",
                """
                cd /etc/podmesh
                echo 'kubelet: {maxPods: 42}' >config.yaml
                echo 'mirrors: {docker.io: {endpoint: [http://mirror.invalid]}}' >registries.yaml
                HTTP_PROXY=http://user:hunter2@\(cluster.networks[0]).1:5000 \(join)
                """)
            try await cluster.pushImage("proxied:1", megabytes: 1)
            try await cluster.onHost("stop machine-2; start machine-2")
            try await expectPod("proxied", image: "proxied:1")
            #expect(try await cluster.pod("proxied").address().hasPrefix("10.42."))
            try await cluster.onHost(
                """
                kubectl get node machine-2 --output 'jsonpath={.status.capacity.pods}' | grep -x 42
                kubectl exec proxied -- env | grep KUBERNETES_SERVICE_HOST=10.43.0.1
                """)
            let holders = try await cluster.shell(
                "machine-2", "grep -rl hunter2 /etc/podmesh /var/log | xargs stat -c '%a %n'")
            #expect(holders.trimmed == "600 /etc/podmesh/proxy.env")
        }
    }
}
