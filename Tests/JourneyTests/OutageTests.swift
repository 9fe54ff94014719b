import Foundation
import Testing

extension JourneyTests {
    /// A node that is cut off, frozen, restarted or overloaded keeps its work.
    @Suite(.serialized, .running(.shared)) struct Outages {
        let cluster = Cluster.shared

        /// Each test has a new cluster: false verdicts make the next ones slower for minutes.
        init() async throws { try await cluster.up() }

        private static let onThird = "nodeSelector: {kubernetes.io/hostname: machine-3}"

        private static func workload(_ kind: String, _ name: String, _ fields: String) -> String {
            let selector = kind == "Job" ? "" : "selector: {matchLabels: {app: \(name)}}, "
            return """
                apiVersion: \(kind == "Job" ? "batch" : "apps")/v1
                kind: \(kind)
                metadata: {name: \(name)}
                spec: {\(selector)\(fields)}
                """
        }

        /// Six replicas and a database on all nodes; on the third a bare Pod, a Job that may not
        /// fail and a Deployment that can run nowhere else. Returns their containers.
        func deploy() async throws -> [String] {
            let job = Cluster.idleTemplate(app: "once", "restartPolicy: Never, \(Self.onThird)")
            let (web, pinned) = (
                Cluster.idleTemplate(app: "web"), Cluster.idleTemplate(app: "pinned", Self.onThird)
            )
            let bare = """
                apiVersion: v1
                kind: Pod
                metadata: {name: bare, labels: {test: outage}}
                spec:
                  \(Self.onThird)
                  containers: [{name: main, image: busybox, command: [sleep, "3600"]}]
                """
            try await cluster.apply(
                [
                    Cluster.database(replicas: 3), bare,
                    Self.workload("Deployment", "web", "replicas: 6, template: \(web)"),
                    Self.workload("Job", "once", "backoffLimit: 0, template: \(job)"),
                    Self.workload("Deployment", "pinned", "template: \(pinned)"),
                ].joined(separator: "\n---\n"))
            let containers = try await running()
            try #require(Set(try await cluster.pods("app=db").map(\.node)).count == 3)
            return containers
        }

        /// A StatefulSet without volumes, with a Pod on each node. Returns their containers.
        func deployMovable() async throws -> [String] {
            let template = Cluster.idleTemplate(app: "movable").replacing("outage", with: "fence")
            try await cluster.apply(
                Self.workload("StatefulSet", "movable", "replicas: 3, template: \(template)"))
            return try await cluster.runningContainers("app=movable", count: 3)
        }

        func running() async throws -> [String] {
            try await cluster.waitUntilAllReady()
            try await cluster.waitUntilStatusIsCurrent("test=outage")
            return try await cluster.runningContainers("test=outage", count: 12)
        }

        @Test func `a server that boots without a quorum starts its Pods, with DNS`() async throws {
            try await cluster.waitForVoters()
            try await cluster.applyExample("subdomain")
            _ = try await cluster.runningContainers("name=busybox", count: 1)
            let pod = try await cluster.pod("busybox2")
            for node in cluster.names { try await cluster.perform("kill", node) }
            try await cluster.perform("start", pod.node)
            try await eventually(within: .seconds(90), "the Pod responds at its name") {
                let found = try await cluster.dig(pod.node, ["busybox-2.default-subdomain"])
                try await cluster.shell(pod.node, "busybox ping -c 1 -W 1 \(found.first ?? "")")
                return try found == [pod.address()]
            }
            try await cluster.settle()
            try await cluster.waitUntilStatusIsCurrent("name=busybox")
            #expect(try await cluster.pod("busybox2").containers.map(\.restartCount) == [1])
        }

        @Test(arguments: [("partition", 2), ("pause", 3), ("partition", 10)])
        func `a short outage costs no container`(script: String, seconds: Int) async throws {
            let before = try await deploy()
            let finished = "done-\(script)-\(seconds)"
            try await cluster.change(
                "run", finished, "--image", "busybox", "--restart", "Never", "--overrides",
                #"{"spec": {"nodeName": "machine-3"}}"#, "--", "echo", "result")
            try await eventually("it has ended") {
                try await cluster.pod(finished).status.phase == "Succeeded"
            }
            let verdicts = try cluster.verdictCount()
            try await cluster.perform(script, "machine-3")
            try await Task.sleep(for: .seconds(seconds))
            try await eventually("there is a verdict") { try cluster.verdictCount() > verdicts }
            try await cluster.perform("heal")
            try await cluster.perform("resume", "machine-3")
            #expect(try await running() == before)
            #expect(try await cluster.kubectl("logs", finished).trimmed == "result")
        }

        /// The Jobs are suspended and no node suits the Pods, so they cost only the controllers.
        private func createCrowd() async throws {
            let pod = """
                {nodeSelector: {pool: none}, restartPolicy: Never, \
                containers: [{name: main, image: busybox}]}
                """
            let jobs = (0..<1_000).map {
                """
                apiVersion: batch/v1
                kind: Job
                metadata: {name: job-\($0)}
                spec: {suspend: true, template: {spec: \(pod)}}
                """
            }
            let pods = (0..<300).map {
                """
                apiVersion: v1
                kind: Pod
                metadata: {name: bare-\($0), labels: {app: bare-\($0)}}
                spec: \(pod)
                """
            }
            try await cluster.change("create", "namespace", "crowd")
            let result = try await cluster.kubectl(
                "create", "--namespace=crowd", "--validate=false", "--filename=-",
                input: (jobs + pods).joined(separator: "\n---\n"), timeout: .seconds(180))
            try #require(result.succeeded, "\(result)")
        }

        @Test func `among many objects, a leader's restart costs one election`() async throws {
            try await cluster.waitForVoters()
            let before = try await deployMovable()
            try await createCrowd()
            let leader = try await cluster.leader()
            let (term, verdicts) = (try await cluster.term(of: leader), try cluster.verdictCount())
            try await cluster.restartDaemonInOrder(of: leader)
            // The new leader's controllers visit every object, and a lease must have time to end.
            try await Task.sleep(for: .seconds(10))
            #expect(try await cluster.term(of: leader) == term + 1)
            #expect(try cluster.verdictCount() == verdicts)
            try await cluster.waitUntilStatusIsCurrent("app=movable")
            #expect(try await cluster.runningContainers("app=movable", count: 3) == before)
        }

        @Test func `without a quorum only a movable Pod is fenced`() async throws {
            _ = try await deploy()
            _ = try await deployMovable()
            let database = try #require(
                await cluster.pods("app=db").first { $0.node == "machine-3" })
            let movable = try #require(
                await cluster.pods("app=movable").first { $0.node == "machine-3" })
            for name in ["machine-1", "machine-2"] { try await cluster.perform("kill", name) }
            try await eventually("the log tells of the fencing") {
                try cluster.log(of: "machine-3").contains("default/\(movable.name) was fenced")
            }
            try await Task.sleep(for: .seconds(3))
            for name in ["machine-1", "machine-2"] { try await cluster.perform("start", name) }
            _ = try await running()
            #expect(try await cluster.pod(database.name).containers == database.containers)
            try await eventually("its status and an Event say so") {
                let status = try await cluster.pod(movable.name).containers.first
                let events = try await cluster.kubectl("events", "--for", "pod/\(movable.name)")
                return status?.ready == true && status?.lastState?.terminated?.reason == "Fenced"
                    && events.output.contains("Fenced") && !events.output.contains("SandboxChanged")
            }
        }

