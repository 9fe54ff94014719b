import APIResources
import APIServer
import Base
import JSON
import Objects
import Testing

/// Clients write members in their own order: Go in that of its structs, others sorted by name.
@Suite struct WriteBackTests {
    private static let statefulSet: JSON = [
        "apiVersion": "apps/v1", "kind": "StatefulSet", "metadata": ["name": "db"],
        "spec": [
            "serviceName": "db", "selector": ["matchLabels": ["app": "db"]],
            "template": [
                "metadata": ["labels": ["app": "db"]],
                "spec": ["containers": [["name": "main", "image": "busybox"]]],
            ],
            "volumeClaimTemplates": [
                [
                    "metadata": ["name": "data"],
                    "spec": [
                        "accessModes": ["ReadWriteOnce"],
                        "resources": ["requests": ["storage": "1Gi"]],
                    ],
                ]
            ],
        ],
    ]

    private static let fixtures = [
        "autoscaler", "clusterrole", "clusterrolebinding", "configmap", "cronjob", "deployment",
        "ingress", "job", "namespace", "poddisruptionbudget", "priorityclass", "role",
        "rolebinding", "secret-generic", "service-nodeport", "serviceaccount",
    ]

    private func shuffled(_ value: JSON, _ random: inout Random) -> JSON {
        if let elements = value.array { return .array(elements.map { shuffled($0, &random) }) }
        guard let object = value.object else { return value }
        let members = object.map { (random.next(), $0.name, shuffled($0.value, &random)) }
        return .object(JSONObject(members.sorted { $0.0 < $1.0 }.map { ($0.1, $0.2) }))
    }

    @Test(arguments: fixtures + ["statefulset"])
    func `an object that is written back with shuffled members does not change`(
        name: String
    ) throws {
        var document =
            try name == "statefulset" ? Self.statefulSet : ProtobufFixtureTests.document(name)
        document[path: ["metadata", "namespace"]] = nil
        let definition = try #require(
            ResourceRegistry.builtIn.definitions.first {
                $0.resource.apiVersion == document["apiVersion"]?.string
                    && $0.resource.kind == document["kind"]?.string
            })
        let resource = definition.resource
        let collection =
            (resource.group.isEmpty ? "/api/" : "/apis/") + resource.apiVersion
            + (resource.isNamespaced ? "/namespaces/default/" : "/") + resource.plural
        var harness = try VerbsHarness()
        let created = try harness.expect(.post, collection, document, code: 201)
        let path = "\(collection)/\(created["metadata"]?["name"]?.string ?? "")"
        var random = Random(seed: 1)
        for path in definition.hasStatusSubresource ? [path, path + "/status"] : [path] {
            for _ in 0..<5 {
                let body = shuffled(created, &random)
                #expect(try harness.expect(.put, path, body, code: 200) == created)
            }
        }
    }
}
