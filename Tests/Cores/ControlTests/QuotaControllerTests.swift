import Base
import Control
import JSON
import Objects
import Testing

/// The quota controller keeps count of what a namespace uses.
@Suite struct QuotaControllerTests {
    private let key = ObjectKey(.resourceQuotas, namespace: "default", name: "q")

    private func pod(_ name: String, cpu: String) -> JSON {
        [
            "apiVersion": "v1", "kind": "Pod",
            "metadata": ["name": .string(name), "namespace": "default"],
            "spec": [
                "containers": [
                    [
                        "name": "main", "image": "i",
                        "resources": ["requests": ["cpu": .string(cpu)]],
                    ]
                ]
            ],
            "status": ["phase": "Pending"],
        ]
    }

    private func makeQuota(
        _ hard: JSON, scope: JSON? = nil, in cluster: inout ControlHarness
    ) {
        var spec: JSON = ["hard": hard]
        if let scope { spec["scopeSelector"] = ["matchExpressions": [scope]] }
        cluster.user {
            $0.must(
                .create(
                    .resourceQuotas,
                    [
                        "apiVersion": "v1", "kind": "ResourceQuota",
                        "metadata": ["name": "q", "namespace": "default"],
                        "spec": spec,
                    ]))
        }
    }

    @Test func whatIsMadeAndGoesIsCounted() {
        var cluster = ControlHarness.cluster(machines: 1)
        makeQuota(["pods": "5", "requests.cpu": "2"], in: &cluster)
        cluster.settle()
        #expect(
            cluster.api[key]?["status"] == [
                "hard": ["pods": "5", "requests.cpu": "2"],
                "used": ["pods": "0", "requests.cpu": "0"],
            ])
        let pods = [pod("a", cpu: "500m"), pod("b", cpu: "250m")]
        cluster.user { api in for pod in pods { api.must(.create(.pods, pod)) } }
        cluster.settle()
        #expect(
            cluster.api[key]?["status"]?["used"] == ["pods": "2", "requests.cpu": "750m"])
        cluster.user {
            $0.must(
                .delete(
                    ObjectKey(.pods, namespace: "default", name: "a"), gracePeriodSeconds: 0))
        }
        cluster.settle()
        #expect(
            cluster.api[key]?["status"]?["used"] == ["pods": "1", "requests.cpu": "250m"])
    }

    @Test func aChangedBoundComesIntoEffect() {
        var cluster = ControlHarness.cluster(machines: 1)
        makeQuota(["configmaps": "5"], in: &cluster)
        cluster.settle()
        let used = cluster.api[key]?["status"]?["used"]?["configmaps"]
        cluster.user {
            $0.must(.patch(key, ["spec": ["hard": ["configmaps": "9", "secrets": "1"]]]))
        }
        cluster.settle()
        #expect(
            cluster.api[key]?["status"] == [
                "hard": ["configmaps": "9", "secrets": "1"],
                "used": ["configmaps": used ?? "", "secrets": "0"],
            ])
    }

    @Test func everyClusterHasTheDefaultFlows() {
        let cluster = ControlHarness.cluster(machines: 1)
        for name in ["exempt", "catch-all", "system-nodes", "global-default"] {
            #expect(cluster.api[ObjectKey(.flowSchemas, name: name)] != nil, "\(name)")
        }
        let level = cluster.api[ObjectKey(.priorityLevelConfigurations, name: "workload-low")]
        #expect(
            level?["spec"]?["limited"]?["nominalConcurrencyShares"]?.integer == 100)
    }

    @Test func aFlowSchemaSaysWhetherItsLevelExists() {
        var cluster = ControlHarness.cluster(machines: 1)
        let schema = ObjectKey(.flowSchemas, name: "mine")
        let level = ObjectKey(.priorityLevelConfigurations, name: "gold")
        func told() -> [String] {
            cluster.condition("Dangling", of: schema).map { [$0.status, $0.reason, $0.message] }
                ?? []
        }
        let start =
            "This FlowSchema references the PriorityLevelConfiguration object named \"gold\" "
        let missing = ["True", "NotFound", start + "but there is no such object"]
        cluster.user {
            $0.must(
                .create(
                    .flowSchemas,
                    [
                        "metadata": ["name": "mine"],
                        "spec": ["priorityLevelConfiguration": ["name": "gold"]],
                    ]))
        }
        cluster.settle()
        #expect(told() == missing)
        cluster.user {
            $0.must(.create(.priorityLevelConfigurations, ["metadata": ["name": "gold"]]))
        }
        cluster.settle()
        #expect(told() == ["False", "Found", start + "and it exists"])
        cluster.user { $0.must(.delete(level)) }
        cluster.settle()
        #expect(told() == missing)
        let known = ObjectKey(.flowSchemas, name: "catch-all")
        #expect(cluster.condition("Dangling", of: known)?.status == "False")
    }

    @Test func aPodThatCannotEndTakesNothingAfterItsGrace() {
        var cluster = ControlHarness.cluster(machines: 1)
        makeQuota(["pods": "1", "count/pods": "1"], in: &cluster)
        var lost = pod("a", cpu: "1")
        lost["spec"]?["tolerations"] = [["operator": "Exists"]]
        cluster.user { $0.must(.create(.pods, lost)) }
        cluster.settle()
        cluster.fail("machine-1")
        cluster.user { api in
            api.must(.delete(Pod(lost).key))
            api.must(.patch(Pod(lost).key, ["metadata": ["deletionGracePeriodSeconds": 30]]))
        }
        cluster.run(for: .seconds(20))
        #expect(cluster.api[key]?["status"]?["used"] == ["pods": "1", "count/pods": "1"])
        cluster.run(for: .seconds(20))
        #expect(cluster.api[key]?["status"]?["used"] == ["pods": "0", "count/pods": "1"])
    }

    @Test func aPodThatGetsADeadlineLeavesTheQuotaOfThoseWithout() {
        var cluster = ControlHarness.cluster(machines: 1)
        makeQuota(
            ["pods": "1"], scope: ["scopeName": "NotTerminating", "operator": "Exists"],
            in: &cluster)
        let pod = pod("a", cpu: "1")
        cluster.user { $0.must(.create(.pods, pod)) }
        cluster.settle()
        #expect(cluster.api[key]?["status"]?["used"] == ["pods": "1"])
        cluster.user {
            $0.must(.patch(Pod(pod).key, ["spec": ["activeDeadlineSeconds": 3_600]]))
        }
        cluster.settle()
        #expect(cluster.api[key]?["status"]?["used"] == ["pods": "0"])
    }

    @Test func aClaimCountsForTheClassThatItHasAndTheOneThatItWants() {
        var cluster = ControlHarness.cluster(machines: 1)
        let scope: JSON = [
            "scopeName": "VolumeAttributesClass", "operator": "In", "values": ["gold"],
        ]
        makeQuota(["persistentvolumeclaims": "1"], scope: scope, in: &cluster)
        let claim = ObjectKey(.persistentVolumeClaims, namespace: "default", name: "c")
        for (wanted, present, count) in [
            ("gold", "silver", "1"), ("silver", "gold", "1"), ("silver", "silver", "0"),
        ] {
            let document: JSON = [
                "metadata": ["name": "c", "namespace": "default"],
                "spec": ["volumeAttributesClassName": .string(wanted)],
                "status": ["currentVolumeAttributesClassName": .string(present)],
            ]
            cluster.user { api in
                api.must(
                    api[claim] == nil
                        ? .create(.persistentVolumeClaims, document) : .patch(claim, document))
            }
            cluster.settle()
            let used = cluster.api[key]?["status"]?["used"]?["persistentvolumeclaims"]?.string
            #expect(used == count)
        }
    }

    @Test func anOldAnnotationNamesTheClassOfAClaim() {
        var cluster = ControlHarness.cluster(machines: 1)
        let name = "gold.storageclass.storage.k8s.io/requests.storage"
        makeQuota([name: "5Gi"], in: &cluster)
        let metadata: JSON = [
            "name": "c", "namespace": "default",
            "annotations": ["volume.beta.kubernetes.io/storage-class": "gold"],
        ]
        let spec: JSON = ["resources": ["requests": ["storage": "1Gi"]]]
        cluster.user {
            $0.must(.create(.persistentVolumeClaims, ["metadata": metadata, "spec": spec]))
        }
        cluster.settle()
        #expect(cluster.api[key]?["status"]?["used"]?[name] == "1Gi")
    }
}
