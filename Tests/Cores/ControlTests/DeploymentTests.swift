import Base
import Control
import JSON
import Objects
import Testing

@Suite struct DeploymentTests {
    static let key = ObjectKey(.deployments, namespace: "default", name: "web")

    static func running(
        replicas: Int64 = 4,
        strategy: JSON = [
            "type": "RollingUpdate", "rollingUpdate": ["maxSurge": 1, "maxUnavailable": 1],
        ]
    ) -> ControlHarness {
        var cluster = ControlHarness.cluster()
        cluster.user {
            $0.must(
                .create(
                    .deployments,
                    ControlHarness.deployment(replicas: replicas, strategy: strategy)))
        }
        cluster.settle()
        return cluster
    }

    static func setImage(_ image: String, _ cluster: inout ControlHarness) {
        cluster.user { $0.must(.patch(key, ControlHarness.image(image))) }
    }

    /// Replicas wanted by revision.
    static func sets(_ cluster: ControlHarness) -> [String: Int64] {
        var result: [String: Int64] = [:]
        for set in cluster.api.all(.replicaSets) {
            let annotations = ObjectMeta(set["metadata"] ?? [:]).annotations
            result[annotations["deployment.kubernetes.io/revision"] ?? ""] =
                set["spec"]?["replicas"]?.integer
        }
        return result
    }

    static func revision(_ cluster: ControlHarness) -> String? {
        ObjectMeta(cluster.api[key]?["metadata"] ?? [:])
            .annotations["deployment.kubernetes.io/revision"]
    }

