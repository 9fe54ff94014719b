import Base
import Control
import JSON
import Objects
import Testing

@Suite struct LifecycleTests {
    static func pod(_ name: String, on node: String, _ spec: JSON = [:]) -> JSON {
        var pod = SchedulerTests.pod(name, spec)
        pod["spec"]?["nodeName"] = .string(node)
        return pod
    }

    static let unreachable = "node.kubernetes.io/unreachable"

    @Test func tolerationsDelayOrPreventEviction() {
        var cluster = ControlHarness.cluster(machines: 2)
        func tolerating(_ seconds: JSON?) -> JSON {
            var toleration: JSON = [
                "key": .string(Self.unreachable), "operator": "Exists", "effect": "NoExecute",
            ]
            toleration["tolerationSeconds"] = seconds
            return ["tolerations": [toleration]]
        }
        cluster.user { api in
            var now = Self.pod("now", on: "machine-1", tolerating(0))
            now["metadata"]?["managedFields"] = [["fieldsV1": ["f:spec": ["f:tolerations": [:]]]]]
            api.must(.create(.pods, now))
            api.must(.create(.pods, Self.pod("later", on: "machine-1", tolerating(30))))
            api.must(.create(.pods, Self.pod("never", on: "machine-1", tolerating(nil))))
        }
        cluster.settle()
        cluster.fail("machine-1")
        cluster.settle()
        func names() -> [String] { cluster.api.all(.pods).map { Pod($0).name } }
        #expect(names() == ["later", "never"])
        cluster.run(for: .seconds(40))
        #expect(names() == ["never"])
        #expect(
            cluster.events("TaintManagerEviction").sorted()
                == ["later", "now"].map { "Marking for deletion Pod default/\($0)" })
    }

    @Test func aDaemonThatStartsAgainCostsNoPod() {
        var cluster = ControlHarness.cluster(machines: 2)
        cluster.user { $0.must(.create(.pods, Self.pod("p", on: "machine-1"))) }
        cluster.settle()
        cluster.stopDaemon(of: "machine-1")
        cluster.run(for: .seconds(25))
        #expect(cluster.api.all(.pods).map { Pod($0).name } == ["p"])
        let key = ObjectKey(.nodes, name: "machine-1")
        #expect(cluster.api[key].map { Node($0).taints.map(\.effect) } == ["NoSchedule"])
        #expect(cluster.api[key].map { Node($0).isReady } == true)
        cluster.recover("machine-1")
        cluster.run(for: .seconds(60))
        #expect(cluster.api.all(.pods).map { Pod($0).name } == ["p"])
        #expect(cluster.api[key].map { Node($0).taints.isEmpty } == true)
    }

    @Test func aDaemonThatStaysAwayCostsItsPodsTheirPlace() {
        var cluster = ControlHarness.cluster(machines: 2)
        cluster.user { $0.must(.create(.pods, Self.pod("p", on: "machine-1"))) }
        cluster.settle()
        cluster.stopDaemon(of: "machine-1")
        cluster.run(for: .seconds(30))
        cluster.fail("machine-1")
        cluster.run(for: .seconds(301))
        #expect(cluster.api.all(.pods).isEmpty)
        let key = ObjectKey(.nodes, name: "machine-1")
        #expect(cluster.api[key].map { Node($0).condition("Ready")?.status } == "Unknown")
    }

    @Test(arguments: [(50, "False"), (0, "Unknown")])
    func `a Node is Unknown no sooner than in Kubernetes`(grace: Int64, first: String) {
        var configuration = ControlHarness.configuration()
        configuration.nodeMonitorGracePeriod = .seconds(grace)
        var cluster = ControlHarness.cluster(configuration: configuration)
        cluster.fail("machine-1")
        for (seconds, status) in [(2, first), (45, first), (6, "Unknown")] {
            cluster.run(for: .seconds(Int64(seconds)))
            let node = cluster.api[ObjectKey(.nodes, name: "machine-1")].map(Node.init)
            #expect(node?.condition("Ready")?.status == status)
            #expect(Set(node?.taints.map(\.key) ?? []) == [WellKnownTaint.unreachable])
        }
    }

    @Test func aNodeThatIsNotReadyEvictsWithGrace() {
        var cluster = ControlHarness.cluster(machines: 2)
        cluster.user { $0.must(.create(.pods, Self.pod("p", on: "machine-1"))) }
        cluster.settle()
        let before = cluster.writes.count
        let notReady: JSON = ["type": "Ready", "status": "False", "reason": "KubeletNotReady"]
        cluster.user {
            $0.must(
                .patch(
                    ObjectKey(.nodes, name: "machine-1"),
                    ["status": ["conditions": [notReady]]], subresource: "status"))
        }
        cluster.silenceKubelet(of: "machine-1")
        cluster.run(for: .seconds(298))
        #expect(cluster.api.all(.pods).map { Pod($0).isBeingDeleted } == [false])
        cluster.run(for: .seconds(3))
        let writes = Array(cluster.writes[before...])
        let key = ObjectKey(.pods, namespace: "default", name: "p")
        #expect(
            writes.contains { write in
                guard case .delete(key, _, nil, _) = write else { return false }
                return true
            })
        #expect(
            writes.contains { write in
                guard case .patch(key, let patch, "status") = write else { return false }
                return patch["status"]?["conditions"]?[0]?["type"] == "DisruptionTarget"
            })
    }

    @Test func aNodeWithoutConditionsKeepsItsPods() {
        var cluster = ControlHarness.cluster(machines: 1)
        cluster.user {
            $0.must(.create(.nodes, ["metadata": ["name": "bare"]]))
            $0.must(.create(.pods, Self.pod("p", on: "bare")))
        }
        cluster.run(for: .minutes(10))
        let taints = Node(cluster.api[ObjectKey(.nodes, name: "bare")] ?? [:]).taints
        #expect(taints.map(\.key) == ["node.kubernetes.io/not-ready"])
        #expect(taints.map(\.effect) == ["NoSchedule"])
        #expect(cluster.api.all(.pods).map { $0["metadata"]?["deletionTimestamp"] } == [nil])
    }

    @Test func aCordonedNodeGetsTheTaint() {
        var cluster = ControlHarness.cluster(machines: 1)
        let key = ObjectKey(.nodes, name: "machine-1")
        cluster.user { $0.must(.patch(key, ["spec": ["unschedulable": true]])) }
        cluster.settle()
        #expect(
            cluster.api[key].map { Node($0).taints.map(\.key) }
                == ["node.kubernetes.io/unschedulable"])
        cluster.user { $0.must(.patch(key, ["spec": ["unschedulable": .null]])) }
        cluster.settle()
        #expect(cluster.api[key].map { Node($0).taints.isEmpty } == true)
    }

    @Test func usersTaintsSurviveAFailure() {
        var cluster = ControlHarness.cluster(machines: 2)
        let key = ObjectKey(.nodes, name: "machine-1")
        let taint: JSON = ["key": "mine", "effect": "NoSchedule"]
        cluster.user { $0.must(.patch(key, ["spec": ["taints": [taint]]])) }
        cluster.fail("machine-1")
        cluster.settle()
        #expect(cluster.api[key].map { Node($0).taints.count } == 3)
        cluster.recover("machine-1")
        cluster.settle()
        #expect(cluster.api[key]?["spec"]?["taints"] == [taint])
    }

    @Test func podsOfADeletedNodeAreCollected() {
        var cluster = ControlHarness.cluster(machines: 2)
        cluster.user { $0.must(.create(.pods, Self.pod("p", on: "machine-1"))) }
        cluster.settle()
        cluster.run(for: .minutes(1))
        cluster.user { $0.must(.delete(ObjectKey(.nodes, name: "machine-1"))) }
        cluster.settle()
        #expect(cluster.api.all(.pods).isEmpty)
    }

    @Test func freedPodNetworksAreGivenAgain() {
        var cluster = ControlHarness.cluster(machines: 3)
        cluster.user { $0.must(.delete(ObjectKey(.nodes, name: "machine-2"))) }
        cluster.settle()
        cluster.addMachine("machine-7")
        cluster.settle()
        let node = cluster.api[ObjectKey(.nodes, name: "machine-7")]
        #expect(node?["spec"]?["podCIDR"] == "10.244.1.0/24")
        #expect(node?["spec"]?["podCIDRs"] == ["10.244.1.0/24"])
    }

    @Test(arguments: 1...5 as ClosedRange<UInt64>)
    func aDeletedNamespaceIsEmptiedAndGoes(_ seed: UInt64) {
        var cluster = ControlHarness.cluster(seed: seed)
        let home = ObjectKey(.namespaces, name: "team")
        cluster.user {
            $0.must(
                .create(
                    .namespaces,
                    ["apiVersion": "v1", "kind": "Namespace", "metadata": ["name": "team"]]))
        }
        cluster.settle()
        var deployment = ControlHarness.deployment(replicas: 3)
        deployment["metadata"]?["namespace"] = "team"
        cluster.user { $0.must(.create(.deployments, deployment)) }
        cluster.settle()
        #expect(cluster.api.all(.pods, in: "team").count == 3)
        #expect(cluster.api.all(.serviceAccounts, in: "team").count == 1)
        cluster.user { $0.must(.delete(home)) }
        cluster.run(for: .seconds(5))
        let isSettled = cluster.settle()
        #expect(isSettled)
        #expect(cluster.api[home] == nil)
        #expect(cluster.api.objects.keys.allSatisfy { $0.namespace != "team" })
    }

    @Test func dependentsOfADeletedOwnerAreCollected() {
        var cluster = DeploymentTests.running()
        cluster.user { $0.must(.delete(DeploymentTests.key)) }
        cluster.settle()
        #expect(cluster.api.all(.replicaSets).isEmpty)
        #expect(cluster.api.all(.pods).isEmpty)
    }

    @Test func aForegroundDeletionEndsTheOwnerLast() {
        var cluster = DeploymentTests.running()
        cluster.check = { cluster in
            if cluster.api[DeploymentTests.key] == nil {
                #expect(cluster.api.all(.replicaSets).isEmpty)
            }
        }
        cluster.user { $0.must(.delete(DeploymentTests.key, propagation: .foreground)) }
        cluster.settle()
        #expect(cluster.api[DeploymentTests.key] == nil)
        #expect(cluster.api.all(.pods).isEmpty)
        // The answer to the write that ended it does not bring it back.
        #expect(cluster.core.state.record(DeploymentTests.key) == nil)
    }

    @Test func anOrphaningDeletionLeavesTheDependents() {
        var cluster = DeploymentTests.running()
        cluster.user { $0.must(.delete(DeploymentTests.key, propagation: .orphan)) }
        cluster.settle()
        #expect(cluster.api[DeploymentTests.key] == nil)
        #expect(cluster.api.all(.replicaSets).count == 1)
        #expect(cluster.pods().count == 4)
    }

    @Test func changedCertificatesReachEveryNamespace() {
        var cluster = ControlHarness.cluster()
        let key = ObjectKey(.configMaps, namespace: "default", name: "kube-root-ca.crt")
        cluster.user { $0.must(.patch(key, ["data": ["ca.crt": "FORGED"]])) }
        cluster.settle()
        #expect(cluster.api[key]?["data"]?["ca.crt"] == "PEM")
    }

    @Test func serversThatExtendTheAPIKnowItsAuthority() {
        var cluster = ControlHarness.cluster()
        let key = ObjectKey(
            .configMaps, namespace: "kube-system", name: "extension-apiserver-authentication")
        #expect(cluster.api[key]?["data"]?["client-ca-file"] == "PEM")
        #expect(
            cluster.api[key]?["data"]?["requestheader-username-headers"] == #"["X-Remote-User"]"#)
        cluster.feed(.authorities("PEM and its successor"))
        cluster.settle()
        for name in ["client-ca-file", "requestheader-client-ca-file"] {
            #expect(cluster.api[key]?["data"]?[name] == "PEM and its successor")
        }
    }

    @Test func nothingIsDecidedWithoutLeading() {
        var core = ControlCore(
            configuration: ControlHarness.configuration(), random: Random(seed: 1))
        var out = Outbox<ControlEffect>()
        let node = ControlHarness.node("a")
        let key = ObjectKey(.nodes, name: "a")
        core.step(.changed([(key, StoredObject(node))]), at: .zero, into: &out)
        core.step(.peerStatus(MachineName("a")!, .failed, since: .zero), at: .zero, into: &out)
        core.step(.wake, at: .zero, into: &out)
        #expect(out.isEmpty)
        #expect(core.deadline == nil)
        core.lead([], at: .zero, into: &out)
        #expect(!out.take().isEmpty)
        core.step(.stopped, at: .zero, into: &out)
        #expect(core.deadline == nil)
        core.step(.finished(Ticket(1), .success([:])), at: .zero, into: &out)
        #expect(out.isEmpty)
    }

    @Test func aWriteWithoutAnswerIsTriedAgain() {
        var configuration = ControlHarness.configuration()
        configuration.writeTimeout = .seconds(15)
        var core = ControlCore(configuration: configuration, random: Random(seed: 1))
        var out = Outbox<ControlEffect>()
        core.lead([], at: .zero, into: &out)
        let first = out.take().count
        guard let deadline = core.deadline else {
            Issue.record("no deadline for the answer")
            return
        }
        core.step(.wake, at: deadline, into: &out)
        #expect(out.take().contains(.mark("control.write-timed-out")))
        let retry = core.deadline ?? .zero
        core.step(.wake, at: retry, into: &out)
        while core.hasUnsentWrites { core.step(.wake, at: retry, into: &out) }
        #expect(out.take().count == first)
    }

    @Test func podsOfADeletedNamespaceGoFirst() {
        var cluster = ControlHarness.cluster()
        let home = ObjectKey(.namespaces, name: "team")
        let pod = ObjectKey(.pods, namespace: "team", name: "p")
        let map = ObjectKey(.configMaps, namespace: "team", name: "m")
        cluster.user { api in
            let space: JSON = ["metadata": ["name": "team"]]
            api.must(.create(.namespaces, space))
            var held = Self.pod("p", on: "machine-1")
            held["metadata"] = [
                "name": "p", "namespace": "team", "finalizers": ["example.com/hold"],
            ]
            api.must(.create(.pods, held))
            api.must(.create(.configMaps, ["metadata": ["name": "m", "namespace": "team"]]))
        }
        cluster.settle()
        cluster.user { $0.must(.delete(home)) }
        cluster.run(for: .seconds(12))
        #expect(cluster.api[pod].map { Pod($0).isBeingDeleted } == true)
        #expect(cluster.api[map] != nil)
        let conditions = (cluster.api[home]?["status"]?["conditions"]?.array ?? [])
            .map(Condition.init)
        #expect(
            conditions.map { "\($0.type) \($0.status) \($0.reason)" } == [
                "NamespaceDeletionDiscoveryFailure False ResourcesDiscovered",
                "NamespaceDeletionGroupVersionParsingFailure False ParsedGroupVersions",
                "NamespaceDeletionContentFailure False ContentDeleted",
                "NamespaceContentRemaining True SomeResourcesRemain",
                "NamespaceFinalizersRemaining True SomeFinalizersRemain",
            ])
        #expect(
            conditions.suffix(2).map(\.message) == [
                "Some resources are remaining: configmaps. has 2 resource instances, "
                    + "pods. has 1 resource instances, serviceaccounts. has 1 resource instances",
                "Some content in the namespace has finalizers remaining: example.com/hold in 1 "
                    + "resource instances",
            ])
        let release: JSON = ["$deleteFromPrimitiveList/finalizers": ["example.com/hold"]]
        cluster.user { $0.must(.patch(pod, ["metadata": release])) }
        cluster.settle()
        #expect(cluster.api[home] == nil)
        #expect(cluster.api[map] == nil)
    }

    @Test func aPodThatComesToATaintedNodeStaysAsLongAsItTolerates() {
        var cluster = ControlHarness.cluster(machines: 1)
        let taints: JSON = [["key": "x", "effect": "NoExecute"]]
        cluster.user {
            $0.must(.patch(ObjectKey(.nodes, name: "machine-1"), ["spec": ["taints": taints]]))
        }
        cluster.run(for: .minutes(1))
        let tolerations: JSON = [["key": "x", "operator": "Exists", "tolerationSeconds": 30]]
        cluster.user {
            $0.must(.create(.pods, Self.pod("p", on: "machine-1", ["tolerations": tolerations])))
        }
        cluster.run(for: .seconds(20))
        #expect(cluster.api.all(.pods).count == 1)
        cluster.run(for: .seconds(20))
        #expect(cluster.api.all(.pods).isEmpty)
    }

    @Test func theFirstTolerationThatMatchesDecides() {
        var cluster = ControlHarness.cluster(machines: 1)
        let tolerations: JSON = [
            ["key": "x", "operator": "Exists"],
            ["operator": "Exists", "effect": "NoExecute", "tolerationSeconds": 10],
        ]
        cluster.user { api in
            api.must(.create(.pods, Self.pod("p", on: "machine-1", ["tolerations": tolerations])))
            let taints: JSON = [["key": "x", "effect": "NoExecute"]]
            api.must(
                .patch(ObjectKey(.nodes, name: "machine-1"), ["spec": ["taints": taints]]))
        }
        cluster.run(for: .minutes(1))
        #expect(cluster.api.all(.pods).count == 1)
    }
}
