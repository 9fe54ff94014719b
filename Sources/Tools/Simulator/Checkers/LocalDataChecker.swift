import Base
import JSON
import Objects

/// No Pod leaves its data behind before Kubernetes would: a `hostPath` below ``root`` is used on
/// another node only after its own has been out of service for five minutes.
struct LocalDataChecker {
    static let root: String = "/srv/"
    /// Five minutes, by the fastest clock that a node may have.
    private static let patience: Span = .seconds(265)

    /// By path, the machine that has the data, and when that was last in service.
    private var homes: [String: (machine: Int, servedAt: Instant?)] = [:]
    private var nextLook: Instant = .zero

    func isDue(at now: Instant) -> Bool { now >= nextLook && !homes.isEmpty }

    /// - Parameter isInService: nil for a machine that has left the cluster for good.
    mutating func look(at now: Instant, isInService: (Int) -> Bool?) {
        nextLook = now + .seconds(1)
        homes = homes.compactMapValues { home in
            guard let serves = isInService(home.machine) else { return nil }
            let servedAt: Instant = serves ? now : home.servedAt ?? now
            return now - servedAt < Self.patience ? (home.machine, servedAt) : nil
        }
    }

    mutating func noteStart(
        of container: VirtualRuntime.Container, on machine: VirtualMachine
    ) -> String? {
        for path in container.dataPaths {
            if homes[path] == nil { homes[path] = (machine.number, nil) }
            guard homes[path]?.machine != machine.number else { continue }
            return "\(container.podName) starts on \(machine.name) without its data in \(path)"
        }
        return nil
    }
}

extension World {
    func checkLocalData() {
        let ready: [String] = Convergence(self).objects(.nodes).map(Node.init)
            .filter(\.isReady).map(\.name)
        let (machines, hasLeader) = (machines, leader != nil)
        checkers.localData.look(at: now) { number in
            let machine: VirtualMachine = machines[number]
            guard !machine.isLost else { return nil }
            return hasLeader && machine.isRunning && ready.contains(machine.name.text)
        }
    }
}

extension SimulatedCluster {
    /// A ReplicaSet with its data in a `hostPath`, which may stay down with its node.
    func startLocalDataLoad() {
        var set: JSON = Requests.deployment("local", replicas: 1, image: "busybox")
        set["kind"] = "ReplicaSet"
        set[path: ["spec", "template", "spec", "volumes"]] = [
            ["name": "data", "hostPath": ["path": .string(LocalDataChecker.root + "local")]]
        ]
        set[path: ["spec", "template", "spec", "containers"]] = [
            [
                "name": "main", "image": "busybox", "command": ["sh", "-c", "httpd -f"],
                "volumeMounts": [["name": "data", "mountPath": "/data"]],
            ]
        ]
        let path: String = "/apis/apps/v1/namespaces/\(Requests.namespace)/replicasets"
        create([namespaceObject, (path, set)])
    }
}
