import Base
import Control
import JSON
import Objects
import Testing

@Suite struct DrainTests {
    private var cluster = ControlHarness.cluster()

    /// From then on no kubelet starts or stops a Pod.
    private mutating func deploy(_ kind: Resource = .replicaSets, replicas: Int64 = 1) -> [Pod] {
        let service: JSON = [
            "metadata": ["name": "web", "namespace": "default"],
            "spec": ["selector": ["app": "web"], "ports": [["port": 80, "targetPort": 80]]],
        ]
        cluster.must(.create(.services, service))
        cluster.must(.create(kind, ControlHarness.workload(kind, replicas: replicas)))
        cluster.settle()
        for name in cluster.alive { cluster.silenceKubelet(of: name) }
        return cluster.pods()
    }

    private mutating func evict(_ pod: Pod, reason: JSON = "EvictionByEvictionAPI") {
        let condition: JSON = [
            "type": "DisruptionTarget", "status": "True", "reason": reason,
            "lastTransitionTime": .string(cluster.wall.rfc3339),
        ]
        cluster.user {
            $0.must(.patch(pod.key, ["status": ["conditions": [condition]]]))
            $0.must(.delete(pod.key))
        }
        cluster.run(for: .milliseconds(300))
    }

    private func waits(_ pod: Pod) -> Bool { Pod(cluster.api[pod.key] ?? [:]).awaitsReplacement }

    private var readyEndpoints: [String] {
        cluster.api.all(.endpointSlices).flatMap { $0["endpoints"]?.array ?? [] }
            .filter { $0["conditions"]?["ready"] == true }
            .compactMap { $0["targetRef"]?["name"]?.string }
    }

    @Test mutating func `a sole replica stays in its Service until its replacement is Ready`()
        throws
    {
        let old = try #require(deploy().first)
        evict(old)
        #expect(waits(old) && readyEndpoints == [old.name])
        let new = try #require(cluster.pods().first)
        cluster.must(.patch(new.key, ["status": ["phase": "Running", "podIP": "10.244.9.9"]]))
        cluster.setReady(new.key)
        cluster.run(for: .milliseconds(100))
        #expect(!waits(old) && readyEndpoints == [new.name])
    }

    @Test mutating func `it stays while the daemon of its node restarts`() throws {
        let old = try #require(deploy().first)
        evict(old)
        cluster.stopDaemon(of: try #require(old.nodeName))
        cluster.run(for: .seconds(2))
        #expect(waits(old) && readyEndpoints == [old.name])
    }

    @Test mutating func `replicas wait only once the last one is evicted`() {
        let pods = deploy(replicas: 2)
        evict(pods[0])
        #expect(!waits(pods[0]) && readyEndpoints == [pods[1].name])
        evict(pods[1])
        #expect(waits(pods[0]) && waits(pods[1]))
    }

    @Test(arguments: ["StatefulSet", "no room", "no Service", "preempted"])
    mutating func `a Pod does not wait where that buys nothing`(situation: String) throws {
        let pod = try #require(
            deploy(situation == "StatefulSet" ? .statefulSets : .replicaSets).first)
        for node in cluster.api.all(.nodes) where situation == "no room" {
            cluster.must(.patch(Node(node).key, ["spec": ["unschedulable": true]]))
        }
        if situation == "no Service" {
            cluster.must(.delete(ObjectKey(.services, namespace: "default", name: "web")))
        }
        evict(
            pod,
            reason: situation == "preempted" ? "PreemptionByScheduler" : "EvictionByEvictionAPI")
        #expect(!waits(pod) && readyEndpoints.isEmpty)
    }
}
