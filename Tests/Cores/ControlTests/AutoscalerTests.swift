import Base
import Control
import JSON
import Objects
import Testing

@Suite struct AutoscalerTests {
    private static let key = ObjectKey(.horizontalPodAutoscalers, namespace: "default", name: "web")

    /// A Deployment of Pods that request 100 thousandths of a processor, and its autoscaler.
    private static func cluster(
        replicas: Int64 = 2, using cpu: Int64, _ spec: JSON = [:]
    ) -> ControlHarness {
        var cluster = DeploymentTests.running(replicas: replicas)
        cluster.usage = { $0.usage(of: cpu) }
        cluster.run(for: .minutes(10))
        cluster.autoscale(spec)
        return cluster
    }

    private static func replicas(_ cluster: ControlHarness) -> Int64? {
        cluster.api[DeploymentTests.key]?["spec"]?["replicas"]?.integer
    }

    private static func condition(_ cluster: ControlHarness, _ type: String) -> [String] {
        let conditions = cluster.api[key]?["status"]?["conditions"]?.array ?? []
        let found = conditions.first { $0["type"]?.string == type }
        return ["status", "reason", "message"].compactMap { found?[$0]?.string }
    }

    @Test(arguments: [("app=web", 4, "ValidMetricFound"), ("", 2, "InvalidSelector")])
    func aCustomResourceSaysWhereItsPodsAre(
        _ selector: String, _ replicas: Int64, _ reason: String
    ) {
        var cluster = DeploymentTests.running(replicas: 2)
        cluster.usage = { $0.usage(of: 100) }
        let key = ObjectKey(DefinitionTests.widgets, namespace: "default", name: "web")
        cluster.user { api in
            api.must(.create(.customResourceDefinitions, DefinitionTests.definition()))
            api.must(
                .create(
                    key.resource,
                    [
                        "apiVersion": "example.com/v1", "kind": "Widget",
                        "metadata": ["name": "web", "namespace": "default"],
                        "spec": ["replicas": 2], "status": ["selector": .string(selector)],
                    ]))
        }
        cluster.run(for: .minutes(10))
        cluster.autoscale([
            "scaleTargetRef": ["apiVersion": "example.com/v1", "kind": "Widget", "name": "web"]
        ])
        cluster.run(for: .seconds(1))
        #expect(cluster.api[key]?["spec"]?["replicas"]?.integer == replicas)
        #expect(Self.condition(cluster, "ScalingActive")[1] == reason)
    }

