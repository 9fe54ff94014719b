import APISchema
import Base
import Control
import JSON
import Objects
import Testing

@Suite struct StatefulSetTests {
    private static let key = ObjectKey(.statefulSets, namespace: "default", name: "web")

    private static func set(replicas: Int64, _ extra: [(String, JSON)] = []) -> JSON {
        let strategy: JSON = ["type": "RollingUpdate", "rollingUpdate": ["partition": 0]]
        return ControlHarness.workload(
            .statefulSets, replicas: replicas,
            with: [("serviceName", "peers"), ("updateStrategy", strategy)] + extra)
    }

    private static func running(
        replicas: Int64 = 3, seed: UInt64 = 1, _ extra: [(String, JSON)] = []
    ) -> ControlHarness {
        var cluster = ControlHarness.cluster(seed: seed)
        cluster.user { $0.must(.create(.statefulSets, set(replicas: replicas, extra))) }
        cluster.settle()
        return cluster
    }

    private static func patch(_ patch: JSON, _ cluster: inout ControlHarness) {
        cluster.user { $0.must(.patch(key, patch)) }
        cluster.settle()
    }

    private static func names(_ cluster: ControlHarness) -> [String] {
        cluster.pods().map(\.metadata.name).sorted()
    }

    private static func images(_ cluster: ControlHarness) -> [String] {
        cluster.pods().sorted { $0.metadata.name < $1.metadata.name }
            .compactMap { $0.containers.first?.image }
    }

    private static func status(_ cluster: ControlHarness) -> JSON {
        cluster.api[key]?["status"] ?? [:]
    }

    private static func podsCreated(_ cluster: ControlHarness) -> [String] {
        cluster.writes.compactMap { write in
            guard case .create(.pods, let document) = write else { return nil }
            return document["metadata"]?["name"]?.string
        }
    }

    private static func podsDeleted(_ cluster: ControlHarness) -> [String] {
        cluster.writes.compactMap { write in
            guard case .delete(let key, _, _, _) = write, key.resource == .pods else { return nil }
            return key.name
        }
    }

    @Test(arguments: 1...5 as ClosedRange<UInt64>)
    func podsComeOneAfterTheOther(_ seed: UInt64) {
        var cluster = ControlHarness.cluster(seed: seed)
        cluster.check = { cluster in
            let all = cluster.api.all(.pods).map(Pod.init)
            // The last one alone may be on its way.
            let waiting = all.filter { !$0.isReady }.map(\.metadata.name)
            #expect(waiting.count <= 1, "\(waiting)")
        }
        cluster.user { $0.must(.create(.statefulSets, Self.set(replicas: 3))) }
        cluster.settle()
        #expect(Self.podsCreated(cluster) == ["web-0", "web-1", "web-2"])
        let pod = cluster.pods().first { $0.metadata.name == "web-1" }
        #expect(pod?.hostname == "web-1")
        #expect(pod?.subdomain == "peers")
        let labels = pod?.metadata.labels ?? [:]
        #expect(labels["statefulset.kubernetes.io/pod-name"] == "web-1")
        #expect(labels["apps.kubernetes.io/pod-index"] == "1")
        let status = Self.status(cluster)
        #expect(labels["controller-revision-hash"] == status["updateRevision"]?.string)
        #expect(status["currentRevision"] == status["updateRevision"])
        #expect(status["readyReplicas"]?.integer == 3)
        #expect(status["currentReplicas"]?.integer == 3)
    }

    @Test func podsGoFromTheLastOneOn() {
        var cluster = Self.running()
        cluster.check = { cluster in
            let leaving = cluster.api.all(.pods).map(Pod.init).filter(\.isBeingDeleted)
            #expect(leaving.count <= 1)
        }
        Self.patch(["spec": ["replicas": 1]], &cluster)
        #expect(Self.podsDeleted(cluster) == ["web-2", "web-1"])
        #expect(Self.names(cluster) == ["web-0"])
    }

    @Test func scalingHaltsWhileAPodIsNotReady() throws {
        var cluster = Self.running(replicas: 1)
        let pod = ObjectKey(.pods, namespace: "default", name: "web-0")
        let notReady: JSON = [["type": "Ready", "status": "False"]]
        cluster.user { _ = try? $0.patch(pod, ["status": ["conditions": notReady]]) }
        cluster.settle()
        Self.patch(["spec": ["replicas": 3]], &cluster)
        #expect(Self.names(cluster) == ["web-0"])
        let ready: JSON = [["type": "Ready", "status": "True"]]
        cluster.user { _ = try? $0.patch(pod, ["status": ["conditions": ready]]) }
        cluster.settle()
        #expect(Self.names(cluster) == ["web-0", "web-1", "web-2"])
    }

