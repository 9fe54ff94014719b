import Foundation
import Testing

extension JourneyTests {
    /// The server machine-1, and two workers that have joined with `podmesh up`.
    @Suite(.serialized, .running(.withWorkers)) struct Workers {
        let cluster = Cluster.withWorkers
        private let identity = "/var/lib/podmesh/identity/identity.json"
        private var clients: String { "\(cluster.root)/Tests/JourneyTests/Clients" }

        init() async throws { try await cluster.settle() }

        /// A Pod that serves its Secret, which holds `NAME-password`, behind a Service.
        private func run(_ name: String, on node: String) async throws {
            try await cluster.apply(
                """
                ---
                {apiVersion: v1, kind: Secret, metadata: {name: \(name)},
                  stringData: {index.html: \(name)-password}}
                ---
                apiVersion: v1
                kind: Pod
                metadata: {name: \(name), labels: {app: \(name)}}
                spec:
                  nodeSelector: {kubernetes.io/hostname: \(node)}
                  terminationGracePeriodSeconds: 1
                  volumes: [{name: www, secret: {secretName: \(name)}}]
                  containers:
                    - name: main
                      image: busybox
                      imagePullPolicy: IfNotPresent
                      command: [sh, -c, "echo started; exec httpd -f -h /www"]
                      volumeMounts: [{name: www, mountPath: /www}]
                ---
                {apiVersion: v1, kind: Service, metadata: {name: \(name)},
                  spec: {selector: {app: \(name)}, ports: [{port: 80}]}}
                """)
            _ = try await cluster.runningContainers("app=\(name)", count: 1)
        }

        private func check(_ name: String) async throws {
            let server = try #require(try cluster.machine("machine-1").pid)
            try await cluster.onHost("python3 \(clients)/worker_traffic.py \(name) \(server)")
        }

        private func found(_ texts: [String], inDaemonOf node: String) async throws -> [String] {
            let words = texts.map { "'\($0)'" }.joined(separator: " ")
            return try await cluster.shell(
                node, "python3 \(clients)/memory.py $(pgrep --oldest --exact podmesh) \(words)"
            ).lines
        }

        @Test func `the README's walk-through works on workers`() async throws {
            try await cluster.onHost("kubectl cordon machine-1")
            try await cluster.onHost("kubectl apply --filename docs/examples/subdomain.yaml")
            let web = try await cluster.deployWebAnew()
            try await cluster.onHost("kubectl uncordon machine-1")
            #expect(Set(web.map(\.node)) == ["machine-2", "machine-3"])
            try await eventually("a worker resolves the short name") {
                try await cluster.dig("machine-3", ["busybox-2.default-subdomain"])
                    == [cluster.pod("busybox2").address()]
            }
            try await cluster.perform("kill", "machine-2")
            try await eventually("the replicas run elsewhere") {
                try await cluster.pods("app=web").count { $0.isRunning && $0.node != "machine-2" }
                    == 6
            }
            try await cluster.settle()
            try await cluster.removePods()
        }

        @Test func `logs, exec, metrics, tokens, policies and local volumes work`() async throws {
            try await run("here", on: "machine-2")
            try await run("there", on: "machine-3")
            let fetch = "kubectl exec here -- timeout 3 wget -qO- there"
            try await cluster.waitUntil("\(fetch) | grep there-password")
            try await cluster.onHost("kubectl logs here | grep started")
            try await cluster.waitUntil("kubectl top pod here && kubectl top node machine-2")
            try await cluster.onHost(
                """
                token=$(kubectl exec here -- sh -c 'cat /var/run/secrets/*/serviceaccount/token')
                curl --silent --insecure --noproxy '*' --header "Authorization: Bearer $token" \
                    https://\(cluster.address(of: "machine-1")):6443/api | grep APIVersions
                """)
            func admit(_ app: String) async throws {
                try await cluster.apply(
                    """
                    ---
                    {apiVersion: networking.k8s.io/v1, kind: NetworkPolicy, metadata: {name: only},
                      spec: {podSelector: {matchLabels: {app: there}},
                        ingress: [{from: [{podSelector: {matchLabels: {app: \(app)}}}]}]}}
                    """)
            }
            try await admit("nobody")
            try await cluster.waitUntil("! \(fetch)")
            try await admit("here")
            try await cluster.waitUntil(fetch)
            try await cluster.onHost("kubectl delete networkpolicy only; kubectl cordon machine-1")
            try await cluster.apply(Cluster.database(replicas: 1))
            _ = try await cluster.runningContainers("app=db", count: 1)
            let export = try await cluster.inside(
                "machine-1", "podmesh", "storage", "export", "data-db-0", "/run/db.tar")
            #expect(export.errors.contains("Pod db-0 uses the PVC"), "\(export)")
            try await cluster.onHost(
                "kubectl uncordon machine-1; kubectl delete statefulset,pvc --all")
            try await cluster.waitUntil(#"left=$(kubectl get pv --output name); test -z "$left""#)
            let events = try await cluster.onHost("kubectl get events --all-namespaces").output
            #expect(!events.contains("WriteRejected"), "\(events)")
        }

        @Test func `its disk and memory hold no other Pod's Secret, and no client's token`()
            async throws
        {
            for (name, node) in zip(["core", "own", "neighbor"], cluster.names) {
                try await run(name, on: node)
            }
            let texts = ["core-password", "neighbor-password", "own-password"]
            #expect(try await found(texts, inDaemonOf: "machine-1") == texts)
            let token = try await cluster.onHost(
                """
                kubectl create serviceaccount operator >&2
                kubectl create rolebinding operator --clusterrole edit \
                    --serviceaccount default:operator >&2
                kubectl create token operator
                """
            ).trimmed
            try await cluster.waitUntil(
                """
                kubectl --kubeconfig /dev/null --insecure-skip-tls-verify --token \(token) \
                    --server https://\(cluster.address(of: "machine-1")):6443 exec own -- true
                """)
            #expect(try await found(texts + [token], inDaemonOf: "machine-2") == ["own-password"])
            let search = "grep -rls --devices skip /etc/podmesh /var/lib/podmesh /var/log"
            for text in texts {
                let encoded = Data(text.utf8).base64EncodedString()
                let files = try await cluster.inside(
                    "machine-2", "sh", "-c",
                    "\(search) -e \(text) -e \(encoded)"
                )
                #expect(files.lines.isEmpty == (text != "own-password"), "\(files)")
            }
            try await cluster.shell("machine-1", "test -e /etc/podmesh/kubeconfig")
            try await cluster.shell("machine-2", "test ! -e /etc/podmesh/kubeconfig")
        }

        @Test func `its certificate opens neither the API nor the log, and serves no API`()
            async throws
        {
            let server = cluster.address(of: "machine-1")
            let codes = try await cluster.shell(
                "machine-2",
                """
                python3 -c 'import json; i = json.load(open("\(identity)"))
                print(i["certificatePEM"], i["privateKeyPEM"], sep="\\n")' >/run/stolen.pem
                for path in secrets nodes/machine-2; do
                    curl -sk --noproxy '*' --cert /run/stolen.pem --output /dev/null \
                        -H 'x-podmesh-user: admin' -H 'x-podmesh-group: system:masters' \
                        --write-out '%{http_code}\\n' https://\(server):6443/api/v1/$path
                done
                python3 \(clients)/store_call.py \(identity) \(server)
                # A request for a vote in term 127.
                python3 \(clients)/store_call.py \(identity) \(server) 037f7f7f01
                """)
            #expect(codes.lines == ["403", "403", "0", "0"], "\(codes)")
            let posed = try await cluster.kubectl("get", "nodes", through: "machine-2")
            #expect(posed.errors.contains("x509"), "\(posed)")
        }

        @Test(arguments: [
            ("new", "machine-2", "that node is a worker"), ("new", "machine-1", "has the address"),
            ("machine-1", "machine-1", "is a live member"),
            ("machine-2", "machine-1", "is a live member"),
        ])
        func `no node joins through it, or with a member's name or address`(
            name: String, through server: String, error: String
        ) async throws {
            let line = try await cluster.shell("machine-1", "podmesh token create --worker").trimmed
            let token = try #require(line.split(separator: " ").last)
            let joined = try await cluster.inside(
                "machine-3", "sh", "-c",
                """
                printf 'name: \(name)\\naddress: \(cluster.address(of: "machine-3"))
                dataDirectory: /run/new\\nmesh: {port: 8946}\\nraft: {port: 8947}' >/run/new.yaml
                podmesh join --config /run/new.yaml --server \(cluster.address(of: server)) \\
                    --token \(token)
                """)
            #expect(joined.errors.contains(error), "\(joined)")
        }

        @Test func `its kubelet port serves whom a server authorizes`() async throws {
            try await check("scrape")
        }

        @Test(.needsTraefik) func `traffic arrives, or doctor gives a remedy that works`()
            async throws
        {
            try await run("shop", on: "machine-2")
            try await check("traffic")
        }

        @Test func `its DNS follows the cluster's fixed names`() async throws {
            try await check("names")
        }

        @Test func `it cannot open a snapshot`() async throws {
            let file = "\(cluster.state)/snapshot"
            try await cluster.shell("machine-1", "podmesh snapshot save \(file)")
            let result = try await cluster.inside(
                "machine-2", "podmesh", "snapshot", "status", file)
            #expect(result.errors.contains("is encrypted for"), "\(result)")
        }

        @Test func `a server that restarts rejects no valid token`() async throws {
            let token = try await cluster.onHost("kubectl create token default").trimmed
            let statuses = try await cluster.shell(
                "machine-1",
                """
                pkill --oldest --exact podmesh
                while pgrep --exact podmesh >/dev/null; do sleep 0.1; done
                python3 \(clients)/first_statuses.py \(cluster.address(of: "machine-1")) \(token) &
                podmesh up >/dev/null
                wait
                """)
            #expect(Set(statuses.lines).subtracting(["503"]) == ["200"], "\(statuses)")
            for worker in cluster.names.dropFirst() {
                try await eventually("\(worker) is fed again") {
                    try await cluster.inside(worker, "podmesh", "doctor").status == 0
                }
            }
        }

        @Test func `commands know the role`() async throws {
            try await cluster.shell("machine-1", "podmesh members | grep 'machine-2 .*worker'")
            try await cluster.shell("machine-1", "podmesh failover | grep machine-3")
            try await cluster.shell("machine-2", "podmesh members | grep 'machine-1 .*server'")
            try await cluster.shell("machine-2", "podmesh doctor; podmesh up")
            try await cluster.onHost("kubectl get node machine-2 | grep ' worker '")
            for command in [
                "token create", "kubeconfig", "keyring", "failover", "recover", "backup now",
                "snapshot save /run/snapshot", "members remove machine-3", "storage status",
            ] {
                let result = try await cluster.inside("machine-2", "sh", "-c", "podmesh \(command)")
                #expect(result.errors.contains("run the command on a server"), "\(result)")
            }
            let bad = try await cluster.inside(
                "machine-1", "podmesh", "token", "create", "--worker", "--node-taint", "edge")
            #expect(bad.errors.contains("--node-taint has \"edge\""), "\(bad)")
        }

        @Test func `doctor names the cluster settings that it ignores`() async throws {
            try await cluster.shell(
                "machine-2",
                """
                echo 'control: {denyServiceExternalIPs: true}' >>/etc/podmesh/config.yaml
                pkill --oldest --exact podmesh
                while pgrep --exact podmesh >/dev/null; do sleep 0.1; done
                podmesh up
                podmesh doctor | grep 'no effect on a worker: control.denyServiceExternalIPs'
                sed -i '$d' /etc/podmesh/config.yaml
                """)
        }

        @Test func `after a power cut it starts its Pods without a server`() async throws {
            try await run("till", on: "machine-2")
            try await run("scale", on: "machine-3")
            // A worker saves its view at most every five seconds.
            try await Task.sleep(for: .seconds(12))
            for node in cluster.names { try await cluster.perform("kill", node) }
            for node in cluster.names.dropFirst() { try await cluster.perform("start", node) }
            for name in ["till", "scale"] {
                try await eventually(within: .seconds(90), "the Service \(name) responds") {
                    let found = try await cluster.dig(
                        "machine-2", ["\(name).default.svc.cluster.local"])
                    let fetch = "curl --silent --noproxy '*' --max-time 2 \(found.first ?? "")"
                    return try await cluster.shell("machine-2", fetch).output == "\(name)-password"
                }
            }
            try await cluster.settle()
            try await cluster.waitUntil("kubectl get pod till | grep '1/1 *Running *1 '")
        }

        @Test func `the guide turns a server into a worker`() async throws {
            try await cluster.shell("machine-3", "podmesh reset --yes")
            try await cluster.waitUntil("kubectl get node machine-3 2>&1 | grep NotFound")
            let join = try await cluster.shell("machine-1", "podmesh up").trimmed
            try await cluster.shell("machine-3", join)
            try await cluster.shell("machine-3", "podmesh keyring")
            try await cluster.onHost("kubectl drain machine-3 --ignore-daemonsets")
            try await cluster.shell(
                "machine-3",
                """
                kept() { ls /var/lib/podmesh | grep -xE 'identity|log|snapshot'; }
                kept | grep identity; kept | grep log
                podmesh reset --yes
                rm -rf /var/lib/podmesh/backups /var/lib/podmesh/old*
                ! kept
                """)
            let options = "--worker --node-label site=shop --node-taint edge:NoSchedule"
            let line = try await cluster.shell("machine-1", "podmesh token create \(options)")
                .trimmed
            try await cluster.shell("machine-3", line)
            try await cluster.shell("machine-1", "podmesh keyring rotate --now")
            try await eventually("the rotation is over") {
                try await cluster.shell("machine-1", "podmesh keyring").output.contains("steady")
            }
            try await cluster.renewKubeconfig(from: "machine-1")
            try await cluster.onHost(
                """
                kubectl get node --selector site=shop,podmesh.io/worker | grep 'machine-3 *Ready'
                kubectl taint node machine-3 edge-
                """)
            try await run("demoted", on: "machine-3")
            try await cluster.onHost("kubectl exec demoted -- true")
        }
    }
}