    @Test func twiceTheTargetMakesTwiceThePods() {
        var cluster = Self.cluster(using: 100)
        cluster.run(for: .seconds(1))
        #expect(Self.replicas(cluster) == 4)
        let status = cluster.api[Self.key]?["status"] ?? [:]
        #expect(status["currentReplicas"] == 2)
        #expect(status["desiredReplicas"] == 4)
        #expect(
            status["currentMetrics"]?[0] == [
                "type": "Resource",
                "resource": [
                    "name": "cpu",
                    "current": ["averageUtilization": 100, "averageValue": "100m"],
                ],
            ])
        #expect(
            Self.condition(cluster, "AbleToScale") == [
                "True", "SucceededRescale",
                "the HPA controller was able to update the target scale to 4",
            ])
        #expect(
            Self.condition(cluster, "ScalingActive") == [
                "True", "ValidMetricFound",
                "the HPA was able to successfully calculate a replica count from cpu resource "
                    + "utilization (percentage of request)",
            ])
        #expect(Self.condition(cluster, "ScalingLimited")[1] == "DesiredWithinRange")
        let event = cluster.api.all(.events).first { $0["reason"] == "SuccessfulRescale" }
        #expect(
            event?["message"]?.string
                == "New size: 4; reason: cpu resource utilization (percentage of request) above "
                + "target")
    }

    @Test func aTenthMoreOrLessChangesNothing() {
        var cluster = Self.cluster(using: 55)
        cluster.run(for: .minutes(10))
        #expect(Self.replicas(cluster) == 2)
        #expect(Self.condition(cluster, "AbleToScale")[1] == "ReadyForNewScale")
    }

    @Test func fewerPodsAreLeftOnlyWhenFiveMinutesAskedForNoMore() {
        var cluster = Self.cluster(replicas: 4, using: 10)
        cluster.run(for: .seconds(280))
        #expect(Self.replicas(cluster) == 4)
        #expect(Self.condition(cluster, "AbleToScale")[1] == "ScaleDownStabilized")
        cluster.run(for: .seconds(40))
        #expect(Self.replicas(cluster) == 1)
    }

    @Test func podsWithoutWorkGoButForTheLeast() {
        var cluster = Self.cluster(replicas: 4, using: 0, ["minReplicas": 2])
        cluster.run(for: .minutes(6))
        #expect(Self.replicas(cluster) == 2)
        #expect(Self.condition(cluster, "ScalingActive")[1] == "ValidMetricFound")
        #expect(Self.condition(cluster, "ScalingLimited").prefix(2) == ["True", "TooFewReplicas"])
    }

    @Test func theBoundsHold() {
        var cluster = Self.cluster(using: 1_000, ["maxReplicas": 3])
        cluster.run(for: .seconds(1))
        #expect(Self.replicas(cluster) == 3)
        #expect(Self.condition(cluster, "ScalingLimited").prefix(2) == ["True", "TooManyReplicas"])

        cluster = Self.cluster(using: 50, ["minReplicas": 3])
        cluster.run(for: .seconds(1))
        #expect(Self.replicas(cluster) == 3)
        let event = cluster.api.all(.events).first { $0["reason"] == "SuccessfulRescale" }
        #expect(
            event?["message"]?.string
                == "New size: 3; reason: Current number of replicas below Spec.MinReplicas")
    }

    @Test func aPolicySaysHowFastItGoes() {
        let up: JSON = [
            "stabilizationWindowSeconds": 0, "selectPolicy": "Max",
            "policies": [["type": "Pods", "value": 1, "periodSeconds": 60]],
        ]
        var cluster = Self.cluster(using: 1_000, ["behavior": ["scaleUp": up]])
        cluster.run(for: .seconds(50))
        #expect(Self.replicas(cluster) == 3)
        #expect(Self.condition(cluster, "ScalingLimited")[1] == "ScaleUpLimit")
        cluster.run(for: .seconds(30))
        #expect(Self.replicas(cluster) == 4)
    }

    @Test func aDisabledDirectionIsNotTaken() {
        let rules: JSON = ["selectPolicy": "Disabled", "stabilizationWindowSeconds": 0]
        var cluster = Self.cluster(replicas: 4, using: 1, ["behavior": ["scaleDown": rules]])
        cluster.run(for: .minutes(10))
        #expect(Self.replicas(cluster) == 4)
    }

    @Test func aTargetOfZeroIsLeftAlone() {
        var cluster = Self.cluster(replicas: 0, using: 1_000)
        cluster.run(for: .minutes(1))
        #expect(Self.replicas(cluster) == 0)
        #expect(Self.condition(cluster, "ScalingActive")[1] == "ScalingDisabled")
    }

    @Test func whatIsNotMeasuredAnyMoreIsNotShown() {
        var cluster = Self.cluster(using: 50)
        cluster.run(for: .seconds(1))
        #expect(cluster.api[Self.key]?["status"]?["currentMetrics"]?.array?.count == 1)
        cluster.user { $0.must(.patch(DeploymentTests.key, ["spec": ["replicas": 0]])) }
        cluster.run(for: .seconds(20))
        #expect(cluster.api[Self.key]?["status"]?["currentMetrics"]?.array == nil)
    }

    @Test func withoutMeasurementsItSaysSo() {
        var cluster = Self.cluster(using: 50)
        cluster.usage = { _ in PodUsage() }
        cluster.run(for: .seconds(20))
        let fault =
            "failed to get cpu utilization: unable to get metrics for resource cpu: no metrics "
            + "returned from resource metrics API"
        #expect(
            Self.condition(cluster, "ScalingActive") == [
                "False", "FailedGetResourceMetric",
                "the HPA was unable to compute the replica count: " + fault,
            ])
        let messages = cluster.api.all(.events).compactMap { $0["message"]?.string }
        #expect(messages.contains(fault))
        #expect(
            messages.contains(
                "invalid metrics (1 invalid out of 1), first error is: failed to get cpu resource "
                    + "metric value: " + fault))
        #expect(cluster.api[Self.key]?["status"]?["currentMetrics"] == [["type": ""]])
    }

    @Test func aMetricThatNobodyServesKeepsTheNumberFromFalling() {
        let metrics: JSON = [
            [
                "type": "Pods",
                "pods": [
                    "metric": ["name": "packets"],
                    "target": ["type": "AverageValue", "averageValue": "1k"],
                ],
            ],
            AutoscalerTests.processor,
        ]
        var cluster = Self.cluster(replicas: 4, using: 1, ["metrics": metrics])
        cluster.run(for: .minutes(10))
        #expect(Self.replicas(cluster) == 4)
        #expect(
            Self.condition(cluster, "ScalingActive") == [
                "False", "FailedGetPodsMetric",
                "the HPA was unable to compute the replica count: unable to get metric packets: "
                    + "unable to fetch metrics from custom metrics API: no custom metrics API "
                    + "(custom.metrics.k8s.io) registered",
            ])
        cluster.usage = { $0.usage(of: 100) }
        cluster.run(for: .seconds(16))
        #expect((Self.replicas(cluster) ?? 0) > 4)
    }

    @Test func aTargetThatIsNotThereIsNamed() {
        let other: JSON = ["apiVersion": "apps/v1", "kind": "Deployment", "name": "x"]
        var cluster = Self.cluster(using: 1, ["scaleTargetRef": other])
        cluster.run(for: .seconds(1))
        #expect(
            Self.condition(cluster, "AbleToScale") == [
                "False", "FailedGetScale",
                "the HPA controller was unable to get the target's current scale: "
                    + "deployments.apps \"x\" not found",
            ])
    }

    @Test func twoAutoscalersOfOneTargetDoNothing() {
        var cluster = Self.cluster(using: 50)
        cluster.autoscale([:], named: "other")
        cluster.usage = { $0.usage(of: 500) }
        cluster.run(for: .minutes(1))
        #expect(Self.replicas(cluster) == 2)
        #expect(
            Self.condition(cluster, "ScalingActive").last
                == "pods by selector app=web are controlled by multiple HPAs: [default/other "
                + "default/web]")
    }

    @Test func oneContainerMayBeTheMeasure() {
        var metric: JSON = ["type": "ContainerResource"]
        metric["containerResource"] = [
            "name": "memory", "container": "c",
            "target": ["type": "AverageValue", "averageValue": "64Mi"],
        ]
        var cluster = Self.cluster(using: 1, ["metrics": [metric]])
        cluster.run(for: .seconds(1))
        #expect(Self.replicas(cluster) == 4)
        let current = cluster.api[Self.key]?["status"]?["currentMetrics"]?[0]?["containerResource"]
        #expect(
            current == [
                "name": "memory", "container": "c", "current": ["averageValue": "128Mi"],
            ])
    }

    static let processor: JSON = [
        "type": "Resource",
        "resource": [
            "name": "cpu", "target": ["type": "Utilization", "averageUtilization": 50],
        ],
    ]

    /// Who is not measured yet speaks against a change, and for none on target.
    @Test(arguments: [("100m", 50), ("50m", 15)] as [(String, Int64)])
    func aPodWithoutAMeasurementChangesNothing(_ request: String, _ used: Int64) {
        var cluster = ControlHarness.cluster()
        cluster.user {
            $0.must(.create(.deployments, ControlHarness.deployment(replicas: 2, cpu: request)))
        }
        cluster.run(for: .minutes(10))
        let measured = cluster.pods()[0].uid
        cluster.usage = { cluster in
            var usage = cluster.usage(of: used)
            usage.samples = usage.samples.filter { $0.key == measured }
            return usage
        }
        cluster.autoscale([:])
        cluster.run(for: .minutes(10))
        #expect(Self.replicas(cluster) == 2)
    }

    /// Another machine's word, which may be anything.
    @Test func aUseBeyondAllNumbersAsksForTheMost() {
        let containers: JSON = [
            ["name": "c", "image": "1", "resources": ["requests": ["memory": "1m"]]]
        ]
        let memory: JSON = [
            "type": "Resource",
            "resource": [
                "name": "memory", "target": ["type": "Utilization", "averageUtilization": 50],
            ],
        ]
        var web = ControlHarness.deployment(replicas: 2)
        web[path: ["spec", "template", "spec", "containers"]] = containers
        var cluster = ControlHarness.cluster()
        cluster.user { $0.must(.create(.deployments, web)) }
        cluster.usage = { cluster in
            var usage = cluster.usage(of: 1)
            for uid in usage.samples.keys {
                usage.samples[uid]?.containers["c"]?.memoryBytes = .max
            }
            return usage
        }
        cluster.run(for: .minutes(10))
        cluster.autoscale(["metrics": [memory], "maxReplicas": 3])
        cluster.run(for: .seconds(1))
        #expect(Self.replicas(cluster) == 3)
    }

    @Test func theNumberMayBeSetBackWhenItIsTheHighest() {
        var cluster = ControlHarness.cluster()
        let set = ObjectKey(.statefulSets, namespace: "default", name: "web")
        cluster.user {
            $0.must(
                .create(.statefulSets, ControlHarness.workload(.statefulSets, replicas: 1)))
        }
        cluster.usage = { $0.usage(of: 1_000_000) }
        cluster.run(for: .minutes(10))
        let policy: JSON = ["type": "Percent", "value": 2_147_483_647, "periodSeconds": 1_800]
        cluster.autoscale([
            "minReplicas": 2_147_483_647, "maxReplicas": 2_147_483_647,
            "scaleTargetRef": ["apiVersion": "apps/v1", "kind": "StatefulSet", "name": "web"],
            "behavior": ["scaleUp": ["policies": [policy]]],
        ])
        for _ in 0..<3 {
            cluster.run(for: .seconds(16))
            #expect(cluster.api[set]?["spec"]?["replicas"] == 2_147_483_647)
            cluster.user { $0.must(.patch(set, ["spec": ["replicas": 1]])) }
        }
        cluster.user { $0.must(.patch(Self.key, ["spec": ["minReplicas": 1]])) }
        cluster.run(for: .seconds(16))
        #expect(cluster.api[set]?["spec"]?["replicas"] == 1)
        #expect(Self.condition(cluster, "ScalingLimited")[1] == "ScaleUpLimit")
    }

    @Test func aToleranceBelowNothingToleratesNothing() {
        let policy: JSON = ["type": "Pods", "value": 4, "periodSeconds": 15]
        let rules: JSON = ["tolerance": "-1", "policies": [policy]]
        var cluster = Self.cluster(using: 100, ["behavior": ["scaleUp": rules]])
        cluster.run(for: .seconds(1))
        #expect(Self.replicas(cluster) == 4)
    }
}

extension ControlHarness {
    /// Every running Pod uses so many thousandths of a processor, and 128 MiB.
    fileprivate func usage(of cpu: Int64) -> PodUsage {
        var usage = PodUsage()
        for pod in pods() where pod.phase == "Running" {
            usage.samples[pod.uid] = PodUsage.Sample(
                time: wall, window: .seconds(10),
                containers: [
                    "c": ResourceUsage(cpu: cpu * 1_000_000, memoryBytes: 128 << 20)
                ])
        }
        return usage
    }

    fileprivate mutating func autoscale(_ changes: JSON, named name: String = "web") {
        var spec: JSON = [
            "minReplicas": 1, "maxReplicas": 10, "metrics": [AutoscalerTests.processor],
            "scaleTargetRef": ["apiVersion": "apps/v1", "kind": "Deployment", "name": "web"],
        ]
        for (name, value) in changes.object ?? [:] { spec[name] = value }
        user {
            $0.must(
                .create(
                    .horizontalPodAutoscalers,
                    [
                        "apiVersion": "autoscaling/v2", "kind": "HorizontalPodAutoscaler",
                        "metadata": ["name": .string(name), "namespace": "default"], "spec": spec,
                    ]))
        }
    }
}
