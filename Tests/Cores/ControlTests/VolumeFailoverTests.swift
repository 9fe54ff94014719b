import Base
import Control
import JSON
import Objects
import Testing

/// Pods with an exclusive CSI volume on a node that fails.
@Suite struct VolumeFailoverTests {
    private var cluster = ControlHarness.withDriver()
    private var home = ""
    private var node: ObjectKey { ObjectKey(.nodes, name: home) }

    private mutating func start(
        _ resource: Resource = .replicaSets, spec: JSON = [:], annotation: JSON? = nil
    ) throws {
        var set = ControlHarness.workload(resource, replicas: 1)
        if let annotation {
            set[path: ["spec", "template", "metadata", "annotations"]] = [
                "podmesh.io/failover": annotation
            ]
        }
        set[path: ["spec", "template", "spec", "volumes"]] = ControlHarness.volumes("data")
        for (name, value) in spec.object ?? [:] {
            set[path: ["spec", "template", "spec", name]] = value
        }
        cluster.must(.create(resource, set))
        cluster.settle()
        home = try #require(cluster.pods().first?.nodeName)
        cluster.runAttacher()
        cluster.use(["data"], on: home)
    }

    private mutating func expectMove(after span: Span) throws {
        cluster.run(for: span - .milliseconds(10))
        #expect(cluster.attachedNodes == [home] && cluster.pods().map(\.nodeName) == [home])
        cluster.run(for: .milliseconds(300))
        cluster.runAttacher()
        let next = try #require(cluster.pods().first?.nodeName)
        #expect(next != home && cluster.attachedNodes == [next])
        #expect(cluster.listedVolumes(of: home).isEmpty)
    }

    @Test(arguments: [Resource.replicaSets, .statefulSets])
    mutating func `Pod and volume move when the lease has run out`(_ owner: Resource) throws {
        cluster.check = { cluster in
            let isFenced = cluster.pods().allSatisfy { $0.nodeName == nil || $0.fencedAfter != nil }
            #expect(isFenced && cluster.attachments.count <= 1)
        }
        try start(owner)
        cluster.fail(home)
        try expectMove(after: .seconds(6))
    }

    @Test(arguments: [(Node.watchdogAnnotation, 11), (Node.restartAnnotation, 36)])
    mutating func `a watchdog and a restart are waited for`(name: String, seconds: Int) throws {
        try start()
        cluster.must(.patch(node, ["metadata": ["annotations": [name: "true"]]]))
        cluster.fail(home)
        try expectMove(after: .seconds(Int64(seconds)))
    }

    @Test(arguments: [Resource.replicaSets, .statefulSets], [nil, "fence", "replace"] as [JSON?])
    mutating func `by default they wait for the node, whatever the Pod asks for`(
        owner: Resource, annotation: JSON?
    ) throws {
        cluster = .withDriver(revokesAccess: false)
        try start(owner, annotation: annotation)
        let pod = try #require(cluster.pods().first)
        #expect(pod.fencedAfter == nil && pod.isHeldByVolume)
        let row = FailoverForecast(
            cluster.api.objects.map { ($0.key, StoredObject($0.value)) }, alive: cluster.alive,
            voters: cluster.alive.sorted(), configuration: ControlHarness.configuration()
        ).loss(of: home)["workloads"]?[0]
        let command = "kubectl annotate csidriver disks.example.com podmesh.io/revokes-access=true"
        #expect(row?["class"] == "wait" && row?["fix"]?.string?.hasSuffix(command) == true)
        cluster.fail(home)
        cluster.run(for: .seconds(290))
        #expect(cluster.pods().map(\.uid) == [pod.uid])
        #expect(cluster.events("FailoverWaiting").contains { $0.contains(command) })
        // The node has not heard of this, and runs the Pod.
        cluster.declareRevocation("true")
        cluster.run(for: .minutes(20))
        #expect(cluster.attachedNodes == [home] && cluster.pod(named: pod.name)?.uid == pod.uid)
        let taint: JSON = ["key": "node.kubernetes.io/out-of-service", "effect": "NoExecute"]
        cluster.declareRevocation(.null)
        cluster.must(.patch(node, ["spec": ["taints": [taint]]]))
        cluster.runAttacher()
        let next = try #require(cluster.pods().first?.nodeName)
        #expect(next != home && cluster.attachedNodes == [next])
    }