        @Test func `the virtual address stays through a change of leader`() async throws {
            try await cluster.waitForVoters()
            var holder = try await cluster.leader()
            // The holder loses its Raft links, but not gossip, until another node is elected. If
            // that outlasts its lease, the address moves too.
            try await eventually(within: .seconds(120), "another node than the holder leads") {
                holder = try #require(await cluster.virtualAddressHolders().first)
                guard try await cluster.leader() == holder else { return true }
                let other = try #require(cluster.names.first { $0 != holder })
                try await cluster.blockRaft(of: holder) {
                    try await eventually("another node is elected") {
                        try await cluster.status(of: other).raft.leader ?? holder != holder
                    }
                }
                try await cluster.waitUntilAllReady()
                return false
            }
            let watch = try cluster.startKubectl("get", "configmaps", "--watch", "--output", "name")
            try await eventually("it watches") { watch.output.contains("kube-root-ca.crt") }
            let leader = try await cluster.leader()
            try await cluster.perform("kill", leader)
            try await eventually("another node leads") { try await cluster.leader() != leader }
            try await cluster.change("create", "configmap", "after-election")
            try await eventually("the watch goes on") { watch.output.contains("after-election") }
            #expect(try await cluster.virtualAddressHolders() == [holder])
        }

        @Test func `a dead node's replicas are evicted after 30 s, the rest stays`() async throws {
            _ = try await deploy()
            let lost = try await cluster.pods("app=web").filter { $0.node == "machine-3" }
            try #require(!lost.isEmpty)
            let start = ContinuousClock.now
            try await cluster.perform("kill", "machine-3")
            try await eventually("six replicas run elsewhere") {
                try await cluster.pods("app=web").count { $0.isRunning && $0.node != "machine-3" }
                    == 6
            }
            #expect(try await cluster.pods("app=web").count == 6 + lost.count)
            try await eventually("the originals are evicted") {
                try await cluster.pods("app=web").count == 6
            }
            #expect(ContinuousClock.now - start > .seconds(29))
            let left = try await cluster.pods("test=outage").filter { $0.node == "machine-3" }
            #expect(left.count == 4 && left.allSatisfy { $0.metadata.deletionTimestamp == nil })
        }
    }

    /// Two nodes, of which the first is the only voter.
    @Suite(.serialized, .running(.pair)) struct TwoNodes {
        let cluster = Cluster.pair

        @Test func `the survivor keeps its database`() async throws {
            try await cluster.apply(Cluster.database(replicas: 2))
            _ = try await cluster.runningContainers("app=db", count: 2)
            let kept = try #require(await cluster.pods("app=db").first { $0.node == "machine-2" })
            try await cluster.perform("kill", "machine-1")
            try await Task.sleep(for: .seconds(8))
            try await cluster.settle()
            try await cluster.waitUntilStatusIsCurrent("app=db")
            _ = try await cluster.runningContainers("app=db", count: 2)
            #expect(try await cluster.pod(kept.name).containers == kept.containers)
        }

        @Test func `a PVC's data stays however podDirectory is spelled`() async throws {
            let edit = """
                ln -s podmesh /var/lib/link
                cd /etc/podmesh
                sed -i 's|^kubelet:|&\\n    podDirectory: /var/lib/link/pods/|' config.yaml
                """
            try #require(await cluster.inside("machine-2", "sh", "-ec", edit).succeeded)
            try await cluster.restartDaemonInOrder(of: "machine-2")
            try await cluster.apply(
                """
                apiVersion: v1
                kind: PersistentVolumeClaim
                metadata: {name: table}
                spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 10Mi}}}
                """)
            for expected in ["row", "row\nrow"] {
                try await cluster.apply(
                    """
                    apiVersion: v1
                    kind: Pod
                    metadata: {name: writer, labels: {app: writer}}
                    spec:
                      nodeSelector: {kubernetes.io/hostname: machine-2}
                      terminationGracePeriodSeconds: 1
                      volumes: [{name: data, persistentVolumeClaim: {claimName: table}}]
                      containers:
                        - name: main
                          image: busybox
                          command: [sleep, "3600"]
                          volumeMounts: [{name: data, mountPath: /data, subPath: db}]
                    """)
                _ = try await cluster.runningContainers("app=writer", count: 1)
                let rows = try await cluster.exec(
                    "writer", "sh", "-c", "echo row >>/data/table; cat /data/table")
                #expect(rows.trimmed == expected)
                #expect(try await cluster.kubectl("delete", "pod", "writer").succeeded)
            }
        }
    }
}
