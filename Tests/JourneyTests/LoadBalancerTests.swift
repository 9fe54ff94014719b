import Foundation
import Testing

extension JourneyTests {
    /// The host is the client outside the cluster.
    @Suite(.serialized, .running(.balanced), .needsTraefik) struct LoadBalancers {
        let cluster = Cluster.balanced

        private func service(_ name: String, port: Int, _ fields: String = "") -> String {
            """
            apiVersion: v1
            kind: Service
            metadata: {name: \(name)}
            spec:
              type: LoadBalancer
              selector: {app: probe}
              ports: [{port: \(port), targetPort: 8080}]
              \(fields)
            """
        }

        /// Starts Traefik and the example, with a certificate that curl is given as its CA.
        private func deployIngress() async throws {
            try await cluster.perform("ingress")
            try await cluster.applyExample("ingress")
            let made = try await Command(
                arguments: [
                    "sh", "-ec",
                    """
                    cd \(cluster.folder)/work
                    kubectl get secret hello-tls && exit
                    openssl req -x509 -newkey rsa:2048 -nodes -keyout tls.key -out tls.crt \
                        -subj /CN=hello.example.com -addext subjectAltName=DNS:hello.example.com
                    kubectl create secret tls hello-tls --cert tls.crt --key tls.key
                    """,
                ], environment: cluster.environment
            ).run()
            try #require(made.succeeded, "\(made)")
        }

        private func fetchIngress(at address: String, line: Int = #line) async throws {
            do {
                for (scheme, port) in [("http", 80), ("https", 443)] {
                    try await cluster.fetch(
                        "--cacert", "\(cluster.folder)/work/tls.crt", "--resolve",
                        "hello.example.com:\(port):\(address)", "\(scheme)://hello.example.com",
                        expecting: "hello-")
                }
            } catch {
                throw Failed("line \(line): \(error)\n\(try await diagnostics(of: address))")
            }
        }

        private func fetchRoute(at address: String) async throws {
            do {
                try await cluster.waitUntil(
                    "curl --silent --max-time 1 --noproxy '*' \(address):8080 | grep hello-")
            } catch {
                throw Failed("\(error)\n\(try await diagnostics(of: "\(address):8080"))")
            }
        }

        /// Reads the logs from the nodes' disks, because a node may be down.
        private func diagnostics(of endpoint: String) async throws -> String {
            try await cluster.onHost(
                """
                date; uptime
                curl --silent --include --max-time 5 --noproxy '*' \
                    --header Host:hello.example.com \(endpoint) || true
                cd \(cluster.state)/machines
                tail --lines 6 */disk/var/log/pods/kube-system_traefik-*/*/*.log || true
                kubectl get pods,endpointslices --all-namespaces --output wide || true
                """
            ).output
        }

        private func setPool() async throws {
            let network = cluster.networks[0]
            try await cluster.configure(
                "machine-2", adding: "loadBalancer: {addresses: [\(network).50-\(network).52]}")
        }

        @Test func `a new cluster serves Services and Ingresses on its nodes`() async throws {
            _ = try await cluster.deployProbes()
            try await cluster.apply(service("first", port: 8000))
            let nodes = cluster.names.map(cluster.address)
            #expect(try await cluster.addresses(of: "service/first", count: 3) == nodes)
            for node in nodes { try await cluster.fetch("\(node):8000", expecting: "machine-") }
            try await cluster.apply(service("second", port: 8000))
            try await cluster.waitForEvent("PortConflict", saying: "by Service default/first")
            try await cluster.apply(service("api", port: 6443))
            try await cluster.waitForEvent("PortConflict", saying: "6443/TCP is in use by a host")
            try await cluster.change("delete", "service", "first", "second", "api")

            try await deployIngress()
            #expect(try await cluster.addresses(of: "ingress/hello", count: 3) == nodes)
            for node in nodes { try await fetchIngress(at: node) }
        }

        @Test func `a second address serves too, unless the host listens or it is off`()
            async throws
        {
            try await deployIngress()
            let (free, busy) = ("\(cluster.networks[0]).70", "\(cluster.networks[0]).71")
            try await cluster.shell(
                "machine-1",
                """
                ip address add \(busy)/32 dev lo
                busybox httpd -p \(busy):80 -h /etc/podmesh
                ip address add \(free)/32 dev lo
                """)
            try await fetchIngress(at: free)
            try await cluster.fetch("\(busy)/config.yaml", expecting: "machine-1")
            _ = try await cluster.deployProbes()
            let own = cluster.address(of: "machine-1")
            try await cluster.apply(service("pinned", port: 8001, "loadBalancerIP: \(own)"))
            try await cluster.fetch("\(own):8001", expecting: "machine-")
            try await cluster.onHost(
                "! curl --noproxy '*' \(free):8001 && kubectl delete service pinned")
            try await cluster.change(
                "patch", "configmap", "podmesh-settings", "--namespace", "kube-system", "--patch",
                #"{"data": {"loadBalancer.allNodeAddresses": "false"}}"#)
            try await cluster.waitUntil("! curl --noproxy '*' \(free)")
        }

        @Test func `a Middleware and an IngressRoute work, and see the client's address`()
            async throws
        {
            try await deployIngress()
            let annotation = "traefik.ingress.kubernetes.io/router.middlewares"
            try await cluster.change(
                "annotate", "ingress/hello", "\(annotation)=default-host@kubernetescrd")
            try await cluster.waitForEvent("MiddlewareNotFound", saying: "create it, or correct")
            try await cluster.configure(
                "machine-2",
                adding: "traefik: {ports: {extra: 8080}, arguments: [--metrics.prometheus=true]}")
            try await cluster.apply(
                """
                apiVersion: traefik.io/v1alpha1
                kind: Middleware
                metadata: {name: host}
                spec: {ipAllowList: {sourceRange: [\(cluster.networks[0]).1]}}
                ---
                apiVersion: traefik.io/v1alpha1
                kind: Middleware
                metadata: {name: buffer}
                spec: {buffering: {maxResponseBodyBytes: 9000000}}
                ---
                apiVersion: traefik.io/v1alpha1
                kind: IngressRoute
                metadata: {name: route}
                spec:
                  entryPoints: [extra]
                  routes: [{match: PathPrefix(`/`), kind: Rule, middlewares: [{name: buffer}],
                    services: [{name: hello, port: 80}]}]
                """)
            for node in cluster.names.map(cluster.address) {
                try await fetchRoute(at: node)
                try await fetchIngress(at: node)
            }
            try await cluster.waitUntil(
                """
                kubectl exec deployment/hello -- truncate -s 3000000 /tmp/long
                curl --max-time 5 --noproxy '*' \(cluster.address(of: "machine-1")):8080/long |
                    wc --bytes | grep 3000000
                """)
        }

        @Test func `a request outlasts a lost SYN`() async throws {
            try await deployIngress()
            let node = cluster.address(of: "machine-1")
            try await fetchIngress(at: node)
            // The second request goes to the other backend. busybox closes each connection.
            try await cluster.shell(
                "machine-1",
                """
                nft 'table ip lossy { chain c { type filter hook forward priority 0;
                    tcp dport 8080 tcp flags == syn numgen inc mod 2 == 0 counter drop; }; }'
                """)
            try await cluster.onHost(
                "curl --fail --fail-early --noproxy '*' --header Host:hello.example.com "
                    + "\(node) \(node)"
            )
            try await cluster.shell(
                "machine-1", "nft list table lossy | grep 'packets [1-9]'; nft delete table lossy")
        }

        @Test func `an address of the pool outlives its holder, and a partition`() async throws {
            try await deployIngress()
            try await setPool()
            try await cluster.waitUntil("kubectl -n kube-system rollout status deployment/traefik")
            let address = "\(cluster.networks[0]).50"
            try await cluster.waitUntil("kubectl get ingress hello | grep ' \(address) '")
            try await fetchIngress(at: address)
            let holder = try await cluster.holder(of: address)
            try await cluster.perform("kill", holder)
            try await fetchIngress(at: address)
            let successor = try await cluster.holder(of: address)
            #expect(successor != holder)
            try await cluster.settle()
            try await cluster.perform("ingress")
            #expect(try await cluster.holder(of: address) == successor)

            try await cluster.perform("partition", successor)
            try await eventually("both sides announce") {
                try await cluster.announcers(of: address).count == 2
            }
            try await cluster.perform("heal")
            try await cluster.waitUntilAllReady()
            #expect(try await cluster.holder(of: address) != successor)
            try await fetchIngress(at: address)

            let node = try await cluster.kubectl(
                "--namespace=kube-system", "get", "pods",
                "--selector=app.kubernetes.io/name=traefik",
                "--output=jsonpath={.items[0].spec.nodeName}"
            ).trimmed
            try await cluster.removePods()
            try await cluster.change("drain", node, "--ignore-daemonsets")
            try await cluster.change("uncordon", node)
        }

        @Test func `the pool honours requests and the Local policy, also without a quorum`()
            async throws
        {
            try await cluster.settle()
            try await deployIngress()
            try await setPool()
            _ = try await cluster.deployProbes()
            let (any, local) = ("\(cluster.networks[0]).52", "\(cluster.networks[0]).51")
            _ = try await cluster.addresses(of: "ingress/hello", count: 1)
            try await cluster.apply(service("any", port: 80, "loadBalancerIP: \(any)"))
            try await cluster.apply(
                service("local", port: 80, "externalTrafficPolicy: Local")
                    .replacing("app: probe", with: "chosen: here"))
            #expect(try await cluster.addresses(of: "service/any", count: 1) == [any])
            #expect(try await cluster.addresses(of: "service/local", count: 1) == [local])
            try await cluster.apply(service("late", port: 80))
            try await cluster.waitForEvent("PoolExhausted", saying: "loadBalancer.addresses")
            for number in [1, 3] {
                try await cluster.change("label", "pods", "--all", "chosen-")
                try await cluster.change("label", "pod", "probe-\(number)", "chosen=here")
                try await cluster.fetch(local, expecting: "machine-\(number)")
                #expect(try await cluster.holder(of: local) == "machine-\(number)")
            }

            let holder = try await cluster.holder(of: any)
            let survivor = try #require(cluster.names.first { $0 != holder })
            let third = try #require(cluster.names.first { $0 != holder && $0 != survivor })
            let killed = try await cluster.script("kill", holder, third)
            #expect(killed.succeeded, "\(killed)")
            try await cluster.fetch(any, expecting: survivor)
        }
    }
}