    @Test func aReplicaSetIsMadeForTheTemplate() {
        let cluster = Self.running()
        let set = cluster.api.all(.replicaSets)[0]
        let hash = set["metadata"]?["labels"]?["pod-template-hash"]?.string ?? ""
        #expect(set["metadata"]?["name"]?.string == "web-\(hash)")
        #expect(set["spec"]?["selector"]?["matchLabels"]?["pod-template-hash"]?.string == hash)
        #expect(ObjectMeta(set["metadata"] ?? [:]).controller?.kind == "Deployment")
        #expect(Self.sets(cluster) == ["1": 4])
        #expect(Self.revision(cluster) == "1")
        #expect(
            cluster.events("ScalingReplicaSet")
                == ["Scaled up replica set web-\(hash) from 0 to 4"])
        let created = cluster.events("SuccessfulCreate")
        #expect(created.count == 4)
        #expect(created.allSatisfy { $0.hasPrefix("Created pod: web-\(hash)-") })
    }

    @Test func aNewTemplateRollsOutWithinItsBounds() {
        var cluster = Self.running()
        cluster.check = { cluster in
            let ready = cluster.pods().filter(\.isReady).count
            #expect(ready >= 3, "only \(ready) Pods are available")
        }
        Self.setImage("2", &cluster)
        cluster.settle()
        #expect(Self.sets(cluster) == ["1": 0, "2": 4])
        #expect(Self.revision(cluster) == "2")
        let images = Set(cluster.pods().flatMap { $0.containers.map(\.image) })
        #expect(images == ["2"])
        #expect(
            reasons(cluster.api[Self.key] ?? .null)["Progressing"] == "NewReplicaSetAvailable")
    }

    @Test func goingBackReusesTheOldSetUnderANewRevision() {
        var cluster = Self.running()
        for image in ["2", "3", "2"] {
            Self.setImage(image, &cluster)
            cluster.settle()
        }
        #expect(Self.sets(cluster) == ["1": 0, "4": 4, "3": 0])
        #expect(Self.revision(cluster) == "4")
        let current = cluster.api.all(.replicaSets).first { $0["spec"]?["replicas"] == 4 }
        let annotations = ObjectMeta(current?["metadata"] ?? [:]).annotations
        #expect(annotations["deployment.kubernetes.io/revision-history"] == "2")
    }

    @Test func theHistoryOfASetLosesItsFirstRevisions() {
        var cluster = Self.running(replicas: 1)
        let set = ObjectKey(
            .replicaSets, namespace: "default", name: "web-\(ReplicaSetNames(cluster).hash)")
        let name = "deployment.kubernetes.io/revision-history"
        let history = Array(repeating: "1000", count: 400).joined(separator: ",")
        cluster.user {
            $0.must(
                .patch(set, ["metadata": ["annotations": .object([name: .string(history)])]]))
        }
        for image in ["2", "1"] {
            Self.setImage(image, &cluster)
            cluster.settle()
        }
        let text = ObjectMeta(cluster.api[set]?["metadata"] ?? [:]).annotations[name]
        #expect(text == "\(history.dropFirst("1000,".count)),1")
    }

    @Test func oldSetsBeyondTheHistoryLimitAreDeleted() {
        var cluster = Self.running()
        cluster.user { $0.must(.patch(Self.key, ["spec": ["revisionHistoryLimit": 1]])) }
        for image in ["2", "3", "4"] {
            Self.setImage(image, &cluster)
            cluster.settle()
        }
        #expect(Self.sets(cluster) == ["4": 4, "3": 0])
    }

    @Test func recreateEndsAllOldPodsFirst() {
        var cluster = Self.running(strategy: ["type": "Recreate"])
        cluster.check = { cluster in
            let images = Set(
                cluster.api.all(.pods).map(Pod.init).filter { !$0.isFinished }
                    .flatMap { $0.containers.map(\.image) })
            #expect(images.count <= 1)
        }
        Self.setImage("2", &cluster)
        cluster.settle()
        #expect(Self.sets(cluster) == ["1": 0, "2": 4])
        #expect(cluster.spread().values.reduce(0, +) == 4)
    }

    @Test func aPausedDeploymentScalesButDoesNotRoll() {
        var cluster = Self.running()
        cluster.user { $0.must(.patch(Self.key, ["spec": ["paused": true]])) }
        cluster.settle()
        #expect(reasons(cluster.api[Self.key] ?? .null)["Progressing"] == "DeploymentPaused")
        Self.setImage("2", &cluster)
        cluster.user { $0.must(.patch(Self.key, ["spec": ["replicas": 2]])) }
        cluster.settle()
        #expect(Self.sets(cluster) == ["1": 2])
        cluster.user { $0.must(.patch(Self.key, ["spec": ["paused": false]])) }
        cluster.settle()
        #expect(Self.sets(cluster) == ["1": 0, "2": 2])
    }

    @Test func scalingDownGivesUpThePodsThatAreNotReady() {
        var cluster = Self.running()
        cluster.user { $0.must(.patch(Self.key, ["spec": ["replicas": 5]])) }
        cluster.run(for: .milliseconds(60))
        cluster.user { $0.must(.patch(Self.key, ["spec": ["replicas": 4]])) }
        let old = Set(cluster.pods().filter(\.isReady).map(\.name))
        cluster.settle()
        #expect(old.isSubset(of: Set(cluster.pods().map(\.name))))
        #expect(cluster.pods().count == 4)
    }

    @Test func aRolloutWithoutProgressIsReported() {
        var cluster = Self.running()
        cluster.user { $0.must(.patch(Self.key, ["spec": ["progressDeadlineSeconds": 30]])) }
        let template: JSON = ["spec": ["nodeSelector": ["no": "where"]]]
        cluster.user { $0.must(.patch(Self.key, ["spec": ["template": template]])) }
        cluster.settle()
        cluster.run(for: .minutes(2))
        let condition = cluster.condition("Progressing", of: Self.key)
        #expect(condition?.reason == "ProgressDeadlineExceeded")
        #expect(condition?.status == "False")
        #expect(condition?.message.hasSuffix("has timed out progressing.") == true)
        let count = cluster.writes.count
        cluster.run(for: .minutes(30))
        #expect(cluster.writes.count == count)
    }

    @Test func scalingUpFromNothingIsNoRollout() {
        var cluster = Self.running()
        let name = "web-\(ReplicaSetNames(cluster).hash)"
        let age: JSON = ["metadata": ["creationTimestamp": "2020-01-01T00:00:00Z"]]
        cluster.user {
            $0.must(.patch(ObjectKey(.replicaSets, namespace: "default", name: name), age))
        }
        cluster.api.podsMax = 0
        for replicas: JSON in [0, 4] {
            cluster.user {
                $0.must(
                    .patch(
                        Self.key, ["spec": ["replicas": replicas, "progressDeadlineSeconds": 30]]))
            }
            cluster.run(for: .minutes(2))
            let condition = cluster.condition("Progressing", of: Self.key)
            #expect(condition?.reason == "NewReplicaSetAvailable")
        }
    }

    @Test func podsAreAdoptedAndReleasedByTheirLabels() {
        var cluster = Self.running(replicas: 2)
        let set = ReplicaSetNames(cluster)
        var stray = SchedulerTests.pod("stray")
        stray["metadata"]?["labels"] = ["app": "web", "pod-template-hash": .string(set.hash)]
        cluster.user { $0.must(.create(.pods, stray)) }
        cluster.settle()
        #expect(cluster.pods().count == 2)
        let victim = cluster.pods()[0]
        cluster.user { $0.must(.patch(victim.key, ["metadata": ["labels": ["app": "other"]]])) }
        cluster.settle()
        #expect(cluster.pods().count == 2)
        let released = cluster.api[victim.key].map { Pod($0) }
        #expect(released?.metadata.ownerReferences.isEmpty == true)
    }

    @Test func aRefusedCreateIsReportedAndRetriedOneByOne() {
        var core = ControlCore(
            configuration: ControlHarness.configuration(), random: Random(seed: 3))
        var out = Outbox<ControlEffect>()
        let set: JSON = [
            "apiVersion": "apps/v1", "kind": "ReplicaSet",
            "metadata": [
                "name": "rs", "namespace": "default", "uid": "u", "resourceVersion": "1",
                "generation": 1,
            ],
            "spec": [
                "replicas": 3, "selector": ["matchLabels": ["a": "b"]],
                "template": ["metadata": ["labels": ["a": "b"]], "spec": [:]],
            ],
            "status": ["replicas": 0, "terminatingReplicas": 0, "observedGeneration": 1],
        ]
        let key = ObjectKey(.replicaSets, namespace: "default", name: "rs")
        core.lead([(key, set)], at: .zero, into: &out)
        func creates() -> [Ticket] {
            out.take().compactMap {
                guard case .write(let ticket, .create(.pods, _), _) = $0 else { return nil }
                return ticket
            }
        }
        let first = creates()
        #expect(first.count == 3)
        let refusal = StatusError(.forbidden, "exceeded quota")
        for ticket in first {
            core.step(.finished(ticket, .failure(refusal)), at: .zero, into: &out)
        }
        let messages = out.take().compactMap { effect -> String? in
            guard case .write(_, .create(.events, let event), _) = effect else { return nil }
            return event["message"]?.string
        }
        #expect(messages == ["Error creating: exceeded quota"])
        #expect(core.deadline.map { $0 > .zero } == true)
        core.step(.wake, at: core.deadline ?? .zero, into: &out)
        #expect(creates().count == 1)
    }

    @Test func itTellsWhyPodsCannotBeMade() {
        var cluster = Self.running(replicas: 2)
        func failure() -> Condition? { cluster.condition("ReplicaFailure", of: Self.key) }
        #expect(failure() == nil)
        cluster.api.podsMax = 2
        cluster.user { $0.must(.patch(Self.key, ["spec": ["replicas": 3]])) }
        cluster.run(for: .seconds(2))
        #expect(failure()?.isTrue == true)
        #expect(failure()?.reason == "FailedCreate")
        #expect(failure()?.message == "exceeded quota")
        cluster.user { $0.must(.patch(Self.key, ["spec": ["replicas": 2]])) }
        cluster.run(for: .seconds(60))
        #expect(failure() == nil)
    }

    @Test func aSetWhoseLabelsMatchNoLongerIsLetGo() {
        var cluster = Self.running(replicas: 2)
        let old = ObjectKey(
            .replicaSets, namespace: "default", name: "web-\(ReplicaSetNames(cluster).hash)")
        cluster.user { $0.must(.patch(old, ["metadata": ["labels": ["app": "other"]]])) }
        cluster.settle()
        #expect(cluster.api[old]?["metadata"]?["ownerReferences"]?.array ?? [] == [])
        #expect(cluster.api.all(.replicaSets).count == 2)
        #expect(cluster.api[Self.key]?["status"]?["collisionCount"] == 1)
        #expect(cluster.api[Self.key]?["status"]?["availableReplicas"] == 2)
    }

    @Test func annotationsReachTheSetOfAPausedDeployment() {
        var cluster = Self.running(replicas: 2)
        let cause = "kubernetes.io/change-cause"
        cluster.user { $0.must(.patch(Self.key, ["spec": ["paused": true]])) }
        cluster.user {
            $0.must(.patch(Self.key, ["metadata": ["annotations": .object([cause: "why"])]]))
        }
        cluster.settle()
        let set = cluster.api.all(.replicaSets)[0]
        #expect(ObjectMeta(set["metadata"] ?? [:]).annotations[cause] == "why")
    }

    @Test func podsThatEndAreCountedThoughThereAreNone() {
        let cluster = Self.running()
        let set = cluster.api.all(.replicaSets)[0]
        #expect(set["status"]?["terminatingReplicas"] == 0)
        #expect(cluster.api[Self.key]?["status"]?["terminatingReplicas"] == 0)
    }

    @Test func itTellsWhyARolloutDoesNotBegin() {
        var cluster = ControlHarness.cluster()
        cluster.api.refused = .replicaSets
        cluster.user {
            $0.must(.create(.deployments, ControlHarness.deployment(replicas: 1)))
        }
        func progress() -> Condition? { cluster.condition("Progressing", of: Self.key) }
        cluster.run(for: .seconds(5))
        #expect(progress()?.status == "False")
        #expect(progress()?.reason == "ReplicaSetCreateError")
        let message = progress()?.message ?? ""
        #expect(message.hasPrefix("Failed to create new replica set \"web-"))
        #expect(message.hasSuffix("\": exceeded quota"))
        let version = cluster.api[Self.key]?["metadata"]?["resourceVersion"]
        cluster.run(for: .minutes(2))
        #expect(cluster.api[Self.key]?["metadata"]?["resourceVersion"] == version)
        cluster.api.refused = nil
        cluster.run(for: .minutes(2))
        #expect(progress()?.isTrue == true)
        #expect(progress()?.reason == "NewReplicaSetAvailable")
    }

    @Test func `a deleted Deployment leaves no back-off behind`() {
        var cluster = ControlHarness.cluster()
        cluster.api.refused = .replicaSets
        cluster.user { $0.must(.create(.deployments, ControlHarness.deployment(replicas: 1))) }
        cluster.run(for: .seconds(5))
        #expect(cluster.core.backOffCount == 1)
        cluster.user { $0.must(.delete(Self.key)) }
        cluster.run(for: .minutes(2))
        #expect(cluster.core.backOffCount == 0)
    }

    /// Who may write ReplicaSets may write any number.
    @Test(arguments: [
        ("9223372036854775807", "3"), ("9223372036854775806", "9223372036854775806"),
        ("3546343826724305832", "3546343826724305834"), ("-1", "3"),
    ])
    func revisionsCountOnFromTheHighestThatHasASuccessor(written: String, last: String) {
        var cluster = Self.running()
        Self.setImage("2", &cluster)
        cluster.settle()
        let old = cluster.api.all(.replicaSets).first { $0["spec"]?["replicas"] == 0 }
        let name = old?["metadata"]?["name"]?.string ?? ""
        let annotations: JSON = ["deployment.kubernetes.io/revision": .string(written)]
        cluster.user {
            $0.must(
                .patch(
                    ObjectKey(.replicaSets, namespace: "default", name: name),
                    ["metadata": ["annotations": annotations]]))
        }
        cluster.settle()
        Self.setImage("3", &cluster)
        cluster.settle()
        #expect(Self.revision(cluster) == last)
        #expect(cluster.pods().allSatisfy { $0.containers.first?.image == "3" })
    }

    /// The share of a set is its replicas times the most of all, which no integer may hold.
    @Test func hugeNumbersOfReplicasEndNothing() {
        let strategy: (JSON) -> JSON = { surge in
            ["type": "RollingUpdate", "rollingUpdate": ["maxSurge": surge, "maxUnavailable": 0]]
        }
        var cluster = Self.running(replicas: 1, strategy: strategy(1))
        let old = ObjectKey(
            .replicaSets, namespace: "default", name: "web-\(ReplicaSetNames(cluster).hash)")
        cluster.api.podsMax = 1
        Self.setImage("2", &cluster)
        cluster.run(for: .seconds(5))
        #expect(Self.sets(cluster) == ["1": 1, "2": 1])
        let many: JSON = 1_000_000_000
        cluster.user {
            $0.must(.patch(old, ["spec": ["replicas": many]]))
            $0.must(
                .patch(Self.key, ["spec": ["replicas": many, "strategy": strategy("10000%")]]))
        }
        cluster.run(for: .seconds(30))
        #expect(Self.sets(cluster) == ["1": 1_000_000_000, "2": 1_000_000_000])
    }
}

/// The hash of the only ReplicaSet.
struct ReplicaSetNames {
    let hash: String

    init(_ cluster: ControlHarness) {
        let labels = cluster.api.all(.replicaSets).first?["metadata"]?["labels"]
        hash = labels?["pod-template-hash"]?.string ?? ""
    }
}
