import Foundation
import Testing

extension JourneyTests {
    @Suite(.serialized, .running(.encrypted)) struct Encryption {
        let cluster = Cluster.encrypted
        private let setting = "network: {encryption: wireguard}"

        /// Whether the switch sees the payload of a request from one probe to another.
        private func isVisible(from client: PodState, to server: PodState) async throws -> Bool {
            let secret = "payload-\(UUID().uuidString)"
            let capture = try Command(arguments: [
                "sh", "-c", "exec tcpdump -A -l -n --immediate-mode -i \(cluster.bridge) 2>&1",
            ]).start()
            try await eventually("the capture runs") { capture.output.contains("listening on") }
            let url = "http://\(try server.address()):8080/?\(secret)"
            try await eventually("\(client.name) reaches \(server.name)") {
                try await cluster.exec(client.name, "timeout", "1", "wget", "-qO-", url).trimmed
                    == server.node
            }
            // The capture has caught up when it shows a packet that was sent later.
            _ = try await cluster.dig(server.node, ["end-of-capture.cluster.local"])
            try await eventually("it has all") { capture.output.contains("end-of-capture") }
            return await capture.stop().output.contains(secret)
        }

        /// A node publishes or withdraws its key shortly after its daemon has started.
        private func waitForPeers(_ count: Int, on name: String) async throws {
            try await eventually("\(name) has \(count) WireGuard peers") {
                let peers = try await cluster.inside(name, "wg", "show", "podmesh-wg", "peers")
                return peers.succeeded && peers.lines.count == count
            }
        }

        @Test func `WireGuard is switched on node by node, and never falls back`() async throws {
            let probes = try await cluster.deployProbes()
            let (one, two, three) = (cluster.names[0], cluster.names[1], cluster.names[2])
            #expect(try await isVisible(from: probes[0], to: probes[1]))
            for name in [one, two] { try await cluster.configure(name, adding: setting) }
            try await waitForPeers(1, on: one)
            #expect(try await !isVisible(from: probes[0], to: probes[1]))
            #expect(try await isVisible(from: probes[0], to: probes[2]))
            try await cluster.waitForEvent("UnencryptedPodTraffic", saying: "from \(three) is not")

            // A node that cannot start WireGuard says so, and starts it once it can.
            _ = try await cluster.inside(three, "mount", "--bind", "/dev/null", "/usr/bin/wg")
            try await cluster.configure(three, adding: setting)
            #expect(try cluster.log(of: three).contains("install wireguard-tools"))
            _ = try await cluster.inside(three, "umount", "/usr/bin/wg")
            try await waitForPeers(2, on: three)
            #expect(try await !isVisible(from: probes[2], to: probes[0]))

            // The probes still have the MTU with which they started.
            let fill = "head -c 3000000 /dev/zero >/tmp/long"
            #expect(try await cluster.exec("probe-2", "sh", "-c", fill).succeeded)
            try await cluster.apply(
                """
                apiVersion: v1
                kind: Service
                metadata: {name: probes}
                spec: {type: LoadBalancer, selector: {app: probe}, ports: [{port: 8080}]}
                """)
            let long = "timeout 9 wget -qO- http://\(try probes[1].address()):8080/long | wc -c"
            #expect(try await cluster.exec("probe-1", "sh", "-c", long).trimmed == "3000000")
            try await cluster.fetch("http://\(cluster.address(of: one)):8080", expecting: three)
            let web = try await cluster.deployWeb()
            let mtu = try await cluster.exec(web[0].name, "cat", "/sys/class/net/eth0/mtu")
            #expect(mtu.trimmed == "1440")

            // Without its device a node drops Pod traffic, until the daemon has made a new one.
            _ = try await cluster.inside(one, "ip", "link", "delete", "podmesh-wg")
            #expect(try await !isVisible(from: probes[0], to: probes[1]))

            try await cluster.configure(two, adding: "")
            try await waitForPeers(1, on: one)
            #expect(try await isVisible(from: probes[0], to: probes[1]))
            #expect(try await !cluster.inside(two, "ip", "link", "show", "podmesh-wg").succeeded)

            let removal = try await cluster.inside(
                one, "podmesh", "members", "remove", three, "--yes")
            #expect(removal.succeeded, "\(removal)")
            try await waitForPeers(0, on: one)
        }
    }
}
