import Base
import Control
import JSON
import Objects
import Testing

@Suite struct DisruptionTests {
    private static let key = ObjectKey(.podDisruptionBudgets, namespace: "default", name: "b")

    private static func running(_ bound: String, _ value: JSON) -> ControlHarness {
        var cluster = DeploymentTests.running(replicas: 4)
        cluster.user { $0.must(.create(.podDisruptionBudgets, budget(bound, value))) }
        cluster.settle()
        return cluster
    }

    /// An object, and a budget that lets one of its Pods go.
    private static func guarding(_ resource: Resource, _ document: JSON) -> ControlHarness {
        var cluster = ControlHarness.cluster()
        cluster.user { api in
            api.must(.create(resource, document))
            api.must(.create(.podDisruptionBudgets, budget("maxUnavailable", 1)))
        }
        cluster.settle()
        return cluster
    }

    private static func budget(_ bound: String, _ value: JSON) -> JSON {
        [
            "apiVersion": "policy/v1", "kind": "PodDisruptionBudget",
            "metadata": ["name": "b", "namespace": "default"],
            "spec": [
                "selector": ["matchLabels": ["app": "web"]], .init(stringLiteral: bound): value,
            ],
        ]
    }

    @Test(arguments: [
        ("minAvailable", JSON.integer(3), 3 as Int64, 1 as Int64),
        ("minAvailable", .string("70%"), 3, 1), ("maxUnavailable", .string("50%"), 2, 2),
        ("maxUnavailable", .integer(0), 4, 0), ("minAvailable", .integer(9), 9, 0),
    ])
    func whatMayGoIsCounted(_ bound: String, _ value: JSON, _ desired: Int64, _ allowed: Int64) {
        let cluster = Self.running(bound, value)
        let status = cluster.api[Self.key]?["status"] ?? [:]
        #expect(status["expectedPods"]?.integer == 4)
        #expect(status["currentHealthy"]?.integer == 4)
        #expect(status["desiredHealthy"]?.integer == desired)
        #expect(status["disruptionsAllowed"]?.integer == allowed)
        #expect(status["observedGeneration"]?.integer == 1)
        let condition = status["conditions"]?[0]
        let reason = allowed > 0 ? "SufficientPods" : "InsufficientPods"
        #expect(condition?["reason"]?.string == reason)
    }

