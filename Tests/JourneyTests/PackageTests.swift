import Foundation
import Testing

extension JourneyTests {
    /// The README's installation, from the unpacked package. machine-1 has Docker's forward policy,
    /// and machine-3 has containerd 2 and nft 1.1.
    @Suite(.serialized, .running(.bare)) struct Package {
        let cluster = Cluster.bare
        private static let unpacked = "/tmp/podmesh-package-\(getpid())"
        private let podmesh = "\(Self.unpacked)/usr/bin/podmesh"

        /// Installs for whichever test runs first.
        init() async throws {
            guard access("\(cluster.state)/kubeconfig", F_OK) != 0 else { return }
            try await prepareMachines()
            let join = try await shell("machine-1", "podmesh up").trimmed
            #expect(join.hasPrefix("podmesh up --join "))
            for machine in ["machine-2", "machine-3", "machine-3"] {
                try await shell(machine, join)
            }
            try await shell("machine-1", "cp /etc/podmesh/kubeconfig /run/podmesh/state")
            try await cluster.waitUntilAllReady()
            try await cluster.onHost(
                "kubectl apply --filename \(Self.unpacked)/usr/share/doc/podmesh/examples")
        }

        @discardableResult
        private func shell(_ machine: String, _ script: String) async throws -> CommandResult {
            try await cluster.shell(machine, "PATH=\(Self.unpacked)/usr/bin:$PATH; \(script)")
        }

        private func prepareMachines() async throws {
            try await cluster.onHost(
                """
                (cd .build/packages && sha256sum --check SHA256SUMS)
                dpkg-deb --extract .build/packages/*.deb \(Self.unpacked)
                tar --extract --gzip --file .build/packages/*.tar.gz --directory \(Self.unpacked)
                test -z "$(dpkg-deb --field .build/packages/*.deb Depends | grep sodium)"
                cmp \(podmesh) \(Self.unpacked)/podmesh-*/bin/podmesh
                docker-compose-free-scripts/kill machine-3
                PODMESH_RUNTIME=$PWD/.build/newer-runtime start machine-3
                """)
            for machine in cluster.names {
                try await shell(
                    machine,
                    """
                    rm -f /etc/podmesh/config.yaml
                    mkdir -p /var/lib/podmesh/images /var/lib/podmesh/volumes
                    gzip -1 <\(cluster.root)/.build/machine-images/busybox.tar \
                        >/var/lib/podmesh/images/busybox.tar.gz
                    cat >/etc/podmesh/registries.yaml <<END
                    mirrors: {registry.invalid: {endpoint: ["http://127.0.0.1:5000"]}}
                    configs: {"127.0.0.1:5000": {auth: {username: reader, password: secret}}}
                    END
                    """)
            }
            try await shell("machine-1", "iptables --policy FORWARD DROP")
        }

        @Test func `one command a machine makes a cluster that runs the examples`() async throws {
            #expect(Set(try await cluster.runningWeb().map(\.node)).count == 3)
            try await eventually("the short name resolves") {
                try await cluster.dig("machine-2", ["busybox-2.default-subdomain"]).count == 1
            }
            for machine in cluster.names {
                let report = try await shell(machine, "podmesh doctor --output json || :").output
                let checks = try JSONDecoder().decode(
                    [[String: String]].self, from: Data(report.utf8))
                // Only the lack of systemd is worth a warning, and that of Traefik's image.
                let traefik: [String?] = [
                    "Service kube-system/traefik is not served: no Ready node has a ready endpoint",
                    "kube-system/daemonset/traefik is down (ImagePull)",
                ]
                let unusual = checks.filter { $0["status"] != "ok" }
                    .filter { !traefik.contains($0["message"]) }.map { $0["check"] }
                #expect(unusual == ["service"], "\(report)")
            }
            let versions = try await shell("machine-3", "nft --version; containerd --version")
                .output
            #expect(versions.contains(/nftables v1\.[1-9]/) && versions.contains(/\sv?2\.\d/))
        }

        @Test func `the tarball installs, also over a running binary`() async throws {
            let script = """
                mount -t tmpfs tmpfs /usr/local
                \(Self.unpacked)/podmesh-*/install
                sleep 2 | /usr/local/bin/podmesh reset &
                \(Self.unpacked)/podmesh-*/install
                wait $! || true
                grep ExecStart=/usr/local/bin/podmesh /usr/local/lib/systemd/system/podmesh.service
                /usr/local/bin/podmesh members
                """
            let result = try await cluster.inside("machine-1", "unshare", "-m", "sh", "-ec", script)
            #expect(result.succeeded && result.output.contains("machine-3"), "\(result)")
        }

        @Test func `rules with affinity and policies work on every node`() async throws {
            try await cluster.apply(
                """
                ---
                {apiVersion: v1, kind: Service, metadata: {name: sticky}, spec: {type: NodePort,
                  selector: {app: web}, sessionAffinity: ClientIP,
                  ports: [{port: 80, targetPort: 8080, nodePort: 30080}]}}
                ---
                {apiVersion: networking.k8s.io/v1, kind: NetworkPolicy, metadata: {name: web},
                  spec: {podSelector: {matchLabels: {app: web}},
                    ingress: [{ports: [{port: 8080}]}]}}
                """)
            for machine in cluster.names {
                try await eventually("\(machine) leads a client to one Pod") {
                    let url = "http://\(cluster.address(of: machine)):30080"
                    let names = try await shell(
                        "machine-2",
                        "for _ in $(seq 12); do timeout 5 busybox wget -Y off -qO- \(url); done"
                    ).lines
                    return names.count == 12 && Set(names).count == 1
                }
                try await shell(machine, "nft list table inet podmesh-policies")
            }
            for pod in try await cluster.runningWeb() {
                let page = try await cluster.exec(
                    "busybox2", "timeout", "5", "wget", "-qO-", "\(try pod.address()):8080")
                #expect(page.trimmed == pod.name)
            }
        }

        @Test(arguments: ["machine-2", "machine-3"])
        func `a mirror with credentials serves images`(machine: String) async throws {
            let process = try #require(try cluster.machine(machine).pid)
            let registry = try Command(arguments: [
                "nsenter", "--target", "\(process)", "--mount", "--net", "--pid", "python3",
                "\(cluster.root)/Tests/JourneyTests/Clients/registry.py",
            ]).start()
            try await eventually("the registry responds") { registry.output.contains("ready") }
            try await cluster.apply(
                """
                ---
                {apiVersion: v1, kind: Pod, metadata: {name: on-\(machine)},
                  spec: {nodeName: \(machine), containers: [{name: a, command: [sleep, "1000"],
                    image: "registry.invalid/private/busybox:1"}]}}
                """)
            try await eventually("the Pod runs") {
                try await cluster.pod("on-\(machine)").isRunning
            }
            _ = await registry.stop()
            let logs = "/var/log/podmesh*.log"
            try await shell(machine, "grep -q . \(logs); ! grep --word-regexp secret \(logs)")
        }

        @Test func `a node that cannot load its rules is NotReady, and evicts nothing`()
            async throws
        {
            try await shell("machine-2", "mount --bind /bin/false /usr/sbin/nft")
            try await cluster.change("delete", "service", "sticky")
            try await eventually("the Node says why it is not ready") {
                try await cluster.kubectl("describe", "node", "machine-2").output
                    .contains(/False .* HostProblem +cannot load Service rules/)
            }
            let doctor = try await cluster.inside("machine-2", podmesh, "doctor")
            #expect(doctor.status == 1 && doctor.output.contains("error    nftables"), "\(doctor)")
            let taints = try await cluster.kubectl(
                "get", "node", "machine-2", "--output", "jsonpath={.spec.taints[*].effect}")
            #expect(taints.trimmed == "NoSchedule")
            try await shell("machine-2", "umount /usr/sbin/nft")
            try await cluster.change("delete", "service", "web")
            try await cluster.waitUntilAllReady()
        }

        @Test func `reset asks, leaves the cluster, and keeps only volumes and backups`()
            async throws
        {
            defer { try? FileManager.default.removeItem(atPath: Self.unpacked) }
            // Of two nodes, only the leader votes, so it must be the one that stays.
            let last = try await cluster.leader()
            let others = cluster.names.filter { $0 != last }
            try await shell(last, "cp /etc/podmesh/kubeconfig /run/podmesh/state")
            try await shell(others[0], "touch /var/lib/podmesh/volumes/data; ! podmesh reset")
            let processes = "pgrep --list-full --full '^[^ ]*(podmesh|shim|httpd|pause)'"
            let mounts = "grep 'lib/podmesh\\|podmesh/containerd\\|netns/cni' /proc/mounts"
            let cgroups = "find /sys/fs/cgroup -name 'kubepods*' | grep ."
            let network = """
                network=$(ip link && ip route && nft list tables && iptables-save)
                echo "$network" | grep -i 'podmesh\\|10.244'
                """
            for machine in others {
                let options = machine == others[1] ? "--delete-volumes" : ""
                try await shell(machine, "\(processes); \(network); \(mounts); \(cgroups)")
                // The second must wait until the first has ceased to be a voter.
                try await eventually("\(machine) is reset") {
                    try await shell(machine, "echo y | podmesh reset \(options)").succeeded
                }
                let left = try await shell(
                    machine,
                    """
                    \(processes) || true
                    \(network) || true
                    \(mounts) || true
                    \(cgroups) || true
                    find /var/lib/podmesh /var/log/pods -type f ! -name lock ! -name '*.tar.gz' \
                        \(options.isEmpty ? "! -path '*/backups/*'" : "")
                    """)
                #expect(left.lines == (options.isEmpty ? ["/var/lib/podmesh/volumes/data"] : []))
                try await eventually("\(machine) has left") {
                    try await cluster.readiness()[machine] == nil
                }
            }
            let join = try await shell(last, "podmesh up").trimmed
            try await shell(others[0], join)
            #expect(try await cluster.readiness().keys.sorted() == [last, others[0]].sorted())
            // The only voter stays; a node that another has removed needs no daemon to be reset.
            let kept = try await cluster.inside(last, podmesh, "reset", "--yes")
            #expect(kept.errors.contains("would lose quorum"), "\(kept)")
            try await shell(others[0], "pkill --exact podmesh")
            try await shell(last, "podmesh members remove \(others[0]) --yes")
            // The lock outlasts the process list's entry, as with a daemon that is slow to exit.
            try await shell(others[0], "flock /var/lib/podmesh/lock sleep 5 & podmesh reset --yes")
        }
    }
}
