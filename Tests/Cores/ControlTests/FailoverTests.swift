import Base
import Control
import JSON
import Objects
import Testing

/// Replace early, evict late: a Deployment of three on three nodes, of which `machine-1` fails.
@Suite struct FailoverTests {
    private static let key = ObjectKey(.deployments, namespace: "default", name: "web")

    private func running(
        replicas: Int64 = 3, _ fields: JSON = [:], strategy: JSON? = nil,
        in cluster: ControlHarness = .cluster()
    ) -> ControlHarness {
        var cluster = cluster
        var deployment = ControlHarness.deployment(replicas: replicas)
        for (name, value) in fields.object ?? [:] {
            deployment[path: ["spec", "template", "spec", name]] = value
        }
        if let strategy { deployment[path: ["spec", "strategy"]] = strategy }
        cluster.user { $0.must(.create(.deployments, deployment)) }
        cluster.settle()
        return cluster
    }

    private func names(_ cluster: ControlHarness, on node: String? = nil) -> Set<String> {
        Set(cluster.pods().filter { node == nil || $0.nodeName == node }.map(\.name))
    }

    private static func toleration(_ key: String, _ seconds: Int64) -> JSON {
        Toleration(ofNoExecute: "node.kubernetes.io/\(key)", seconds: seconds).json
    }

    private static func antiAffinity(_ topologyKey: JSON) -> JSON {
        let term: JSON = [
            "topologyKey": topologyKey, "labelSelector": ["matchLabels": ["app": "web"]],
        ]
        return [
            "affinity": [
                "podAntiAffinity": ["requiredDuringSchedulingIgnoredDuringExecution": [term]]
            ]
        ]
    }

    @Test func `a replica is replaced at once, and evicted 30 s later`() throws {
        var cluster = running()
        let original = try #require(names(cluster, on: "machine-1").first)
        cluster.fail("machine-1")
        cluster.run(for: .seconds(1))
        #expect(cluster.pods().compactMap(\.replaces) == [original])
        #expect(cluster.pods().filter { !$0.isReady }.map(\.name) == [original])
        let status = cluster.api[Self.key]?["status"]
        #expect(status?["replicas"] == 3 && status?["availableReplicas"] == 3)
        cluster.run(for: .seconds(28))
        #expect(names(cluster).count == 4)
        cluster.run(for: .seconds(2))
        #expect(cluster.api.all(.pods).count == 3 && !names(cluster).contains(original))
    }

    @Test(arguments: [false, true])
    func `a node that returns keeps its Pods`(changesLeader: Bool) {
        var cluster = running(replicas: 6)
        let before = names(cluster)
        cluster.fail("machine-1")
        cluster.run(for: .seconds(20))
        if changesLeader { cluster.lead() }
        cluster.run(for: .seconds(5))
        #expect(names(cluster).count == 8)
        cluster.recover("machine-1")
        cluster.run(for: .seconds(2))
        #expect(names(cluster) == before)
        #expect(cluster.api.createdPods == 8)
    }

    @Test func `a change of leader does not delay the eviction`() {
        var cluster = running()
        cluster.fail("machine-1")
        cluster.run(for: .seconds(20))
        cluster.lead()
        cluster.run(for: .seconds(11))
        #expect(names(cluster, on: "machine-1").isEmpty)
    }

    @Test func `the replacement stays until the original is Ready, for five minutes at most`() {
        for becomesReady in [true, false] {
            var cluster = running()
            let original = cluster.pods().filter { $0.nodeName == "machine-1" }
            cluster.fail("machine-1")
            cluster.run(for: .seconds(5))
            cluster.recover("machine-1", restoringPods: false)
            cluster.run(for: .minutes(4))
            #expect(names(cluster).count == 4)
            for pod in original where becomesReady { cluster.setReady(pod.key) }
            cluster.run(for: becomesReady ? .seconds(1) : .seconds(61))
            #expect(cluster.pods().map(\.isReady) == [true, true, true])
            #expect(names(cluster).isSuperset(of: original.map(\.name)) == becomesReady)
        }
    }

    @Test func `a node whose clock is behind has as long to make its Pods Ready`() {
        var cluster = running()
        cluster.fail("machine-1")
        cluster.run(for: .seconds(5))
        let ready: JSON = [
            "type": "Ready", "status": "True", "lastTransitionTime": "2020-01-01T00:00:00Z",
        ]
        cluster.recover("machine-1", restoringPods: false)
        let node = ObjectKey(.nodes, name: "machine-1")
        cluster.user { $0.must(.patch(node, ["status": ["conditions": [ready]]])) }
        cluster.run(for: .seconds(5))
        #expect(names(cluster, on: "machine-1").count == 1)
    }