    @Test func anEvictionThatWasGrantedCountsUntilItsTimeIsOver() {
        var cluster = Self.running("minAvailable", 2)
        let name = cluster.pods()[0].metadata.name
        let time = JSON.string(cluster.wall.rfc3339)
        cluster.user {
            $0.must(
                .patch(Self.key, ["status": ["disruptedPods": ["gone": time]]]))
            var granted: JSON = [:]
            granted[name] = time
            $0.must(.patch(Self.key, ["status": ["disruptedPods": granted]]))
        }
        cluster.settle()
        var status = cluster.api[Self.key]?["status"] ?? [:]
        #expect(status["disruptionsAllowed"]?.integer == 1)
        #expect(status["disruptedPods"]?.object?.count == 1)
        cluster.run(for: .minutes(3))
        status = cluster.api[Self.key]?["status"] ?? [:]
        #expect(status["disruptionsAllowed"]?.integer == 2)
        #expect(status["disruptedPods"] == nil)
        #expect(
            cluster.events("NotDeleted")
                == ["Pod was expected by PDB default/b to be deleted but it wasn't"])
    }

    @Test func aBudgetWithoutPodsSaysSo() {
        var cluster = ControlHarness.cluster()
        cluster.user { $0.must(.create(.podDisruptionBudgets, Self.budget("minAvailable", 1))) }
        cluster.settle()
        #expect(cluster.events("NoPods") == ["No matching pods found"])
        #expect(cluster.api[Self.key]?["status"]?["disruptionsAllowed"] == 0)
    }

    @Test func podsWithoutAControllerAreNamedWhereTheirNumberIsAShare() {
        var pod = SchedulerTests.pod("bare")
        pod[path: ["metadata", "labels"]] = ["app": "web"]
        var cluster = Self.guarding(.pods, pod)
        #expect(cluster.api[Self.key]?["status"]?["disruptionsAllowed"] == 0)
        let message = cluster.events("UnmanagedPods").first ?? ""
        let selector =
            "&LabelSelector{MatchLabels:map[string]string{app: web,},"
            + "MatchExpressions:[]LabelSelectorRequirement{},}"
        #expect(message.contains("(selector: \(selector)) were found to be unmanaged."))
        // One that has ended counts as long as it is there.
        cluster.user { api in
            api.must(.patch(Pod(pod).key, ["status": ["phase": "Succeeded"]]))
            api.must(
                .patch(Self.key, ["spec": ["maxUnavailable": .null, "minAvailable": 1]]))
        }
        cluster.settle()
        #expect(cluster.api[Self.key]?["status"]?["expectedPods"] == 1)
        #expect(cluster.api[Self.key]?["status"]?["currentHealthy"] == 1)
    }

    @Test func podsOfADaemonSetMayNotGoWhileTheirNumberIsAShare() {
        var cluster = Self.guarding(.daemonSets, ControlHarness.workload(.daemonSets))
        #expect(cluster.pods().count == 3)
        let status = cluster.api[Self.key]?["status"]
        let message = "daemonsets.apps does not implement the scale subresource"
        #expect(status?["disruptionsAllowed"] == 0)
        #expect(status?["conditions"]?[0]?["reason"] == "SyncFailed")
        #expect(status?["conditions"]?[0]?["message"]?.string == message)
        #expect(
            cluster.events("CalculateExpectedPodCountFailed")
                == ["Failed to calculate the number of expected pods: \(message)"])
        cluster.user {
            $0.must(
                .patch(Self.key, ["spec": ["maxUnavailable": .null, "minAvailable": 1]]))
        }
        cluster.settle()
        #expect(cluster.api[Self.key]?["status"]?["disruptionsAllowed"] == 2)
    }

    @Test func aPodThatWasToGoAndDidNotIsToldToStay() {
        var cluster = DeploymentTests.running(replicas: 1)
        let key = cluster.pods()[0].key
        let target: JSON = [
            "type": "DisruptionTarget", "status": "True", "reason": "EvictionByEvictionAPI",
            "lastTransitionTime": .string(cluster.wall.rfc3339),
        ]
        cluster.user {
            $0.must(.patch(key, ["status": ["conditions": [target]]], subresource: "status"))
        }
        func condition() -> Condition? {
            cluster.api[key].map(Pod.init)?.condition("DisruptionTarget")
        }
        cluster.run(for: .seconds(110))
        #expect(condition()?.isTrue == true)
        cluster.run(for: .seconds(11))
        #expect(condition()?.isTrue == false)
        #expect(condition()?.json["reason"] == nil)
    }

    @Test func podsWhoseControllerNobodyKnowsMayNotGo() {
        var pod = SchedulerTests.pod("bare")
        pod[path: ["metadata", "ownerReferences"]] = ControlHarness.controller(
            "Widget", in: "example.com/v1", "w")
        let condition = Self.guarding(.pods, pod).condition("DisruptionAllowed", of: Self.key)
        #expect(condition?.reason == "SyncFailed")
        #expect(condition?.message == "found no controllers for pod \"bare\"")
    }

    @Test func aReplicaSetOfAnotherControllerCountsItself() {
        var set = ControlHarness.workload(.replicaSets, replicas: 2)
        set[path: ["metadata", "ownerReferences"]] = ControlHarness.controller(
            "Rollout", in: "example.com/v1", "r")
        let cluster = Self.guarding(.replicaSets, set)
        #expect(cluster.api[Self.key]?["status"]?["disruptionsAllowed"] == 1)
    }
}
