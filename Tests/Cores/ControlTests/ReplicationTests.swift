import Base
import Control
import JSON
import Objects
import Testing

@Suite struct ReplicationTests {
    private static let key = ObjectKey(.replicationControllers, namespace: "default", name: "web")

    private static func running(replicas: Int64 = 2) -> ControlHarness {
        var cluster = ControlHarness.cluster()
        let document = ControlHarness.workload(
            .replicationControllers, replicas: replicas, with: [("selector", ["app": "web"])])
        cluster.user { $0.must(.create(.replicationControllers, document)) }
        cluster.settle()
        return cluster
    }

    @Test func aReplicationControllerKeepsItsPods() {
        var cluster = Self.running()
        #expect(cluster.pods().count == 2)
        let owners = Set(cluster.pods().map { $0.metadata.controller?.kind })
        #expect(owners == ["ReplicationController"])
        let status = cluster.api[Self.key]?["status"] ?? [:]
        #expect(status["readyReplicas"]?.integer == 2)
        #expect(status["observedGeneration"]?.integer == 1)
        let pod = cluster.pods()[0]
        cluster.user { $0.must(.patch(pod.key, ["metadata": ["labels": ["app": "other"]]])) }
        cluster.settle()
        #expect(cluster.api[pod.key].map(Pod.init)?.metadata.controller == nil)
        #expect(cluster.pods().count == 2)
        cluster.user { $0.must(.patch(Self.key, ["spec": ["replicas": 1]])) }
        cluster.settle()
        #expect(cluster.pods().count == 1)
    }

    @Test func aPodThatSomebodyElseDeletedIsNoFailure() throws {
        var cluster = Self.running()
        cluster.user { $0.must(.patch(Self.key, ["spec": ["replicas": 1]])) }
        let victim = try #require(cluster.leaving.first)
        cluster.user { $0.remove(victim) }
        cluster.settle()
        #expect(cluster.pods().count == 1)
        #expect(cluster.events("FailedDelete").isEmpty)
    }

    @Test func aPodGoesWhereMostOfAllSetsOfItsOwnerAre() {
        var cluster = ControlHarness.cluster(machines: 2)
        cluster.user { api in
            let map: JSON = ["metadata": ["name": "owner", "namespace": "default"]]
            let owner = api.must(.create(.configMaps, map))["metadata"]?["uid"] ?? ""
            for (name, pods) in [("a", ["a-1": "machine-1", "a-2": "machine-2"]),
                ("b", ["b-1": "machine-2"])]
            {
                var set = ControlHarness.workload(.replicaSets, name, replicas: 1)
                set[path: ["metadata", "ownerReferences"]] = ControlHarness.controller(
                    "ConfigMap", in: "v1", "owner", uid: owner)
                let uid = api.must(.create(.replicaSets, set))["metadata"]?["uid"] ?? ""
                for (pod, node) in pods {
                    var document = LifecycleTests.pod(pod, on: node)
                    document[path: ["metadata", "labels"]] = ["app": .string(name)]
                    document[path: ["metadata", "ownerReferences"]] = ControlHarness.controller(
                        "ReplicaSet", in: "apps/v1", name, uid: uid)
                    api.must(.create(.pods, document))
                }
            }
        }
        cluster.settle()
        #expect(cluster.api.all(.pods).map { Pod($0).name } == ["a-1", "b-1"])
    }

    @Test func whoIsBeingDeletedStillCountsItsPods() {
        var cluster = Self.running()
        let held: JSON = ["metadata": ["finalizers": ["example.com/hold"]]]
        cluster.user { api in
            for pod in api.all(.pods) { api.must(.patch(Pod(pod).key, held)) }
        }
        cluster.user { $0.must(.delete(Self.key, propagation: .foreground)) }
        cluster.settle()
        #expect(cluster.api.all(.pods).count == 2)
        #expect(cluster.api[Self.key]?["status"]?["replicas"] == 0)
    }

    /// Which of some Pods stay when a ReplicaSet gives up all but one. All are on one machine.
    private static func survivors(_ pods: [(name: String, changes: JSON)]) -> [String] {
        var cluster = ControlHarness.cluster(machines: 1)
        cluster.run(for: .minutes(30))
        cluster.user { api in
            let set = ControlHarness.workload(.replicaSets, replicas: 1)
            let uid = api.must(.create(.replicaSets, set))["metadata"]?["uid"] ?? ""
            for (name, changes) in pods {
                var document = LifecycleTests.pod(name, on: "machine-1")
                document[path: ["metadata", "ownerReferences"]] = ControlHarness.controller(
                    "ReplicaSet", in: "apps/v1", "web", uid: uid)
                let key = Pod(api.must(.create(.pods, document))).key
                api.must(.patch(key, ["status": ["phase": "Running"]]))
                api.must(.patch(key, changes))
            }
        }
        cluster.settle()
        return cluster.pods().map(\.name)
    }

    private static func ready(minutesAgo minutes: Int64, restarts: Int64 = 0) -> JSON {
        let since = WallTime(seconds: 1_700_000_000 + (30 - minutes) * 60).rfc3339
        return [
            "status": [
                "conditions": [
                    ["type": "Ready", "status": "True", "lastTransitionTime": .string(since)]
                ],
                "containerStatuses": [["restartCount": .integer(restarts)]],
            ]
        ]
    }

    @Test func whoHasBeenReadyForLongStays() {
        let (old, new) = (Self.ready(minutesAgo: 25), Self.ready(minutesAgo: 1))
        #expect(Self.survivors([("a", new), ("b", old), ("c", new)]) == ["b"])
        #expect(Self.survivors([("a", [:]), ("b", new)]) == ["b"])
    }

    @Test func amongPodsOfAboutTheSameAgeRestartsDecide() {
        let (old, new) = (Self.ready(minutesAgo: 25, restarts: 1), Self.ready(minutesAgo: 24))
        #expect(Self.survivors([("a", old), ("b", new)]) == ["b"])
        #expect(Self.survivors([("a", new), ("b", old)]) == ["a"])
    }

    @Test func whatCannotBeMadeShowsAsACondition() {
        var cluster = Self.running()
        cluster.api.podsMax = 2
        cluster.user { $0.must(.patch(Self.key, ["spec": ["replicas": 3]])) }
        cluster.run(for: .seconds(2))
        let condition = cluster.condition("ReplicaFailure", of: Self.key)
        #expect(condition?.reason == "FailedCreate")
        #expect(condition?.message == "exceeded quota")
        cluster.user { $0.must(.patch(Self.key, ["spec": ["replicas": 2]])) }
        cluster.run(for: .seconds(60))
        #expect(cluster.api[Self.key]?["status"]?["conditions"] == nil)
    }
}
