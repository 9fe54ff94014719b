import Testing

extension JourneyTests {
    /// Looking, starting, asking, deleting, while nothing fails.
    @Suite(.serialized, .running(.shared)) struct OrdinaryUse {
        let cluster = Cluster.shared

        init() async throws { try await cluster.settle() }

        @Test func `three Nodes are Ready and tell what they are`() async throws {
            let table = try await cluster.kubectl("get", "nodes", "--output", "wide")
            let rows = table.lines.dropFirst().map { line in
                line.split(separator: /\s{2,}/).map(String.init)
            }
            #expect(rows.map(\.first) == cluster.names)
            for row in rows {
                try #require(row.count == 10, "\(table)")
                #expect(row[1] == "Ready")
                #expect(row[4].hasPrefix("v1."))
                #expect(row[5] == cluster.address(of: row[0]))
                #expect(!row[7].contains("<") && !row[8].contains("<"))
                #expect(row[9].hasPrefix("containerd://"))
            }
        }

        @Test func `six replicas spread evenly, and the watch shows each of them`() async throws {
            try await cluster.change("delete", "deployment", "spread", "--ignore-not-found")
            let watch = try cluster.startKubectl("get", "pods", "--watch", "--output", "wide")
            let created = try await cluster.kubectl(
                "create", "deployment", "spread", "--image=busybox", "--replicas=6", "--", "sh",
                "-c", "httpd -f -p 8080")
            #expect(created.succeeded, "\(created)")
            var pods: [PodState] = []
            let duration = try await eventually("six Pods run") {
                pods = try await cluster.pods("app=spread")
                return pods.count == 6 && pods.allSatisfy(\.isRunning)
            }
            print("journey: six replicas ran after \(duration.text)")
            let counts = Dictionary(grouping: pods, by: \.node).mapValues(\.count)
            #expect(counts == ["machine-1": 2, "machine-2": 2, "machine-3": 2])

            let deleted = try await cluster.kubectl("delete", "deployment", "spread")
            #expect(deleted.succeeded, "\(deleted)")
            // A shell as first process ignores the request to end; its grace is cut short.
            try await cluster.endPods("app=spread")
            try await eventually("the watch has shown each of them") {
                let seen = watch.output
                let lines = seen.split(separator: "\n")
                for pod in pods {
                    for state in [" Running ", " Terminating "]
                    where !lines.contains(where: { $0.contains(pod.name) && $0.contains(state) }) {
                        throw Failed("\(pod.name) was never\(state)in\n\(seen)")
                    }
                }
                return true
            }
            _ = await watch.stop()
        }

        @Test func `the containers of a deleted Pod are gone from its machine`() async throws {
            let probe = try await cluster.deployProbes()[0]
            let id = try #require(probe.containers.first?.containerID)
                .replacing("containerd://", with: "")
            #expect(try await cluster.containers(of: probe.node).contains(id))
            let deleted = try await cluster.kubectl("delete", "pod", probe.name)
            #expect(deleted.succeeded, "\(deleted)")
            try await eventually("the container is removed") {
                try await !cluster.containers(of: probe.node).contains(id)
            }
        }

        @Test func `a Pod whose CNI record a power cut has emptied can be deleted`() async throws {
            let probe = try await cluster.deployProbes()[0]
            let script = "truncate --size 0 --no-create /var/lib/cni/results/podmesh-*"
            #expect(try await cluster.inside(probe.node, "sh", "-c", script).succeeded)
            let deleted = try await cluster.kubectl("delete", "pod", probe.name)
            #expect(deleted.succeeded, "\(deleted)")
            try await eventually("its sandbox is gone") {
                let listed = try await cluster.inside(
                    probe.node, "ctr", "--namespace", "k8s.io", "containers", "list", "--quiet",
                    #"labels."io.kubernetes.pod.name"==\#(probe.name)"#)
                return listed.succeeded && listed.lines.isEmpty
            }
        }

        @Test func `describe, logs and exec answer as kubectl's users expect`() async throws {
            try await cluster.applyExample("subdomain")
            try await cluster.apply(
                """
                apiVersion: v1
                kind: Pod
                metadata: {name: talker}
                spec:
                  terminationGracePeriodSeconds: 0
                  containers:
                    - name: talker
                      image: busybox
                      command: [sh, -c, "echo first; echo second >&2; exec sleep 3600"]
                """)
            for name in ["busybox2", "talker"] {
                try await eventually("\(name) runs") {
                    try await cluster.pod(name).isRunning
                }
            }
            let parts = ["Status:           Running", "Scheduled", "Pulled", "Created", "Started"]
            try await eventually("describe shows \(parts)") {
                let described = try await cluster.kubectl("describe", "pod", "busybox2")
                guard parts.allSatisfy({ described.output.contains($0) }) else {
                    throw Failed("\(described)")
                }
                return true
            }
            try await eventually("both streams are in the log") {
                let logs = try await cluster.kubectl("logs", "talker")
                guard logs.lines.sorted() == ["first", "second"] else { throw Failed("\(logs)") }
                return true
            }
            let tail = try await cluster.kubectl("logs", "talker", "--tail=1")
            #expect(tail.lines.count == 1, "\(tail)")

            #expect(try await cluster.exec("busybox2", "hostname").output == "busybox-2\n")
            let text = (1...2_000).map { "line \($0)\n" }.joined()
            let echoed = try await cluster.exec("busybox2", "cat", input: text)
            #expect(echoed.output == text && echoed.succeeded)
            let failed = try await cluster.exec("busybox2", "sh", "-c", "echo oh >&2; exit 7")
            #expect(failed.status == 7, "\(failed)")
            #expect(failed.errors.hasPrefix("oh\n") && failed.output.isEmpty, "\(failed)")
            let missing = try await cluster.exec("busybox2", "no-such-program")
            #expect(missing.status != 0 && missing.errors.contains("no-such-program"), "\(missing)")
        }

        @Test func `ordinary mishaps heal without a person`() async throws {
            try await cluster.passChecks(of: "mishaps")
        }

        @Test func `every machine answers for every name`() async throws {
            try await cluster.applyExample("subdomain")
            try await cluster.deployWeb()
            let web = try await cluster.kubectl(
                "get", "service", "web", "--output", "jsonpath={.spec.clusterIP}").trimmed
            var address = ""
            try await eventually("busybox2 runs") {
                let pod = try await cluster.pod("busybox2")
                address = pod.status.podIP ?? ""
                return pod.isRunning
            }
            let zone = "svc.cluster.local"
            let headless = "default-subdomain.default.\(zone)"
            let host = "busybox-2.\(headless)"
            let answers: [(question: [String], wanted: [String])] = [
                ([host], [address]),
                (["busybox-2.default-subdomain"], [address]),
                (["busybox-2.default-subdomain.default"], [address]),
                ([headless], [address]),
                (["+tcp", host], [address]),
                (["10-244-1-5.default.pod.cluster.local"], ["10.244.1.5"]),
                (["SRV", "_foo._tcp.\(headless)"], ["0 100 1234 \(host)."]),
                (["-x", address], ["\(host)."]),
                (["web.default.\(zone)"], [web]),
                (["nobody.default.\(zone)"], []),
            ]
            for machine in cluster.names {
                for (question, wanted) in answers {
                    try await eventually("\(machine) answers \(question) with \(wanted)") {
                        let found = try await cluster.dig(machine, question)
                        guard found == wanted else { throw Failed("\(found)") }
                        return true
                    }
                }
            }
            let answer = try await cluster.exec(
                "busybox2", "nslookup", "busybox-2.default-subdomain")
            #expect(answer.succeeded && answer.output.contains("Address: \(address)"), "\(answer)")
        }

        @Test func `every Pod reaches every Pod and every Service`() async throws {
            let pods = try await cluster.deployProbes()
            try await cluster.change("delete", "service", "probe-1", "--ignore-not-found")
            let exposed = try await cluster.kubectl(
                "expose", "pod", "probe-1", "--port=80", "--target-port=8080", "--selector",
                "app=probe")
            #expect(exposed.succeeded, "\(exposed)")
            let service = try await cluster.kubectl(
                "get", "service", "probe-1", "--output", "jsonpath={.spec.clusterIP}").trimmed
            for from in pods {
                for to in pods {
                    let address = try to.address()
                    try await expectPage("http://\(address):8080/", from: from, of: [to.node])
                }
                for host in [service, "probe-1.default"] {
                    try await expectPage("http://\(host)/", from: from, of: cluster.names)
                }
            }
        }

        /// A container runs a little before its server listens, and a Service is known to the
        /// leader before all machines lead to it.
        private func expectPage(
            _ url: String, from pod: PodState, of machines: [String]
        ) async throws {
            try await eventually("\(pod.name) gets \(url) from one of \(machines)") {
                let page = try await cluster.exec(pod.name, "timeout", "3", "wget", "-qO-", url)
                guard machines.contains(page.trimmed) else { throw Failed("\(page)") }
                return true
            }
        }
    }
}
