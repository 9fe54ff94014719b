import APIResources
import Base
import JSON
import Objects
import Simulator
import Testing

/// Failover with images to pull, a registry that fails, and data on a node.
@Suite struct ApplicationScenarioTests {
    enum Shape: CaseIterable {
        case rolling, recreate, statefulSet
    }

    private let cluster: SimulatedCluster
    private var world: World { cluster.world }
    private var pods: [Pod] { cluster.objects(.pods).map(Pod.init) }

    init() throws {
        cluster = try #require(SimulatedCluster.formed(seed: 800))
        for image in ["app:1", "app:latest"] { world.publishImage(image, pullSeconds: 25) }
    }

    /// Starts one replica; returns its machine.
    private func start(
        _ shape: Shape, image: JSON = "busybox", hasData: Bool = false, annotations: JSON = [:]
    ) throws -> Int {
        let mounts: JSON = hasData ? [["name": "data", "mountPath": "/data"]] : []
        let pod: JSON = [
            "containers": [
                ["name": "c", "image": image, "command": ["sleep"], "volumeMounts": mounts]
            ],
            "volumes": [["name": "data", "hostPath": ["path": "/srv/db"]]],
        ]
        let metadata: JSON = ["labels": ["app": "app"], "annotations": annotations]
        var spec: JSON = [
            "selector": ["matchLabels": ["app": "app"]],
            "template": ["metadata": metadata, "spec": pod],
        ]
        if shape == .recreate { spec["strategy"] = ["type": "Recreate"] }
        let resource: Resource = shape == .statefulSet ? .statefulSets : .deployments
        let object: JSON = ["metadata": ["name": "app"], "spec": spec]
        try #require(cluster.create([(resource, object)]))
        try #require(cluster.settle(), "\(cluster.pending)")
        return try #require(world.liveContainers.firstIndex(of: 1))
    }

    private func hasEvent(_ reason: JSON) -> Bool {
        cluster.objects(.events).contains { $0["reason"] == reason }
    }

    @Test(arguments: Shape.allCases, ["app:1", "app:latest"] as [JSON])
    func `a failover needs no registry`(shape: Shape, image: JSON) throws {
        let home = try start(shape, image: image)
        world.run(for: .seconds(35))
        world.hit(.failRegistry(for: .minutes(10)))
        world.crash(home)
        let seconds: Int64 = (shape == .rolling ? 2 : 8) + (image == "app:1" ? 0 : 3)
        #expect(world.run(within: .seconds(seconds)) { cluster.isAtFullStrength })
        #expect(hasEvent("UsingPreviousImage") == (image != "app:1"))
    }

    @Test(arguments: Shape.allCases, [20, 320] as [Int64])
    func `a successor without its image gives way`(shape: Shape, seconds: Int64) throws {
        let home = try start(shape, image: "app:latest")
        world.hit(.failRegistry(for: .minutes(60)))
        world.crash(home)
        world.run(for: .seconds(seconds))
        #expect(world.liveContainerNames.isEmpty)
        world.boot(home)
        #expect(cluster.settle(within: .seconds(25)), "\(cluster.pending)")
        #expect(world.liveContainers(on: home) == 1)
    }

    @Test(arguments: Shape.allCases, [true, false])
    func `a Pod waits for its data, and says so`(shape: Shape, isOrderly: Bool) throws {
        let home = try start(shape, hasData: true)
        let before = pods.map(\.uid)
        if isOrderly {
            world.hit(.reboot(.machine(home), downFor: .seconds(60)))
        } else {
            world.crash(home)
        }
        world.run(for: .seconds(15))
        world.hit(.wrongClock(.leader, by: .minutes(20), for: .seconds(20)))
        world.run(for: .seconds(60))
        #expect(hasEvent("FailoverWaiting"))
        world.boot(home)
        #expect(cluster.settle(), "\(cluster.pending)")
        #expect(pods.map(\.uid) == before && pods[0].condition("Ready")?.reason == "")
    }

    @Test func `it does so when the whole cluster was shut down for a day`() throws {
        let home = try start(.rolling, hasData: true)
        let before = pods.map(\.uid)
        world.hit(.reboot(.machine(home), downFor: .seconds(40)))
        world.run(for: .seconds(15))
        world.hit(.longPowerOff(days: 1))
        world.run(for: .seconds(45))
        #expect(cluster.settle() && pods.map(\.uid) == before, "\(cluster.pending)")
    }

    @Test func `the checker reports a Pod that leaves its data`() throws {
        world.crash(
            try start(.rolling, hasData: true, annotations: ["podmesh.io/failover": "replace"]))
        world.run(for: .seconds(5))
        #expect(world.violation?.contains("without its data in /srv/db") == true)
    }

    @Test func `a Recreate Deployment moves during a partition, and never runs twice`() throws {
        let home = try start(.recreate)
        world.isolate(home)
        #expect(!world.run(within: .seconds(9)) { world.liveContainerNames.count > 1 })
        #expect(world.liveContainerNames.count == 1 && world.liveContainers(on: home) == 0)
    }

    @Test(arguments: [Shape.recreate, .statefulSet])
    func `a fenced Pod moves at a shutdown without the registry`(shape: Shape) throws {
        let home = try start(shape, image: "app:latest")
        world.run(for: .seconds(35))
        world.hit(.failRegistry(for: .minutes(10)))
        world.hit(.reboot(.machine(home), downFor: .minutes(1)))
        #expect(!world.run(within: .seconds(20)) { world.liveContainerNames.count > 1 })
        #expect(pods.map(\.isReady) == [true] && world.liveContainers(on: home) == 0)
    }

    @Test func `reboots in turn cost no replica, and leave none crowded or Failed`() throws {
        try #require(cluster.deploy("web", replicas: 6))
        for number in 0..<3 {
            world.hit(.reboot(.machine(number), downFor: .seconds(10)))
            #expect(!world.run(within: .seconds(25)) { world.liveContainerNames.count < 6 })
        }
        #expect(!world.run(within: .seconds(125)) { world.liveContainerNames.count < 6 })
        #expect(world.liveContainers == [2, 2, 2] && pods.count == 6, "\(cluster.pending)")
    }

    @Test func `no webhook is called on a dead node`() throws {
        let home = try start(.rolling)
        let service: JSON = ["selector": ["app": "app"], "ports": [["port": 443]]]
        let rule: JSON = [
            "apiGroups": [""], "apiVersions": ["v1"], "operations": ["CREATE"],
            "resources": ["pods"],
        ]
        let webhook: JSON = [
            "name": "a.example.com", "rules": [rule], "failurePolicy": "Ignore",
            "clientConfig": ["service": ["namespace": "default", "name": "app"]],
            "sideEffects": "None", "admissionReviewVersions": ["v1"],
        ]
        try #require(
            cluster.create([
                (.services, ["metadata": ["name": "app"], "spec": service]),
                (
                    .validatingWebhookConfigurations,
                    ["metadata": ["name": "a"], "webhooks": [webhook]]
                ),
            ]))
        world.run(for: .seconds(1))
        var hosts: [String] = []
        world.webhook = { call in
            hosts.append(call.host)
            return VirtualWebhook.refuse(call)
        }
        #expect(cluster.recoveryTime { world.crash(home) } != nil && hosts.isEmpty)
        #expect(cluster.deploy("web", replicas: 1) && hosts.count == 1)
    }
}
