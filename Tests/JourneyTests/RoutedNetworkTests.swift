import Testing

extension JourneyTests {
    /// Machines of different network segments, which only a router joins.
    @Suite(.serialized, .running(.routed)) struct RoutedNetworks {
        let cluster = Cluster.routed

        /// A web server on a machine, and a Service with a node port in front of it.
        private func manifests(_ name: String, on machine: String, nodePort: Int) -> String {
            """
            apiVersion: v1
            kind: Pod
            metadata: {name: \(name), labels: {app: \(name)}}
            spec:
              nodeName: \(machine)
              terminationGracePeriodSeconds: 0
              containers:
                - name: httpd
                  image: busybox
                  command:
                    - sh
                    - -c
                    - "head -c 3000000 /dev/zero >/tmp/long; exec httpd -f -p 8080 -h /tmp"
                  readinessProbe: {httpGet: {path: /long, port: 8080}, periodSeconds: 1}
            ---
            apiVersion: v1
            kind: Service
            metadata: {name: \(name)}
            spec:
              type: NodePort
              selector: {app: \(name)}
              ports: [{port: 80, targetPort: 8080, nodePort: \(nodePort)}]
            """
        }

        @Test func `Pods, Services and node ports reach across a router`() async throws {
            let (left, right) = (cluster.names[0], cluster.names[1])
            try await cluster.apply(
                manifests("left", on: left, nodePort: 30_091) + "\n---\n"
                    + manifests("right", on: right, nodePort: 30_092))
            let ready = try await cluster.kubectl(
                "wait", "pod", "left", "right", "--for=condition=Ready", "--timeout=60s",
                timeout: .seconds(70))
            #expect(ready.succeeded, "\(ready)")
            // Long answers show that packets find the size that passes the tunnel.
            for (client, server) in [("left", "right"), ("right", "left")] {
                let address = try await cluster.pod(server).address()
                for target in ["\(address):8080", server] {
                    let answer = try await cluster.exec(
                        client, "sh", "-c", "timeout 5 wget -qO- http://\(target)/long | wc -c")
                    #expect(answer.trimmed == "3000000", "\(client) asks \(target): \(answer)")
                }
            }
            // The node's address becomes the second of its interface; masquerading takes the first.
            let other = "\(cluster.networks[0]).99"
            let own = "\(cluster.address(of: left))/24 dev eth0"
            let reordered = try await cluster.inside(
                left, "sh", "-ec",
                """
                sysctl net.ipv4.conf.eth0.promote_secondaries=1
                ip address add \(other)/24 dev eth0; ip address del \(own); ip address add \(own)
                """)
            #expect(reordered.succeeded, "\(reordered)")
            // Each machine opens the port of the Pod that the other one has.
            for (machine, port) in [(left, 30_092), (right, 30_091)] {
                let answer = try await Command(
                    arguments: ["curl", "--silent", "--max-time", "5", "--output", "/dev/null"]
                        + ["--write-out", "%{size_download}"]
                        + ["http://\(cluster.address(of: machine)):\(port)/long"]
                ).run()
                #expect(answer.trimmed == "3000000", "\(machine): \(answer)")
            }
            let flows = try await cluster.inside(left, "conntrack", "--dump", "--proto", "udp")
            #expect(flows.output.contains("dport=4789"), "\(flows)")
            #expect(!flows.output.contains(other), "\(flows)")
        }
    }
}