    @Test(arguments: ["2020-01-01T00:00:00Z", "2040-01-01T00:00:00Z"] as [JSON])
    func `a wrong clock does not shorten the wait for a live node that is not Ready`(time: JSON) {
        var cluster = ControlHarness.cluster()
        let spec: JSON = ["tolerations": [Self.toleration("not-ready", 300)]]
        cluster.user { $0.must(.create(.pods, LifecycleTests.pod("bare", on: "machine-1", spec))) }
        cluster.run(for: .seconds(600))
        cluster.silenceKubelet(of: "machine-1")
        let taint: JSON = [
            "key": "node.kubernetes.io/not-ready", "effect": "NoExecute", "timeAdded": time,
        ]
        let patch: JSON = [
            "spec": ["taints": [taint]],
            "status": ["conditions": [["type": "Ready", "status": "False"]]],
        ]
        cluster.user { $0.must(.patch(ObjectKey(.nodes, name: "machine-1"), patch)) }
        cluster.run(for: .seconds(298))
        #expect(cluster.api.all(.pods).map { Pod($0).isBeingDeleted } == [false])
        cluster.run(for: .seconds(3))
        #expect(cluster.api.all(.pods).allSatisfy { Pod($0).isBeingDeleted })
    }

    @Test func `without a Ready replacement the original stays for 300 s`() {
        var cluster = running(in: .cluster(cpu: "100m"))
        cluster.fail("machine-1")
        cluster.run(for: .seconds(298))
        #expect(names(cluster).count == 4 && names(cluster, on: "machine-1").count == 1)
        cluster.run(for: .seconds(3))
        #expect(names(cluster).count == 3 && names(cluster, on: "machine-1").isEmpty)
    }

    @Test func `a replacement whose node fails is replaced in turn`() throws {
        var cluster = running(replicas: 1)
        let first = try #require(cluster.pods().first)
        cluster.fail(first.nodeName ?? "")
        cluster.run(for: .seconds(2))
        cluster.fail(cluster.pods().first(where: \.isReady)?.nodeName ?? "")
        cluster.run(for: .seconds(2))
        #expect(cluster.pods().count == 3 && cluster.pods().count(where: \.isReady) == 1)
        cluster.recover(first.nodeName ?? "")
        cluster.run(for: .seconds(2))
        #expect(names(cluster) == [first.name])
    }

    @Test(
        arguments: [
            ["nodeSelector": ["kubernetes.io/hostname": "machine-1"]], ["nodeName": "machine-1"],
            antiAffinity("kubernetes.io/hostname"),
        ] as [JSON])
    func `a replica that can run nowhere else gets no replacement`(_ fields: JSON) {
        var cluster = running(fields)
        let before = names(cluster)
        cluster.fail("machine-1")
        cluster.run(for: .seconds(290))
        #expect(names(cluster) == before)
    }

    @Test func `the original's anti-affinity does not keep its replacement out of its zone`() {
        var nodes = ControlHarness.cluster(machines: 2)
        for name in ["machine-1", "machine-2"] {
            let patch: JSON = ["metadata": ["labels": ["zone": "a"]]]
            nodes.user { $0.must(.patch(ObjectKey(.nodes, name: name), patch)) }
        }
        var cluster = running(replicas: 1, Self.antiAffinity("zone"), in: nodes)
        cluster.fail(cluster.pods().first?.nodeName ?? "")
        cluster.run(for: .seconds(1))
        #expect(cluster.pods().filter(\.isReady).compactMap(\.replaces).count == 1)
    }

    @Test func `a Recreate Deployment never has two Pods for one replica`() {
        var cluster = running(strategy: ["type": "Recreate"])
        let before = names(cluster)
        cluster.fail("machine-1")
        cluster.run(for: .seconds(10))
        #expect(names(cluster) == before)
        cluster.user { $0.must(.patch(Self.key, ControlHarness.image("2"))) }
        cluster.run(for: .seconds(280))
        #expect(cluster.pods().isEmpty, "the old version may still run")
        cluster.run(for: .seconds(15))
        #expect(cluster.pods().map(\.isReady) == [true, true, true])
    }

    @Test(arguments: [("ReadWriteOnce", 1), ("ReadWriteMany", 2)])
    func `only a volume for many nodes is shared with a replacement`(mode: String, count: Int) {
        var nodes = ControlHarness.cluster()
        let size: JSON = ["storage": "1Gi"]
        let volume: JSON = ["accessModes": [.string(mode)], "capacity": size]
        let claim: JSON = ["accessModes": [.string(mode)], "resources": ["requests": size]]
        nodes.user { api in
            api.must(.create(.persistentVolumes, ["metadata": ["name": "nfs"], "spec": volume]))
            let metadata: JSON = ["name": "data", "namespace": "default"]
            api.must(.create(.persistentVolumeClaims, ["metadata": metadata, "spec": claim]))
        }
        let volumes: JSON = [["name": "data", "persistentVolumeClaim": ["claimName": "data"]]]
        var cluster = running(replicas: 1, ["volumes": volumes], in: nodes)
        cluster.fail(cluster.pods().first?.nodeName ?? "")
        cluster.run(for: .seconds(10))
        #expect(cluster.pods().count == count)
    }

    @Test func `a rolling update completes while a node is down`() {
        var cluster = running()
        cluster.fail("machine-1")
        cluster.run(for: .seconds(1))
        cluster.user { $0.must(.patch(Self.key, ControlHarness.image("2"))) }
        cluster.run(for: .seconds(10))
        #expect(cluster.pods().map { $0.containers[0].image } == ["2", "2", "2"])
        #expect(cluster.condition("Progressing", of: Self.key)?.reason == "NewReplicaSetAvailable")
        cluster.run(for: .seconds(21))
        #expect(cluster.api.all(.pods).count == 3, "the terminating original is gone")
    }

