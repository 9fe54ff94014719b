import Base
import Control
import JSON
import Objects
import Testing

extension ControlHarness {
    /// Sets the number of the last migration, as a restored snapshot does, and settles.
    mutating func recordMigration(_ number: String?) {
        let record: JSON = [MigrationController.annotation: number.map(JSON.string) ?? .null]
        user { $0.must(.patch(MigrationController.key, ["metadata": ["annotations": record]])) }
        settle()
    }
}

@Suite struct MigrationTests {
    private var cluster = ControlHarness.cluster(machines: 1)
    private let metrics = ObjectKey(.apiServices, name: "v1beta1.metrics.k8s.io")

    private var last: String? {
        let metadata = cluster.api[MigrationController.key]?["metadata"]
        return metadata?["annotations"]?[MigrationController.annotation]?.string
    }

    @Test func `a new cluster needs no migration`() { #expect(last == "2") }

    @Test(
        arguments: [
            (nil, false, "2"), ("junk", false, "2"), ("-1", false, "2"), ("1", true, "2"),
            ("99", true, "99"),
        ] as [(String?, Bool, String)])
    mutating func `migrations resume after the recorded one`(
        recorded: String?, isKept: Bool, expected: String
    ) {
        let labels: JSON = ["kube-aggregator.kubernetes.io/automanaged": "onstart"]
        let document: JSON = [
            "apiVersion": "apiregistration.k8s.io/v1", "kind": "APIService",
            "metadata": ["name": .string(metrics.name), "labels": labels],
        ]
        cluster.user { $0.must(.create(.apiServices, document)) }
        cluster.recordMigration(recorded)
        cluster.run(for: .seconds(5))
        #expect((cluster.api[metrics] != nil) == isKept)
        #expect(last == expected)
    }
}