    @Test(arguments: [true, false], [true, false])
    mutating func `a Pod that its node has fenced stays if nothing ends the node's writes`(
        isAttached: Bool, isNodeDeleted: Bool
    ) throws {
        cluster = .withDriver(["attachRequired": .bool(isAttached)])
        try start(.statefulSets)
        let pod = try #require(cluster.pods().first)
        #expect(pod.mobility == .movable)
        cluster.fail(home)
        cluster.declareRevocation("false")
        if isNodeDeleted { cluster.must(.delete(node)) }
        cluster.run(for: .minutes(20))
        #expect(cluster.pod(named: pod.name)?.uid == pod.uid)
        #expect(cluster.attachedNodes == (isAttached ? [home] : []))
    }

    @Test(arguments: [true, false])
    mutating func `a watchdog or a statement lets a running Pod move, once its node agrees`(
        hasWatchdog: Bool
    ) throws {
        cluster = .withDriver(revokesAccess: false)
        try start()
        if hasWatchdog {
            let annotations: JSON = [Node.watchdogAnnotation: "true"]
            cluster.must(.patch(node, ["metadata": ["annotations": annotations]]))
        } else {
            cluster.declareRevocation("true")
        }
        let pod = try #require(cluster.pods().first)
        #expect(pod.mobility == .pending)
        cluster.must(Mobility.movable.write(on: pod, at: "2026-01-01T00:00:00Z"))
        cluster.fail(home)
        try expectMove(after: .seconds(hasWatchdog ? 11 : 6))
    }

