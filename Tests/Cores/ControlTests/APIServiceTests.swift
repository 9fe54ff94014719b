import Base
import Control
import JSON
import Objects
import Testing

/// APIServices: those that every cluster has, and those whose servers are looked after.
@Suite struct APIServiceTests {
    private let key = ObjectKey(.apiServices, name: "v1.example.com")
    private static let label = "kube-aggregator.kubernetes.io/automanaged"

    private func condition(_ cluster: ControlHarness) -> [String]? {
        let conditions = cluster.api[key]?["status"]?["conditions"]?.array ?? []
        return conditions.first.map { condition in
            ["status", "reason", "message"].compactMap { condition[$0]?.string }
        }
    }

    @Test(arguments: [label, "app"])
    func `only the metrics APIService of an older version is deleted`(label: String) {
        var cluster = ControlHarness.cluster(machines: 1)
        let name = "v1beta1.metrics.k8s.io"
        let document: JSON = [
            "apiVersion": "apiregistration.k8s.io/v1", "kind": "APIService",
            "metadata": ["name": .string(name), "labels": .object([label: "onstart"])],
        ]
        cluster.user { $0.must(.create(.apiServices, document)) }
        cluster.recordMigration(nil)
        let isKept = cluster.api[ObjectKey(.apiServices, name: name)]?.object != nil
        #expect(isKept == (label == "app"))
    }

    /// A cluster with an APIService whose Service is `default/fruits`.
    private func cluster() -> ControlHarness {
        var cluster = ControlHarness.cluster(machines: 1)
        cluster.user {
            $0.must(
                .create(
                    .apiServices,
                    [
                        "apiVersion": "apiregistration.k8s.io/v1", "kind": "APIService",
                        "metadata": ["name": "v1.example.com"],
                        "spec": [
                            "group": "example.com", "version": "v1",
                            "service": ["name": "fruits", "namespace": "default", "port": 443],
                        ],
                    ]))
        }
        cluster.settle()
        return cluster
    }

    private func addService(_ cluster: inout ControlHarness, port: JSON = 443) {
        cluster.user {
            $0.must(
                .create(
                    .services,
                    [
                        "apiVersion": "v1", "kind": "Service",
                        "metadata": ["name": "fruits", "namespace": "default"],
                        "spec": [
                            "type": "ClusterIP", "clusterIP": "10.96.0.77",
                            "ports": [["name": "https", "port": port]],
                        ],
                    ]))
        }
        cluster.settle()
    }

    private func addSlice(_ cluster: inout ControlHarness, isReady: JSON) {
        cluster.user {
            $0.must(
                .create(
                    .endpointSlices,
                    [
                        "apiVersion": "discovery.k8s.io/v1", "kind": "EndpointSlice",
                        "metadata": [
                            "name": .string("fruits-\(isReady)"), "namespace": "default",
                            "labels": ["kubernetes.io/service-name": "fruits"],
                        ],
                        "addressType": "IPv4", "ports": [["name": "https", "port": 8_443]],
                        "endpoints": [
                            ["addresses": ["10.244.0.9"], "conditions": ["ready": isReady]]
                        ],
                    ]))
        }
        cluster.settle()
    }

    @Test func everyClusterHasThoseThatItServesItself() {
        var cluster = ControlHarness.cluster(machines: 1)
        let apps = ObjectKey(.apiServices, name: "v1.apps")
        #expect(cluster.api[apps]?["metadata"]?["labels"]?[Self.label] == "onstart")
        #expect(cluster.api[apps]?["spec"]?["groupPriorityMinimum"] == 17_800)
        #expect(cluster.api[apps]?["status"]?["conditions"]?[0]?["reason"] == "Local")
        #expect(cluster.api[ObjectKey(.apiServices, name: "v1.")]?["spec"]?["group"] == nil)
        cluster.user { $0.must(.delete(apps)) }
        #expect(cluster.api[apps] == nil)
        cluster.settle()
        #expect(cluster.api[apps] != nil)
    }

    @Test func customResourcesHaveThemWhileTheyAreServed() {
        var cluster = ControlHarness.cluster(machines: 1)
        let definition = ObjectKey(.customResourceDefinitions, name: "widgets.example.com")
        cluster.user {
            $0.must(.create(.customResourceDefinitions, DefinitionTests.definition()))
        }
        cluster.settle()
        #expect(cluster.api[key]?["metadata"]?["labels"]?[Self.label] == "true")
        #expect(
            cluster.api[key]?["spec"] == [
                "group": "example.com", "version": "v1", "groupPriorityMinimum": 1_000,
                "versionPriority": 100,
            ])
        #expect(cluster.api[ObjectKey(.apiServices, name: "v1beta1.example.com")] != nil)
        #expect(cluster.api[ObjectKey(.apiServices, name: "v1alpha1.example.com")] == nil)
        cluster.user { $0.must(.delete(definition)) }
        cluster.settle()
        #expect(cluster.api[key] == nil)
    }

    @Test func itIsToldWhatIsMissing() {
        var cluster = cluster()
        #expect(
            condition(cluster) == [
                "False", "ServiceNotFound", #"service/fruits in "default" is not present"#,
            ])
        var other = cluster
        addService(&other, port: 80)
        #expect(
            condition(other) == [
                "False", "ServicePortError",
                #"service/fruits in "default" is not listening on port 443"#,
            ])
        addService(&cluster)
        #expect(
            condition(cluster) == [
                "False", "EndpointsNotFound",
                #"cannot find endpointslices for service/fruits in "default""#,
            ])
        addSlice(&cluster, isReady: false)
        #expect(
            condition(cluster) == [
                "False", "MissingEndpoints",
                #"endpointslices for service/fruits in "default" have no addresses with port "#
                    + #"name "https""#,
            ])
        #expect(cluster.probes.isEmpty)
    }

    @Test func aServerIsAskedUntilItAnswersAndThenNowAndAgain() {
        var cluster = cluster()
        addService(&cluster)
        addSlice(&cluster, isReady: true)
        #expect(condition(cluster) == ["False", "FailedDiscoveryCheck", "refused"])
        #expect(
            cluster.probes.last?.addresses
                == [ExtensionServer.Address(host: "10.244.0.9", port: 8_443)])
        cluster.probe = { _ in nil }
        cluster.run(for: .seconds(31))
        #expect(condition(cluster) == ["True", "Passed", "all checks passed"])
        let (asked, written) = (cluster.probes.count, cluster.writes.count)
        cluster.run(for: .seconds(300))
        #expect((9...11).contains(cluster.probes.count - asked))
        #expect(cluster.writes.count == written)
        cluster.probe = { _ in "gone" }
        cluster.run(for: .seconds(31))
        #expect(condition(cluster) == ["False", "FailedDiscoveryCheck", "gone"])
    }
}