    @Test func aParallelSetWaitsForNobody() {
        let cluster = Self.running([("podManagementPolicy", "Parallel")])
        #expect(Self.podsCreated(cluster) == ["web-0", "web-1", "web-2"])
        #expect(cluster.pods().count == 3)
    }

    @Test func aNewTemplateRollsOutFromTheLastOneAndBackWithoutANewRevision() {
        var cluster = Self.running()
        let first = Self.status(cluster)["currentRevision"]
        Self.patch(ControlHarness.image("2"), &cluster)
        #expect(Self.images(cluster) == ["2", "2", "2"])
        #expect(Self.podsDeleted(cluster) == ["web-2", "web-1", "web-0"])
        let second = Self.status(cluster)["currentRevision"]
        #expect(second != first)
        #expect(cluster.api.all(.controllerRevisions).count == 2)
        Self.patch(ControlHarness.image("1"), &cluster)
        #expect(Self.images(cluster) == ["1", "1", "1"])
        #expect(Self.status(cluster)["currentRevision"] == first)
        let numbers = cluster.api.all(.controllerRevisions).compactMap { $0["revision"]?.integer }
        #expect(numbers.sorted() == [2, 3])
    }

    @Test func aPartitionHoldsTheOthersBack() {
        let partition: JSON = ["type": "RollingUpdate", "rollingUpdate": ["partition": 2]]
        var cluster = Self.running([("updateStrategy", partition)])
        Self.patch(ControlHarness.image("2"), &cluster)
        #expect(Self.images(cluster) == ["1", "1", "2"])
        let status = Self.status(cluster)
        #expect(status["currentRevision"] != status["updateRevision"])
        #expect(status["updatedReplicas"]?.integer == 1)
        // What is lost meanwhile comes back as it was.
        for name in ["web-0", "web-2"] {
            cluster.user {
                $0.must(.delete(ObjectKey(.pods, namespace: "default", name: name)))
            }
            cluster.settle()
        }
        #expect(Self.images(cluster) == ["1", "1", "2"])
        Self.patch(
            ["spec": ["updateStrategy": ["rollingUpdate": ["partition": 0]]]], &cluster)
        #expect(Self.images(cluster) == ["2", "2", "2"])
    }

    @Test func aPartitionHoldsWhileAnOldPodIsMissing() {
        let partition: JSON = ["type": "RollingUpdate", "rollingUpdate": ["partition": 1]]
        var cluster = Self.running(replicas: 2, [("updateStrategy", partition)])
        Self.patch(ControlHarness.image("2"), &cluster)
        for _ in 1...2 {
            cluster.user {
                $0.must(.delete(ObjectKey(.pods, namespace: "default", name: "web-0")))
            }
            cluster.settle()
            #expect(Self.images(cluster) == ["1", "2"])
        }
    }

    @Test func aRevisionWhoseNameIsTakenGetsAnother() throws {
        var cluster = Self.running(replicas: 1)
        let first = try #require(cluster.api.all(.controllerRevisions).first)
        let name = first["metadata"]?["name"]?.string ?? ""
        let key = ObjectKey(.controllerRevisions, namespace: "default", name: name)
        cluster.user { api in
            var forged = first
            forged[path: ["data", "spec", "template", "spec", "hostname"]] = "forged"
            api.must(.update(.controllerRevisions, forged))
        }
        cluster.settle()
        #expect(cluster.api.all(.controllerRevisions).count == 2)
        #expect(Self.status(cluster)["collisionCount"] == 1)
        #expect(Self.status(cluster)["updateRevision"]?.string != key.name)
    }

    @Test func aRevisionKeepsItsMembersByName() {
        let cluster = Self.running(replicas: 1)
        let template = cluster.api.all(.controllerRevisions).first?["data"]?["spec"]?["template"]
        #expect(template?.object?.names == ["$patch", "metadata", "spec"])
        let container = template?["spec"]?["containers"]?[0]
        #expect(container?.object?.names == ["image", "name", "resources"])
    }

