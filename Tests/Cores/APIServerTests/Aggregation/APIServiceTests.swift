import APIResources
import APIServer
import Base
import JSON
import Objects
import Testing

/// APIServices as objects.
@Suite struct APIServiceTests {
    private static let path = "/apis/apiregistration.k8s.io/v1/apiservices"

    private static func document(_ name: String, _ spec: JSON) -> JSON {
        [
            "apiVersion": "apiregistration.k8s.io/v1", "kind": "APIService",
            "metadata": ["name": .string(name)], "spec": spec,
        ]
    }

    @Test func `one without a Service is available at once`() throws {
        var harness = try VerbsHarness()
        let made = try harness.expect(
            .post, Self.path,
            Self.document(
                "v1.apps",
                [
                    "group": "apps", "version": "v1", "groupPriorityMinimum": 17_800,
                    "versionPriority": 15,
                ]), code: 201)
        #expect(
            made["status"]?["conditions"] == [
                [
                    "type": "Available", "status": "True", "reason": "Local",
                    "lastTransitionTime": made["metadata"]?["creationTimestamp"] ?? .null,
                    "message": "Local APIServices are always available",
                ]
            ])
    }

    @Test func `a Service's port is the one of HTTPS`() throws {
        var harness = try VerbsHarness()
        let made = try harness.expect(
            .post, Self.path,
            Self.document(
                "v1.example.com",
                [
                    "group": "example.com", "version": "v1", "groupPriorityMinimum": 1,
                    "versionPriority": 1, "service": ["name": "s", "namespace": "n"],
                ]), code: 201)
        #expect(made["spec"]?["service"]?["port"] == 443)
        #expect(made["status"]?["conditions"] == nil)
    }

    @Test(arguments: [
        (
            #"{"group":"example.com","version":"v1"}"#,
            [
                "metadata.name", "spec.groupPriorityMinimum", "spec.versionPriority",
            ]
        ),
        (
            #"{"version":"v2","groupPriorityMinimum":20001,"versionPriority":1001}"#,
            ["metadata.name", "spec.group", "spec.groupPriorityMinimum", "spec.versionPriority"]
        ),
        (
            #"""
            {"group":"a","version":"x","groupPriorityMinimum":1,"versionPriority":1,
             "caBundle":"YQ==","insecureSkipTLSVerify":true}
            """#,
            ["spec.caBundle", "spec.insecureSkipTLSVerify"]
        ),
        (
            #"""
            {"group":"a","version":"x","groupPriorityMinimum":1,"versionPriority":1,
             "caBundle":"YQ==","insecureSkipTLSVerify":true,"service":{"port":70000}}
            """#,
            [
                "spec.service.namespace", "spec.service.name", "spec.service.port",
                "spec.insecureSkipTLSVerify",
            ]
        ),
    ])
    func `what does not fit is refused`(_ spec: String, _ fields: [String]) throws {
        var harness = try VerbsHarness()
        let refusal = try harness.expect(
            .post, Self.path, Self.document("x.a", try JSON(parsing: Array(spec.utf8))), code: 422)
        let causes = refusal["details"]?["causes"]?.array ?? []
        #expect(causes.compactMap { $0["field"]?.string } == fields, "\(refusal)")
    }

    @Test func `tables tell where the server is and whether it answers`() throws {
        let definition = try #require(ResourceRegistry.builtIn[.apiServices])
        func cells(_ document: JSON) -> JSON {
            let table = definition.table(
                [document], listMetadata: [:], include: .none, now: .init(seconds: 0))
            return table["rows"]?[0]?["cells"] ?? .null
        }
        var document = Self.document("v1.x", [:])
        #expect(cells(document) == ["v1.x", "Local", "Unknown", "<unknown>"])
        document["spec"]?["service"] = ["namespace": "n", "name": "s"]
        document["status"] = [
            "conditions": [["type": "Available", "status": "False", "reason": "MissingEndpoints"]]
        ]
        #expect(cells(document) == ["v1.x", "n/s", "False (MissingEndpoints)", "<unknown>"])
    }

    @Test func `every group version that is served has its priority`() throws {
        var harness = try VerbsHarness()
        let groups = try harness.expect(.get, "/apis", code: 200)["groups"]?.array ?? []
        let served = groups.flatMap { $0["versions"]?.array ?? [] }
            .compactMap { $0["groupVersion"]?.string }
        let known = GroupVersionPriority.builtIn.filter { !$0.group.isEmpty }
            .map { "\($0.group)/\($0.version)" }
        #expect(Set(served) == Set(known + ["apiregistration.k8s.io/v1"]))
        #expect(served.first == "apiregistration.k8s.io/v1")
    }
}