    @Test mutating func `without its Pod, such a volume is detached after six minutes`() throws {
        cluster = .withDriver(revokesAccess: false)
        try start()
        cluster.fail(home)
        cluster.removePod(try #require(cluster.pods().first).name)
        cluster.run(for: .minutes(6))
        #expect(cluster.attachedNodes == [home])
        cluster.run(for: .seconds(6))
        cluster.runAttacher()
        let next = try #require(cluster.pods().first?.nodeName)
        #expect(next != home && cluster.attachedNodes == [next])
    }

    @Test(arguments: [true, false], [true, false])
    mutating func `a StatefulSet Pod that writes to a shared or inline volume needs the statement`(
        isInline: Bool, revokesAccess: Bool
    ) throws {
        cluster = .withDriver(mode: "ReadWriteMany", revokesAccess: revokesAccess)
        let inline: JSON = [["name": "v", "csi": ["driver": .string(ControlHarness.driver)]]]
        let containers: JSON = [["name": "c", "volumeMounts": [["name": "v"]]]]
        try start(
            .statefulSets, spec: isInline ? ["volumes": inline, "containers": containers] : [:])
        cluster.fail(home)
        cluster.run(for: .minutes(1))
        #expect((cluster.pods().map(\.nodeName) == [home]) == !revokesAccess)
    }

    @Test mutating func `the built-in driver needs no statement`() throws {
        cluster = .cluster()
        let source: JSON = ["driver": "rbd.podmesh.io", "volumeHandle": "data"]
        let spec: JSON = [
            "accessModes": ["ReadWriteOnce"], "capacity": ["storage": "1Gi"], "csi": source,
            "storageClassName": "replicated",
        ]
        cluster.must(.create(.persistentVolumes, ["metadata": ["name": "data"], "spec": spec]))
        cluster.addClaim("data", className: "replicated")
        for name in cluster.alive.sorted() {
            let entry = CSINode.Driver(
                name: "rbd.podmesh.io", nodeID: name, topologyKeys: [], volumesMax: nil)
            let drivers: JSON = ["drivers": [entry.json]]
            cluster.must(.patch(ObjectKey(.csiNodes, name: name), ["spec": drivers]))
        }
        try start()
        cluster.fail(home)
        try expectMove(after: .seconds(6))
    }

    @Test mutating func `a deleted Node may have had both`() throws {
        try start()
        cluster.run(for: .seconds(10))
        cluster.fail(home)
        cluster.user { [node] in $0.must(.delete(node)) }
        try expectMove(after: .seconds(41))
    }

    @Test mutating func `deleting a lost Node detaches nothing from an unfenced Pod`() {
        home = "machine-1"
        cluster.addPod("backup", on: home)
        cluster.runAttacher()
        cluster.fail(home)
        cluster.must(.delete(node))
        cluster.run(for: .minutes(20))
        #expect(cluster.attachedNodes == [home] && cluster.events("VolumeNotDetached").count == 1)
        cluster.removePod("backup")
        #expect(cluster.attachedNodes.isEmpty)
    }

    @Test mutating func `the verdict alone detaches nothing, even without a Pod`() throws {
        try start()
        let set = ObjectKey(.replicaSets, namespace: "default", name: "web")
        cluster.must(.patch(set, ["spec": ["replicas": 0]]))
        cluster.settle()
        let name = try #require(MachineName(home))
        cluster.silenceKubelet(of: home)
        cluster.feed(.peerStatus(name, .failed, since: cluster.now))
        cluster.run(for: .minutes(10))
        cluster.feed(.contact(name, cluster.now))
        cluster.run(for: .milliseconds(5_990))
        #expect(cluster.attachedNodes == [home])
        cluster.run(for: .milliseconds(200))
        #expect(cluster.attachedNodes.isEmpty)
    }

    @Test(arguments: [true, false])
    mutating func `an unfenced Pod keeps the volume until the node is out of service`(
        isAttached: Bool
    ) throws {
        cluster = .withDriver(["attachRequired": .bool(isAttached)])
        try start()
        cluster.addPod("backup", on: home)
        cluster.fail(home)
        cluster.run(for: .minutes(20))
        #expect(cluster.pod(named: "backup")?.isBeingDeleted == true)
        #expect(cluster.attachedNodes == (isAttached ? [home] : []))
        #expect(cluster.pods().map(\.nodeName) == [nil])
        #expect(cluster.events("FailedScheduling").contains { $0.contains("may still write") })
        let taint: JSON = ["key": "node.kubernetes.io/out-of-service", "effect": "NoExecute"]
        cluster.must(.patch(node, ["spec": ["taints": [taint]]]))
        cluster.runAttacher()
        let next = try #require(cluster.pods().first?.nodeName)
        #expect(cluster.attachedNodes == (isAttached ? [next] : []))
    }

    @Test mutating func `a replica is pinned without the driver elsewhere, until its node agrees`()
        throws
    {
        for name in ["machine-1", "machine-2"] { cluster.register(on: name, isPresent: false) }
        try start()
        #expect(home == "machine-3" && cluster.pods().map(\.mobility) == [.pinned])
        cluster.register(on: "machine-1")
        #expect(cluster.pods().map(\.mobility) == [.pending])
        cluster.fail(home)
        cluster.run(for: .minutes(20))
        #expect(cluster.attachedNodes == [home] && cluster.events("Fenced").isEmpty)
    }

    @Test mutating func `a replica that another scheduler has bound waits for its node's word`() {
        var set = ControlHarness.workload(.replicaSets, replicas: 1)
        set[path: ["spec", "template", "spec", "volumes"]] = ControlHarness.volumes("data")
        set[path: ["spec", "template", "spec", "schedulerName"]] = "other"
        cluster.must(.create(.replicaSets, set))
        for pod in cluster.pods() { cluster.must(.bind(pod.key, uid: pod.uid, node: "machine-1")) }
        #expect(cluster.pods().map(\.mobility) == [.pending])
    }

    @Test mutating func `a replica with a shared volume is replaced early, and not fenced`() throws
    {
        cluster = .withDriver(mode: "ReadWriteMany")
        try start()
        cluster.fail(home)
        cluster.run(for: .seconds(1))
        #expect(cluster.attachedNodes.count == 2 && cluster.pods().map(\.mobility) == [nil, nil])
    }
}