    @Test func aPodKeepsTheLabelsOfItsNumber() {
        var cluster = Self.running(replicas: 1)
        let key = ObjectKey(.pods, namespace: "default", name: "web-0")
        let label = "statefulset.kubernetes.io/pod-name"
        cluster.user { $0.must(.patch(key, ["metadata": ["labels": .object([label: .null])]])) }
        cluster.settle()
        #expect(cluster.api[key]?["metadata"]?["labels"]?[label] == "web-0")
        #expect(
            cluster.events("SuccessfulUpdate")
                == ["update Pod web-0 in StatefulSet web successful"])
    }

    @Test func aPodThatLostItsLabelsIsTakenBackWithThem() {
        var cluster = Self.running(replicas: 1)
        let key = ObjectKey(.pods, namespace: "default", name: "web-0")
        let labels = cluster.api[key]?["metadata"]?["labels"] ?? [:]
        func controller() -> OwnerReference? { cluster.api[key].map(Pod.init)?.metadata.controller }
        cluster.user { $0.must(.patch(key, ["metadata": ["labels": .null]])) }
        cluster.run(for: .seconds(5))
        #expect(controller() == nil)
        #expect(cluster.events("FailedCreate").isEmpty)
        cluster.user { $0.must(.patch(key, ["metadata": ["labels": labels]])) }
        cluster.run(for: .minutes(1))
        #expect(controller()?.name == "web")
    }

    @Test func aPodThatEndedIsMadeAnew() {
        var cluster = Self.running()
        let key = ObjectKey(.pods, namespace: "default", name: "web-1")
        let before = cluster.api[key]?["metadata"]?["uid"]
        cluster.user { _ = try? $0.patch(key, ["status": ["phase": "Failed"]]) }
        cluster.settle()
        #expect(cluster.pods().count == 3)
        #expect(cluster.api[key]?["metadata"]?["uid"] != before)
    }

    @Test func aPodThatEndedWithoutItsSetIsTakenBackAndMadeAnew() {
        var cluster = Self.running(replicas: 1)
        let key = ObjectKey(.pods, namespace: "default", name: "web-0")
        let before = cluster.api[key]?["metadata"]?["uid"]
        cluster.user { $0.must(.delete(Self.key, propagation: .orphan)) }
        cluster.settle()
        cluster.user { _ = try? $0.patch(key, ["status": ["phase": "Failed"]]) }
        cluster.user { $0.must(.create(.statefulSets, Self.set(replicas: 1))) }
        cluster.settle()
        #expect(Self.names(cluster) == ["web-0"])
        #expect(cluster.api[key]?["metadata"]?["uid"] != before)
    }

    @Test(arguments: [(-1 as Int64, 3), (0, 1), (1, 2)])
    func olderRevisionsStayAsManyAsTheLimitSays(_ limit: Int64, _ count: Int) {
        var cluster = Self.running(replicas: 1, [("revisionHistoryLimit", .integer(limit))])
        for image in ["2", "3"] { Self.patch(ControlHarness.image(image), &cluster) }
        #expect(cluster.api.all(.controllerRevisions).count == count)
    }

    private static let claimTemplate: JSON = [
        "metadata": ["name": "data"],
        "spec": [
            "accessModes": ["ReadWriteOnce"], "resources": ["requests": ["storage": "1Gi"]],
        ],
    ]

    private static func claim(_ ordinal: Int) -> ObjectKey {
        ObjectKey(.persistentVolumeClaims, namespace: "default", name: "data-web-\(ordinal)")
    }

    private static func owners(_ ordinal: Int, _ cluster: ControlHarness) -> [OwnerReference]? {
        cluster.api[claim(ordinal)].map { ObjectMeta($0["metadata"] ?? [:]).ownerReferences }
    }

    private static func retain(_ policy: JSON, _ cluster: inout ControlHarness) {
        patch(["spec": ["persistentVolumeClaimRetentionPolicy": policy]], &cluster)
    }

    @Test func aPodWaitsForAClaimThatAQuotaRefuses() {
        var cluster = ControlHarness.cluster()
        cluster.api.refused = .persistentVolumeClaims
        cluster.user { api in
            let metadata: JSON = ["name": "limits", "namespace": "default"]
            let hard: JSON = ["persistentvolumeclaims": "0"]
            api.must(.create(.resourceQuotas, ["metadata": metadata, "spec": ["hard": hard]]))
            let set = Self.set(replicas: 1, [("volumeClaimTemplates", [Self.claimTemplate])])
            api.must(.create(.statefulSets, set))
        }
        cluster.run(for: .seconds(5))
        #expect(Self.podsCreated(cluster).isEmpty)
        #expect(!cluster.events("FailedCreate").isEmpty)
        cluster.api.refused = nil
        cluster.run(for: .minutes(1))
        #expect(Self.names(cluster) == ["web-0"])
    }

    @Test func claimsGoWithWhomThePolicySays() {
        var cluster = Self.running(replicas: 3, [("volumeClaimTemplates", [Self.claimTemplate])])
        #expect(Self.owners(0, cluster) == [])
        Self.retain(["whenDeleted": "Delete", "whenScaled": "Delete"], &cluster)
        let owner = Self.owners(0, cluster)?.first
        #expect(owner?.kind == "StatefulSet")
        #expect(owner?.isController == true)
        #expect(owner?.blocksOwnerDeletion == true)
        Self.patch(["spec": ["replicas": 2]], &cluster)
        #expect(Self.owners(1, cluster)?.count == 1)
        #expect(Self.owners(2, cluster) == nil)
        Self.retain(["whenDeleted": "Retain", "whenScaled": "Retain"], &cluster)
        #expect(Self.owners(0, cluster) == [])
        Self.patch(["spec": ["replicas": 1]], &cluster)
        #expect(Self.names(cluster) == ["web-0"])
        #expect(Self.owners(1, cluster) == [])
    }

    @Test func aClaimOfAnotherControllerIsLeftToIt() {
        var cluster = Self.running(replicas: 1, [("volumeClaimTemplates", [Self.claimTemplate])])
        let storage = cluster.api.all(.storageClasses)[0]["metadata"] ?? [:]
        let other: JSON = [
            "apiVersion": "storage.k8s.io/v1", "kind": "StorageClass",
            "name": storage["name"] ?? "", "uid": storage["uid"] ?? "", "controller": true,
        ]
        cluster.user {
            $0.must(.patch(Self.claim(0), ["metadata": ["ownerReferences": [other]]]))
        }
        Self.retain(["whenDeleted": "Delete", "whenScaled": "Retain"], &cluster)
        #expect(Self.owners(0, cluster)?.map(\.kind) == ["StorageClass"])
        #expect(cluster.events("ConflictingController").count == 1)
        var owner = other
        owner["controller"] = false
        cluster.user { $0.must(.patch(Self.claim(0), ["metadata": ["ownerReferences": [owner]]])) }
        Self.retain(["whenDeleted": "Delete", "whenScaled": "Delete"], &cluster)
        #expect(Self.owners(0, cluster)?.map(\.kind) == ["StorageClass", "StatefulSet"])
    }

    @Test func eachPodHasItsOwnClaims() {
        let cluster = Self.running(replicas: 1, [("volumeClaimTemplates", [Self.claimTemplate])])
        let claim = cluster.api[Self.claim(0)]
        #expect(claim?["metadata"]?["labels"] == ["app": "web"])
        #expect(claim?["metadata"]?["ownerReferences"] == nil)
        let pod = cluster.api.all(.pods).first.map(Pod.init)
        #expect(
            pod?.volumes.first == [
                "name": "data", "persistentVolumeClaim": ["claimName": "data-web-0"],
            ])
    }
    /// As many as there may be: nothing is done for each of them.
    @Test func aSetMayWantTwoThousandMillionPods() {
        var configuration = ControlHarness.configuration()
        configuration.burstMax = 2
        var cluster = ControlHarness.cluster(configuration: configuration)
        cluster.user {
            let parallel: (String, JSON) = ("podManagementPolicy", "Parallel")
            $0.must(.create(.statefulSets, Self.set(replicas: 2_147_483_647, [parallel])))
        }
        cluster.run(for: .milliseconds(100))
        #expect(Self.podsCreated(cluster).prefix(4) == ["web-0", "web-1", "web-2", "web-3"])
    }

    private static func setImage(_ image: JSON, _ cluster: inout ControlHarness) {
        var template = cluster.api[key]?["spec"]?["template"] ?? [:]
        template["spec"]?.updateEach("containers") { $0["image"] = image }
        patch(["spec": ["template": template]], &cluster)
    }

    private static func breakPod(
        _ name: String, neverReady: Bool, _ cluster: inout ControlHarness
    ) {
        let never: [JSON] = [["type": .string(Pod.neverReadyCondition), "status": "True"]]
        let conditions = [["type": "Ready", "status": "False"]] + (neverReady ? never : [])
        let pod = ObjectKey(.pods, namespace: "default", name: name)
        let patch: JSON = ["status": ["conditions": .array(conditions)]]
        cluster.user { $0.must(.patch(pod, patch, subresource: "status")) }
        cluster.settle()
    }

    @Test(arguments: [true, false])
    func `only a Pod that was never Ready gives way to a new template`(neverReady: Bool) {
        var cluster = Self.running()
        Self.breakPod("web-1", neverReady: neverReady, &cluster)
        #expect(Self.podsDeleted(cluster) == [], "not while its template is the current one")
        Self.setImage("2", &cluster)
        #expect(Self.podsDeleted(cluster) == (neverReady ? ["web-1", "web-2", "web-0"] : []))
    }

    @Test(arguments: [["type": "OnDelete"], ["rollingUpdate": ["partition": 2]]] as [JSON])
    func `a Pod that no update may reach stays, although it was never Ready`(strategy: JSON) {
        var cluster = Self.running([("updateStrategy", strategy)])
        Self.breakPod("web-1", neverReady: true, &cluster)
        Self.setImage("2", &cluster)
        #expect(Self.podsDeleted(cluster) == [])
    }

    @Test func `a Pod that fits nowhere gives way to a corrected template`() {
        var cluster = Self.running()
        for selector in [["no": "such"], .null] as [JSON] {
            Self.patch(["spec": ["template": ["spec": ["nodeSelector": selector]]]], &cluster)
        }
        #expect(Self.podsDeleted(cluster) == ["web-2", "web-2"])
        #expect(Self.status(cluster)["readyReplicas"] == 3)
    }
}
