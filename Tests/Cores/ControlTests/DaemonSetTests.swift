import Base
import Control
import JSON
import Objects
import Testing

@Suite struct DaemonSetTests {
    private static let key = ObjectKey(.daemonSets, namespace: "default", name: "web")

    private static func running(
        seed: UInt64 = 1, rolling: JSON = ["maxUnavailable": 1, "maxSurge": 0],
        selector: JSON? = nil
    ) -> ControlHarness {
        var cluster = ControlHarness.cluster(seed: seed)
        let strategy: JSON = ["type": "RollingUpdate", "rollingUpdate": rolling]
        var document = ControlHarness.workload(.daemonSets, with: [("updateStrategy", strategy)])
        if let selector {
            document[path: ["spec", "template", "spec", "nodeSelector"]] = selector
        }
        cluster.user { $0.must(.create(.daemonSets, document)) }
        cluster.settle()
        return cluster
    }

    private static func setImage(_ image: String, _ cluster: inout ControlHarness) {
        cluster.user { $0.must(.patch(key, ControlHarness.image(image))) }
        cluster.settle()
    }

    private static func status(_ cluster: ControlHarness, _ name: String) -> Int64? {
        cluster.api[key]?["status"]?[name]?.integer
    }

    @Test func everyNodeHasOnePod() {
        var cluster = Self.running()
        #expect(cluster.spread() == ["machine-1": 1, "machine-2": 1, "machine-3": 1])
        #expect(Self.status(cluster, "desiredNumberScheduled") == 3)
        #expect(Self.status(cluster, "numberReady") == 3)
        #expect(Self.status(cluster, "numberAvailable") == 3)
        #expect(Self.status(cluster, "updatedNumberScheduled") == 3)
        let keys = cluster.pods()[0].tolerations.map(\.key)
        #expect(keys.contains("node.kubernetes.io/unschedulable"))
        cluster.addMachine("machine-4")
        cluster.settle()
        #expect(cluster.spread()["machine-4"] == 1)
        let first = cluster.pods()[0].key
        cluster.user { $0.must(.delete(first)) }
        cluster.settle()
        #expect(cluster.spread().values.allSatisfy { $0 == 1 })
        #expect(cluster.pods().count == 4)
    }

    @Test func podsKnowTheGenerationOfTheirTemplate() {
        var cluster = Self.running()
        #expect(cluster.pods()[0].metadata.labels["pod-template-generation"] == nil)
        let annotations: JSON = ["deprecated.daemonset.template.generation": "2"]
        cluster.user { api in
            api.must(.patch(Self.key, ["metadata": ["annotations": annotations]]))
            for pod in api.all(.pods) { api.must(.delete(Pod(pod).key)) }
        }
        cluster.settle()
        let labels = cluster.pods().map { $0.metadata.labels["pod-template-generation"] }
        #expect(labels == ["2", "2", "2"])
    }

    @Test func aLostMachinesPodIsNotReady() {
        var cluster = Self.running()
        cluster.fail("machine-2")
        cluster.run(for: .seconds(6))
        cluster.settle()
        #expect(cluster.spread() == ["machine-1": 1, "machine-3": 1])
        #expect(Self.status(cluster, "numberReady") == 2)
        #expect(cluster.pods().count == 3)
        #expect(cluster.events("NodeNotReady").contains("Node is not ready"))
    }

    @Test func labelsOfNodesChooseWhereItRuns() {
        var cluster = Self.running(selector: ["color": "blue"])
        #expect(cluster.pods().isEmpty)
        let node = ObjectKey(.nodes, name: "machine-2")
        cluster.user { $0.must(.patch(node, ["metadata": ["labels": ["color": "blue"]]])) }
        cluster.settle()
        #expect(cluster.spread() == ["machine-2": 1])
        cluster.user { $0.must(.patch(node, ["metadata": ["labels": ["color": "green"]]])) }
        cluster.settle()
        #expect(cluster.pods().isEmpty)
        #expect(Self.status(cluster, "desiredNumberScheduled") == 0)
    }

    @Test func aCordonedNodeKeepsItsPodAndATaintedOneGetsNone() {
        var cluster = Self.running()
        let taint: JSON = [["key": "gpu", "effect": "NoSchedule"]]
        cluster.user {
            $0.must(
                .patch(ObjectKey(.nodes, name: "machine-1"), ["spec": ["unschedulable": true]]))
            $0.must(.patch(ObjectKey(.nodes, name: "machine-2"), ["spec": ["taints": taint]]))
        }
        cluster.settle()
        #expect(cluster.pods().count == 3)
        for pod in cluster.pods() { cluster.user { $0.must(.delete(pod.key)) } }
        cluster.settle()
        #expect(cluster.spread() == ["machine-1": 1, "machine-3": 1])
    }

