import Base
import Control
import JSON
import Objects
import Testing

/// Namespaces in which other servers keep objects.
@Suite struct ForeignContentTests {
    private let shop = ObjectKey(.namespaces, name: "shop")

    /// A cluster with two servers that extend the API, and a namespace that is being deleted.
    private func cluster(_ probe: @escaping (ExtensionProbe) -> String?) -> ControlHarness {
        var cluster = ControlHarness.cluster(machines: 1)
        cluster.probe = probe
        cluster.user { api in
            for group in ["a.example.com", "b.example.com"] {
                api.must(
                    .create(
                        .apiServices,
                        [
                            "metadata": ["name": .string("v1.\(group)")],
                            "spec": [
                                "group": .string(group), "version": "v1",
                                "service": ["name": "fruits", "namespace": "default"],
                            ],
                        ]))
            }
            api.must(
                .create(
                    .services,
                    [
                        "metadata": ["name": "fruits", "namespace": "default"],
                        "spec": ["type": "ExternalName", "externalName": "fruits.example.com"],
                    ]))
            api.must(.create(.namespaces, ["metadata": ["name": "shop"]]))
            api.must(
                .create(.configMaps, ["metadata": ["name": "mine", "namespace": "shop"]]))
        }
        cluster.settle()
        cluster.user { $0.must(.delete(shop)) }
        cluster.run(for: .seconds(5))
        cluster.settle()
        return cluster
    }

    private func emptied(_ cluster: ControlHarness) -> [String] {
        cluster.probes.filter { $0.emptied == "shop" }.map(\.name)
    }

    @Test func `each server empties a namespace before it goes`() {
        let cluster = cluster { _ in nil }
        #expect(emptied(cluster) == ["v1.a.example.com", "v1.b.example.com"])
        #expect(cluster.api[shop] == nil)
    }

    @Test func `a namespace waits for what a server still has`() {
        let words = "fruits.b.example.com has 1 resource instances"
        var cluster = cluster { $0.emptied != nil && $0.served.group.hasPrefix("b") ? words : nil }
        let conditions = cluster.api[shop]?["status"]?["conditions"]?.array ?? []
        let failure = conditions.first { $0["type"] == "NamespaceDeletionContentFailure" }
        #expect(failure?["status"] == "True")
        #expect(
            failure?["message"]?.string
                == "Failed to delete all resource types, 1 remaining: b.example.com/v1: \(words)")
        cluster.run(for: .seconds(300))
        #expect(cluster.api[shop] != nil)
        // The first one is not asked again, and the other one less and less often.
        #expect(emptied(cluster).count { $0 == "v1.a.example.com" } == 1)
        #expect((10...20).contains(emptied(cluster).count))
        cluster.probe = { _ in nil }
        cluster.run(for: .seconds(31))
        #expect(cluster.api[shop] == nil)
    }

    @Test func `a server that is given up holds nothing up`() {
        var cluster = cluster { _ in "connection refused" }
        #expect(cluster.api[shop] != nil)
        for group in ["a", "b"] {
            cluster.user {
                $0.must(.delete(ObjectKey(.apiServices, name: "v1.\(group).example.com")))
            }
        }
        cluster.settle()
        #expect(cluster.api[shop] == nil)
    }
}
