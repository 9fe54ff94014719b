import Foundation
import Testing

extension JourneyTests {
    /// Cluster DNS beside other users of port 53, and through restarts. The tests' own computer is
    /// the client on the LAN.
    @Suite(.serialized, .running(.shared)) struct DNS {
        let cluster = Cluster.shared
        let node = "machine-2"
        var address: String { cluster.address(of: node) }

        private static let name = "kubernetes.default.svc.cluster.local"

        init() async throws { try await cluster.settle() }

        @discardableResult
        private func shell(_ script: String, on machine: String? = nil) async throws -> String {
            let result = try await cluster.inside(machine ?? node, "sh", "-ec", script)
            guard result.succeeded else { throw Failed("\(result)") }
            return result.trimmed
        }

        /// Runs dnsmasq, which gives every name below `lan` the address 192.0.2.53.
        private func withResolver(
            _ command: String = "dnsmasq", _ body: () async throws -> Void
        ) async throws {
            try await shell(
                "\(command) --conf-file=/dev/null --no-resolv --user=root --group=root "
                    + "--local-ttl=60 --address=/lan/192.0.2.53 --pid-file=/run/dnsmasq.pid")
            let stop = "kill $(cat /run/dnsmasq.pid)"
            do { try await body() } catch {
                try await shell(stop)
                throw error
            }
            try await shell(stop)
        }

        private func expectResolverOnLAN() async throws {
            for transport in ["+notcp", "+tcp"] {
                #expect(try await cluster.dig(node, [transport, "a.lan"]) == ["192.0.2.53"])
            }
        }

        /// From a Pod, from the host's network, and from another node as through `kube-dns`.
        private func expectClusterDNS(throughService: Bool = true) async throws {
            for server in [address] + (throughService ? ["10.96.0.10"] : []) {
                let found = try await cluster.exec("probe-2", "nslookup", Self.name, server)
                #expect(found.output.contains("10.96.0.1\n"), "\(found)")
            }
            for (machine, transport) in [(node, "+notcp"), (node, "+tcp"), ("machine-1", "+tcp")] {
                let query = "dig +short \(transport) @\(address) \(Self.name)"
                #expect(try await shell(query, on: machine) == "10.96.0.1")
            }
        }

        /// Restarts the daemon with this `dns` section, and afterwards without it.
        private func withSettings(_ section: String, _ body: () async throws -> Void) async throws {
            let path = "\(cluster.state)/machines/\(node)/disk/etc/podmesh/config.yaml"
            let original = try String(contentsOfFile: path, encoding: .utf8)
            func restart(with text: String) async throws {
                try text.write(toFile: path, atomically: true, encoding: .utf8)
                try await cluster.restartDaemonInOrder(of: node)
            }
            do {
                try await restart(with: "\(original)\ndns: \(section)\n")
                try await body()
            } catch {
                try await restart(with: original)
                throw error
            }
            try await restart(with: original)
        }

        @Test func `a hostPort gets outside queries, and Pods keep cluster DNS`() async throws {
            _ = try await cluster.deployProbes()
            try await cluster.apply(
                """
                apiVersion: v1
                kind: Pod
                metadata: {name: ad-blocker, labels: {app: ad-blocker}}
                spec:
                  nodeName: \(node)
                  terminationGracePeriodSeconds: 0
                  containers:
                    - name: main
                      image: busybox
                      command: [sleep, "5353"]
                      ports:
                        - {containerPort: 53, hostPort: 53, protocol: UDP}
                        - {containerPort: 53, hostPort: 53}
                """)
            _ = try await cluster.runningContainers("app=ad-blocker", count: 1)
            // The image has no DNS server, so the host's runs in the Pod's network.
            try await withResolver("nsenter --net --target $(pgrep -fx 'sleep 5353') dnsmasq") {
                try await expectResolverOnLAN()
                try await expectClusterDNS()
            }
            try await cluster.endPods("app=ad-blocker")
            try await eventually("cluster DNS serves the LAN again") {
                try await cluster.dig(node, [Self.name]) == ["10.96.0.1"]
            }
        }

        @Test func `a host resolver serves the LAN, and can be the upstream server`() async throws {
            _ = try await cluster.deployProbes()
            try await withResolver("dnsmasq --bind-interfaces --listen-address=\(address)") {
                try await withSettings("{upstream: [\(address)], forwardFor: []}") {
                    try await expectResolverOnLAN()
                    try await expectClusterDNS()
                    let found = try await cluster.exec("probe-2", "nslookup", "-type=a", "b.lan")
                    #expect(found.output.contains("192.0.2.53"), "\(found)")
                }
            }
        }

        @Test func `musl resolves past a search domain that gives empty responses`() async throws {
            let program = """
                #include <netdb.h>
                int main(int count, char **words) {
                    struct addrinfo *found;
                    return getaddrinfo(words[1], 0, 0, &found) != 0;
                }
                """
            var compiler = Command(arguments: [
                "musl-gcc", "-static", "-xc", "-", "-o",
                "\(cluster.state)/machines/\(node)/disk/var/lib/resolve",
            ])
            compiler.input = program
            try #require(try await compiler.run().succeeded)
            try await shell("cp /etc/resolv.conf /run/resolv; echo search corp >>/etc/resolv.conf")
            let records =
                "--local=/corp/lan/ --txt-record=b.lan.corp,x --host-record=nas.corp,192.0.2.9"
            try await withResolver(
                "dnsmasq --bind-interfaces --listen-address=\(address) \(records)"
            ) {
                try await withSettings("{upstream: [\(address)], forwardFor: []}") {
                    try await cluster.apply(
                        """
                        apiVersion: v1
                        kind: Pod
                        metadata: {name: musl}
                        spec:
                          nodeName: \(node)
                          restartPolicy: Never
                          volumes: [{name: resolve, hostPath: {path: /var/lib/resolve}}]
                          containers:
                          - name: main
                            image: busybox
                            volumeMounts: [{name: resolve, mountPath: /resolve}]
                            command:
                            - sh
                            - -c
                            - |
                              grep -o corp /etc/resolv.conf
                              for name in b.lan nas; do /resolve $name; echo $?; done
                        """)
                    try await eventually("the Pod has ended") {
                        try await cluster.pod("musl").status.phase == "Succeeded"
                    }
                    try await shell("cat /run/resolv >/etc/resolv.conf")
                    #expect(try await cluster.kubectl("logs", "musl").lines == ["corp", "0", "0"])
                    try await cluster.change("delete", "pod", "musl")
                }
            }
        }

        @Test func `on another port, only Pods and nodes are served`() async throws {
            _ = try await cluster.deployProbes()
            try await withResolver {
                try await withSettings(
                    "{port: 5353, forwardFor: [], stubDomains: {lan: [127.0.0.1]}}"
                ) {
                    // `kube-dns` needs the same port on all nodes.
                    try await expectClusterDNS(throughService: false)
                    let query = "dig +short -p 5353 @\(address) a.lan"
                    for _ in 0..<2 {
                        #expect(try await shell(query, on: "machine-1") == "192.0.2.53")
                    }
                    try await expectResolverOnLAN()
                    let questions = [
                        ["a.lan"], [Self.name], ["+tcp", Self.name], ["-x", "10.96.0.1"],
                        ["kubernetes.default"], ["missing.default.svc.cluster.local"],
                    ]
                    for question in questions {
                        let outside = try await Command(
                            arguments: ["dig", "-p", "5353", "@\(address)"] + question
                        ).run()
                        #expect(outside.output.contains("status: REFUSED"), "\(outside)")
                        #expect(outside.output.contains("ANSWER: 0, AUTHORITY: 0"), "\(outside)")
                    }
                    let metrics = try await cluster.kubectl(
                        "get", "--raw", "/metrics", through: node
                    ).lines
                    #expect(metrics.contains("podmesh_dns_cache_hits_total 1"))
                    #expect(
                        metrics.contains(#"podmesh_dns_forwards_rejected_total{reason="client"} 6"#)
                    )
                }
            }
        }

        @Test func `no lookup fails while the daemon restarts`() async throws {
            // Twenty a second, of which none is repeated. dig sets SO_REUSEPORT, so the kernel may
            // give two of them one UDP port, and both responses to one. So each names its own.
            let stop = "\(cluster.folder)/work/stop-lookups"
            try? FileManager.default.removeItem(atPath: stop)
            let lookups = try Command(arguments: [
                "sh", "-c",
                """
                port=20000
                until [ -e \(stop) ]; do
                    port=$((port + 1))
                    for transport in "-b 0.0.0.0#$port" +tcp; do
                        dig +short +tries=1 +time=10 $transport @\(address) \(Self.name) 2>&1 |
                            grep . || echo failed &
                    done
                    sleep 0.1
                done
                wait
                """,
            ]).start()
            defer { _ = FileManager.default.createFile(atPath: stop, contents: nil) }
            async let holder = shell("until pgrep --exact podmesh-dns; do sleep 0.1; done")
            for pause in [Duration.zero, .seconds(2)] {
                try await cluster.restartDaemonInOrder(of: node, after: pause)
            }
            _ = FileManager.default.createFile(atPath: stop, contents: nil)
            let responses = Set(await lookups.result().lines)
            #expect(responses == ["10.96.0.1"])
            #expect(try await !holder.isEmpty)
            #expect(try await shell("pgrep --exact podmesh-dns || true").isEmpty)
        }

        @Test func `the rules come back after a firewall has flushed them`() async throws {
            try await shell("nft delete table ip podmesh-dns")
            try await eventually("DNS responds again") {
                try await cluster.dig(node, [Self.name]) == ["10.96.0.1"]
            }
        }
    }
}
