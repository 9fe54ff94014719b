import Base
import Control
import JSON
import Objects
import Testing

@Suite struct LeaseReleaseTests {
    private var cluster = ControlHarness.cluster()
    private let key = ObjectKey(.leases, namespace: "default", name: "lock")
    private var lease: Lease { Lease(cluster.api[key] ?? [:]) }
    private static let stopped: JSON = [
        "phase": "Failed",
        "conditions": [
            ["type": "PodReadyToStartContainers", "status": "False"],
            ["type": "ContainersReady", "status": "False", "reason": "PodFailed"],
        ],
    ]

    /// The one Pod of a workload, which holds the Lease.
    private mutating func holder(_ kind: Resource, seconds: JSON = 60) throws -> (Pod, String) {
        cluster.must(.create(kind, ControlHarness.workload(kind, replicas: 1)))
        cluster.settle()
        let pod = try #require(cluster.pods().first)
        var lease = Lease([
            "metadata": ["name": "lock", "namespace": "default"],
            "spec": [
                "holderIdentity": "one", "leaseDurationSeconds": seconds, "leaseTransitions": 3,
                "renewTime": .string(cluster.start.rfc3339Micro),
            ],
        ])
        lease.recordedRenewal = LeaseRenewal(by: pod, holder: "one", at: cluster.start)
        cluster.must(.create(.leases, lease.json))
        return (pod, try #require(pod.nodeName))
    }

    @Test(arguments: [false, true])
    mutating func `a fenced Pod's Lease is released when its node's lease has ended`(
        isForceDeleted: Bool
    ) throws {
        let (pod, node) = try holder(.statefulSets)
        cluster.fail(node)
        if isForceDeleted { cluster.user { $0.must(.delete(pod.key, gracePeriodSeconds: 0)) } }
        cluster.run(for: .milliseconds(5_990))
        #expect(lease.holder == "one")
        cluster.run(for: .milliseconds(100))
        #expect(lease.holder == "" && lease.durationSeconds == 1)
        #expect(lease.json["spec"]?["leaseTransitions"] == 3)
        #expect(
            cluster.events("LeaseReleased")
                == ["Released the Lease because its holder, Pod default/web-0, was fenced"])
    }

    @Test mutating func `a node that returns in time keeps its Pod's Lease`() throws {
        let (_, node) = try holder(.statefulSets)
        cluster.fail(node)
        cluster.run(for: .seconds(5))
        cluster.recover(node)
        cluster.run(for: .seconds(30))
        #expect(lease.holder == "one")
    }

    @Test mutating func `a new leader counts from the contact that it knows`() throws {
        let (_, node) = try holder(.statefulSets)
        cluster.fail(node)
        cluster.run(for: .seconds(5))
        cluster.lead()
        cluster.run(for: .seconds(10))
        cluster.fail(node)
        cluster.run(for: .seconds(5))
        #expect(lease.holder == "one")
        cluster.run(for: .seconds(2))
        #expect(lease.holder == "")
    }

    @Test mutating func `a replica that is replaced and evicted may still run`() throws {
        let (pod, node) = try holder(.replicaSets)
        cluster.must(.patch(pod.key, ["metadata": ["finalizers": ["example.com/hold"]]]))
        cluster.fail(node)
        cluster.run(for: .minutes(6))
        #expect(cluster.api[pod.key].map(Pod.init)?.isBeingDeleted == true)
        cluster.must(.patch(pod.key, ["status": ["phase": "Failed"]]))
        cluster.must(.patch(pod.key, ["metadata": ["finalizers": .null]]))
        cluster.lead()
        cluster.run(for: .seconds(10))
        #expect(cluster.api[pod.key] == nil && lease.holder == "one")
    }

    @Test mutating func `a force-deleted Pod may still run, whatever becomes of its namesake`()
        throws
    {
        let (pod, node) = try holder(.statefulSets)
        cluster.must(.delete(pod.key, gracePeriodSeconds: 0))
        cluster.run(for: .seconds(2))
        cluster.user { $0.must(.patch(pod.key, ["status": Self.stopped])) }
        cluster.fail(node)
        cluster.run(for: .seconds(30))
        #expect(lease.holder == "one")
    }

    @Test mutating func `the kubelet's word counts also if the Pod is removed in the same step`()
        throws
    {
        let (pod, _) = try holder(.replicaSets)
        cluster.user {
            $0.must(.patch(pod.key, ["status": Self.stopped]))
            $0.remove(pod.key)
        }
        // The first write meets a conflict.
        cluster.user { [key] in $0.must(.patch(key, ["metadata": ["labels": ["a": "b"]]])) }
        cluster.run(for: .seconds(2))
        #expect(lease.holder == "")
    }

    @Test(
        arguments: [["holderIdentity": "two"], ["renewTime": "2030-01-01T00:00:00.000000Z"]]
            as [JSON])
    mutating func `a renewal through an older server overtakes the release`(spec: JSON) throws {
        let (pod, _) = try holder(.replicaSets)
        cluster.user { $0.must(.patch(pod.key, ["status": Self.stopped])) }
        cluster.user { [key] in $0.must(.patch(key, ["spec": spec])) }
        cluster.run(for: .seconds(10))
        #expect(lease.holder != "" && cluster.events("LeaseReleased").isEmpty)
    }

    @Test(arguments: [
        (Resource.replicaSets, 60, true), (.replicaSets, 5, false), (.statefulSets, 60, false),
    ])
    mutating func `the forecast names a wait that fencing would shorten`(
        kind: Resource, seconds: Int, waits: Bool
    ) throws {
        let (_, node) = try holder(kind, seconds: .integer(Int64(seconds)))
        let images: JSON = [["names": ["docker.io/library/1:latest"]]]
        for name in cluster.alive {
            cluster.must(.patch(ObjectKey(.nodes, name: name), ["status": ["images": images]]))
        }
        let row = FailoverForecast(
            cluster.api.objects.map { ($0.key, StoredObject($0.value)) }, alive: cluster.alive,
            voters: cluster.alive.sorted(), configuration: ControlHarness.configuration()
        ).loss(of: node)["workloads"]?[0]
        #expect(row?["cause"]?.string == (waits ? "lease" : nil))
        guard waits else { return }
        #expect(
            row?["reason"]?.string?.hasSuffix("60 s for its Lease default/lock to expire") == true)
        #expect(row?["fix"] == "annotate the Pod template with podmesh.io/failover=fence")
    }
}