    @Test func aPodThatFailedIsMadeAnew() {
        var cluster = Self.running()
        let first = cluster.pods().map(\.key)
        let pod = cluster.pods()[0]
        cluster.user { _ = try? $0.patch(pod.key, ["status": ["phase": "Failed"]]) }
        cluster.run(for: .seconds(1))
        #expect(cluster.api[pod.key] == nil)
        cluster.settle()
        #expect(cluster.pods().count == 3)
        // One that its machine refuses comes again and again, so it waits.
        let fresh = cluster.pods().first { !first.contains($0.key) }
        guard let refused = fresh else {
            Issue.record("no Pod is new")
            return
        }
        let status: JSON = ["phase": "Failed", "reason": "OutOfcpu"]
        cluster.user { _ = try? $0.patch(refused.key, ["status": status]) }
        cluster.run(for: .milliseconds(500))
        #expect(cluster.api[refused.key]?["metadata"]?["deletionTimestamp"] == nil)
        cluster.run(for: .seconds(4))
        cluster.settle()
        #expect(cluster.api[refused.key] == nil)
    }

    @Test(arguments: 1...4 as ClosedRange<UInt64>)
    func aNewTemplateTakesOneNodeAfterTheOther(_ seed: UInt64) {
        var cluster = Self.running(seed: seed)
        cluster.check = { cluster in
            #expect(cluster.pods().filter(\.isReady).count >= 2)
        }
        Self.setImage("2", &cluster)
        #expect(cluster.pods().count == 3)
        #expect(cluster.pods().allSatisfy { $0.containers[0].image == "2" })
        #expect(Self.status(cluster, "updatedNumberScheduled") == 3)
    }

    @Test func aSurgeMakesTheNewPodFirst() {
        var cluster = Self.running(rolling: ["maxUnavailable": 0, "maxSurge": 1])
        // The next Pods are younger by the clock of the API, which counts seconds.
        cluster.run(for: .seconds(2))
        cluster.check = { cluster in
            #expect(Self.status(cluster, "numberReady") == 3)
            #expect(Set(cluster.pods().filter(\.isReady).compactMap(\.nodeName)).count == 3)
        }
        Self.setImage("2", &cluster)
        #expect(cluster.pods().allSatisfy { $0.containers[0].image == "2" })
        #expect(cluster.pods().count == 3)
    }

    @Test func goingBackRestartsOnlyWhatWasMovedOn() {
        var cluster = Self.running()
        let names = Set(cluster.pods().map(\.metadata.name))
        cluster.user { $0.must(.patch(Self.key, ControlHarness.image("bad"))) }
        cluster.run(for: .milliseconds(40))
        Self.setImage("1", &cluster)
        let kept = names.intersection(cluster.pods().map(\.metadata.name))
        #expect(kept.count >= 2)
        let revisions = cluster.api.all(.controllerRevisions)
        #expect(revisions.compactMap { $0["revision"]?.integer }.sorted() == [2, 3])
    }

    @Test(arguments: [(0, 2), (1, 3)] as [(Int64, Int)])
    func onlyASurgeDoesNotWaitForThePodThatGoes(_ surge: Int64, _ count: Int) {
        var cluster = Self.running(
            rolling: ["maxUnavailable": .integer(1 - surge), "maxSurge": .integer(surge)])
        let pod = cluster.pods()[0].key
        cluster.user { api in
            api.must(.patch(pod, ["metadata": ["finalizers": ["example.com/log"]]]))
            api.must(.delete(pod))
        }
        cluster.run(for: .milliseconds(40))
        #expect(cluster.pods().count == count)
        // One that has ended holds nobody up, though somebody holds it.
        cluster.settle()
        #expect(cluster.api[pod] != nil)
        #expect(cluster.pods().count == 3)
    }

    @Test(arguments: [0, 1] as [Int64])
    func aNewTemplateTakesPodsFromWhereThereMayBeNoMore(_ surge: Int64) {
        var cluster = Self.running(
            rolling: ["maxUnavailable": .integer(1 - surge), "maxSurge": .integer(surge)])
        let taint: JSON = [["key": "gpu", "effect": "NoSchedule"]]
        cluster.user {
            $0.must(.patch(ObjectKey(.nodes, name: "machine-2"), ["spec": ["taints": taint]]))
        }
        cluster.settle()
        #expect(cluster.pods().count == 3)
        Self.setImage("2", &cluster)
        #expect(cluster.spread() == ["machine-1": 1, "machine-3": 1])
        #expect(cluster.pods().allSatisfy { $0.containers[0].image == "2" })
    }
    @Test func aRevisionWithoutASuccessorEndsNothing() {
        var cluster = Self.running()
        let revision = cluster.api.all(.controllerRevisions)[0]["metadata"]?["name"]?.string
        let key = ObjectKey(.controllerRevisions, namespace: "default", name: revision ?? "")
        cluster.user { $0.must(.patch(key, ["revision": .integer(.max)])) }
        Self.setImage("2", &cluster)
        #expect(cluster.pods().allSatisfy { $0.containers.first?.image == "2" })
    }
}
