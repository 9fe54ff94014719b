import APIServer
package import Base
package import JSON
package import Objects

/// A world with the usual work, and words for what a test does with it.
package final class SimulatedCluster {
    package let world: World
    private var creators: [Int] = []
    private var isOver = false

    package init(_ world: World) { self.world = world }

    /// Starts the first machine, then lets the others join; true when all are one cluster.
    package func form(within limit: Span = .seconds(20)) -> Bool {
        world.boot(0)
        world.run(for: .milliseconds(300))
        for number in world.machines.indices.dropFirst() {
            world.boot(number)
            world.run(for: world.random.span(from: .zero, to: .milliseconds(100)))
        }
        return world.run(within: limit, lookingEach: .milliseconds(100)) {
            Convergence(world).pending() == nil
        }
    }

    /// A Deployment; returns when it is acknowledged and at full strength.
    package func deploy(
        _ name: String, replicas: Int, image: String = "busybox", within limit: Span = .seconds(20)
    ) -> Bool {
        create([
            namespaceObject,
            (
                Requests.deployments,
                Requests.deployment(name, replicas: replicas, image: image)
            ),
        ])
        return world.run(within: limit) { isCreated && isAtFullStrength }
    }

    /// The same with a StatefulSet.
    package func deployNumbered(
        _ name: String, replicas: Int, within limit: Span = .seconds(20)
    ) -> Bool {
        create([
            namespaceObject,
            (Requests.statefulSets, Requests.statefulSet(name, replicas: replicas)),
        ])
        return world.run(within: limit) { isCreated && isAtFullStrength }
    }

    /// The usual work of a simulation: Deployments that are scaled, a StatefulSet, registers that
    /// are written and read, and watches.
    package func startLoad(registers count: Int = 3) {
        let names = (0..<count).map { "register-\($0)" }
        world.workload.context.patience = world.plan.clientPause > 1 ? 20 : 1
        create([
            namespaceObject,
            (
                Requests.deployments,
                Requests.deployment("web", replicas: 6, image: "busybox")
            ),
            (
                Requests.deployments,
                Requests.deployment("pulled", replicas: 2, image: "httpd")
            ),
            (Requests.statefulSets, Requests.statefulSet("numbered", replicas: 3)),
            (Requests.services, Requests.service("web", clusterIP: nil)),
            (Requests.services, Requests.service("pulled", clusterIP: "None")),
            (Requests.networkPolicies, Requests.networkPolicy("pulled", from: "web")),
        ])
        let isOver = { [unowned self] in self.isOver }
        for name in names { world.add(RegisterWriter(name, isOver: isOver)) }
        for _ in 0..<2 { world.add(RegisterReader(names, isOver: isOver)) }
        for _ in 0..<2 { world.add(Watcher()) }
        let groups = [KeyGroup("alone-a", keys: 1), KeyGroup("alone-b", keys: 1)]
        let pause = [20, 100, 400][world.workload.context.random.below(3)]
        for number in 0..<4 {
            let mine = groups + [KeyGroup("three", keys: 3)]
            world.add(KeyValueClient(number, mine, pauseMax: pause, isOver: isOver))
        }
        world.add(Scaler("pulled", replicasMax: 6, isOver: isOver))
        for number in 0..<2 { world.add(PodClient(number, isOver: isOver)) }
    }

    /// Deletes the Pods with CSI volumes now and then.
    func moveVolumes() {
        let isOver = { [unowned self] in self.isOver }
        world.add(PodDeleter(applications: Self.volumeApplications, isOver: isOver))
    }

    /// No client begins anything new.
    package func endLoad() {
        isOver = true
        world.wakeClients()
    }

    /// Waits until the cluster is at rest and stays so for a second.
    package func settle(within limit: Span = .seconds(60)) -> Bool {
        let end = world.now + limit
        while world.now < end {
            let isAtRest = world.run(
                within: end - world.now, lookingEach: .milliseconds(200)
            ) {
                isCreated && Convergence(world).pending() == nil
            }
            guard isAtRest else { return false }
            world.run(for: .seconds(1))
            if world.violation == nil, Convergence(world).pending() == nil { return true }
        }
        return false
    }

    /// All that was asked for with ``deploy(_:replicas:image:within:)`` is acknowledged.
    package var isCreated: Bool {
        creators.allSatisfy { (world.workload.clients[$0] as? Creator)?.isDone ?? true }
    }

    /// What is missing, in words.
    package var pending: String { world.violation ?? Convergence(world).pending() ?? "nothing" }

    package var isAtFullStrength: Bool {
        Convergence(world).workloads(duringFailover: true) == nil
    }

    /// The stored objects of a type, as the leader has them.
    package func objects(_ resource: Resource) -> [JSON] { Convergence(world).objects(resource) }

    /// Creates objects in the namespace `default`, or outside of any; true when all are there.
    package func create(_ objects: [(Resource, JSON)]) -> Bool {
        create(
            objects.map { resource, body in
                let root = resource.group.isEmpty ? "/api" : "/apis"
                let scope = resource.isNamespaced ? "/namespaces/default" : ""
                return ("\(root)/\(resource.apiVersion)\(scope)/\(resource.plural)", body)
            })
        return world.run(within: .seconds(20)) { isCreated }
    }

    /// Sends a merge patch until it is acknowledged, while the world goes on.
    package func patch(_ path: String, _ patch: JSON) {
        let type: String = "application/merge-patch+json"
        world.add(RepeatedRequest(request: Requests.write(.patch, path, patch, contentType: type)))
    }

    /// Does what an operator must do about Pods on lost nodes. Returns whether there were any.
    func forceDeleteUnfencedPods() -> Bool {
        let names: [String] = objects(.events).filter { $0["reason"] == "VolumeNotDetached" }
            .compactMap { $0["involvedObject"]?["name"]?.string } + abandonedPods
        for name in names {
            let query: String = "gracePeriodSeconds=0&fieldSelector=metadata.name%3D\(name)"
            world.add(RepeatedRequest(request: Requests.delete(Requests.pods, query: query)))
        }
        return !names.isEmpty
    }

    var namespaceObject: (path: String, body: JSON) {
        (
            "/api/v1/namespaces",
            [
                "apiVersion": "v1", "kind": "Namespace",
                "metadata": ["name": .string(Requests.namespace)],
            ]
        )
    }

    func create(_ objects: [(path: String, body: JSON)]) {
        creators.append(world.workload.clients.count)
        world.add(Creator(objects))
    }
}