    @Test(arguments: [0, 60, 300] as [Int64])
    func `a Pod's own toleration decides alone`(seconds: Int64) {
        var cluster = running(["tolerations": [Self.toleration("unreachable", seconds)]])
        let before = names(cluster)
        cluster.fail("machine-1")
        if seconds > 0 {
            cluster.run(for: .seconds(seconds - 2))
            #expect(names(cluster) == before)
        }
        cluster.run(for: .seconds(3))
        #expect(names(cluster).count == 3 && names(cluster, on: "machine-1").isEmpty)
    }

    @Test(arguments: [0, 60] as [Int64])
    func `so does a configured default`(seconds: Int64) {
        var configuration = ControlHarness.configuration()
        configuration.defaultTolerationSeconds = seconds
        var cluster = running(in: .cluster(configuration: configuration))
        cluster.fail("machine-1")
        cluster.run(for: .seconds(2))
        #expect(names(cluster).count == 3)
        #expect(names(cluster, on: "machine-1").isEmpty == (seconds == 0))
        cluster.run(for: .seconds(seconds))
        #expect(names(cluster).count == 3 && names(cluster, on: "machine-1").isEmpty)
    }

    @Test(arguments: [0, 300] as [Int64])
    func `bare and finished Pods stay for 300 s, whichever version admitted them`(seconds: Int64) {
        var cluster = ControlHarness.cluster()
        let tolerations: JSON = [
            Self.toleration("not-ready", seconds), Self.toleration("unreachable", seconds),
        ]
        for name in ["bare", "done"] {
            let pod = LifecycleTests.pod(name, on: "machine-1", ["tolerations": tolerations])
            cluster.user { $0.must(.create(.pods, pod)) }
        }
        cluster.settle()
        let done = ObjectKey(.pods, namespace: "default", name: "done")
        cluster.user { $0.must(.patch(done, ["status": ["phase": "Succeeded"]])) }
        cluster.fail("machine-1")
        cluster.run(for: .seconds(298))
        #expect(cluster.api.all(.pods).map { Pod($0).phase } == ["Running", "Succeeded"])
        cluster.run(for: .seconds(3))
        #expect(cluster.api.all(.pods).isEmpty)
    }

    @Test func `an old taint evicts nothing from a node that is back`() {
        var cluster = running(strategy: ["type": "Recreate"])
        let before = names(cluster)
        cluster.fail("machine-1")
        cluster.run(for: .seconds(2))
        cluster.feed(.stopped)
        cluster.run(for: .minutes(10))
        cluster.recover("machine-1")
        cluster.lead()
        cluster.run(for: .seconds(5))
        #expect(names(cluster) == before)
    }

    @Test func `a replacement preempts nothing for 30 s`() {
        var cluster = running(replicas: 1, ["priority": 10], in: .cluster(machines: 2, cpu: "100m"))
        let node = cluster.pods().first?.nodeName ?? ""
        let filler = ControlHarness.deployment("filler", replicas: 1)
        cluster.user { $0.must(.create(.deployments, filler)) }
        cluster.settle()
        cluster.fail(node)
        cluster.run(for: .seconds(28))
        #expect(cluster.events("Preempted").isEmpty)
        cluster.run(for: .seconds(4))
        #expect(cluster.events("Preempted").count == 1)
        #expect(cluster.pods().map(\.isReady) == [true])
    }

    @Test func `a disruption budget counts each replica once`() {
        var cluster = running()
        let budget = ObjectKey(.podDisruptionBudgets, namespace: "default", name: "web")
        let spec: JSON = ["minAvailable": 3, "selector": ["matchLabels": ["app": "web"]]]
        let metadata: JSON = ["name": "web", "namespace": "default"]
        cluster.user { $0.must(.create(budget.resource, ["metadata": metadata, "spec": spec])) }
        cluster.settle()
        cluster.check = { #expect($0.api[budget]?["status"]?["disruptionsAllowed"] == 0) }
        cluster.fail("machine-1")
        cluster.run(for: .seconds(5))
        // Its kubelet may report the Pod before the Node.
        for pod in cluster.pods() where !pod.isReady { cluster.setReady(pod.key) }
        cluster.run(for: .milliseconds(100))
        cluster.recover("machine-1")
        cluster.run(for: .seconds(5))
        #expect(cluster.api[budget]?["status"]?["currentHealthy"] == 3)
    }

    @Test func `a template cannot make its Pods replacements`() {
        var cluster = ControlHarness.cluster()
        var set = ControlHarness.workload(.replicaSets, replicas: 1)
        set[path: ["spec", "template", "metadata", "annotations", Pod.replacesAnnotation]] = "x"
        cluster.user { $0.must(.create(.replicaSets, set)) }
        cluster.settle()
        #expect(cluster.pods().map(\.replaces) == [nil])
    }
}
