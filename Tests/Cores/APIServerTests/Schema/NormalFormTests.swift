import APIResources
import APIServer
import JSON
import Objects
import Testing

/// Documents are kept as they come out of the types of Kubernetes.
@Suite("Normal form")
struct NormalFormTests {
    @Test(
        "Amounts are as short as they go",
        arguments: [
            ("0.5", "500m"), ("1000m", "1"), ("1500m", "1500m"), ("1000", "1k"), ("1024", "1024"),
            ("1024Mi", "1Gi"), ("1.5Gi", "1536Mi"), ("0.5Ki", "512"), ("100M", "100M"),
            ("0.0005", "500u"), ("1e3", "1e3"), ("10e1", "100"), ("12E2", "1200"), ("+2", "2"),
            ("0Gi", "0"), ("-2000m", "-2"), ("0.1n", "1n"), ("9999999999E", "9999999999E"),
            ("9223372036854775808", "9223372036854775807"), ("12E", "12E"), ("1e21", "1e21"),
            (".001Ki", "1024m"), (".000000000001Ki", "2n"), ("100.035k", "100035"),
            ("16Ei", "9223372036854775807"), ("1E", "1E"), ("100Gi", "100Gi"), ("007", "7"),
            ("1.2Gi", "1288490188800m"), ("-0.1Mi", "-104857600m"), ("0.9999Ki", "1023897600u"),
            ("1Gi ", "1Gi"), (" 0.5\u{A0}", "500m"), ("Gi", "0"), ("2.0Gi", "2Gi"),
        ])
    func quantities(_ given: String, _ kept: String) throws {
        let quota: JSON = [
            "metadata": ["name": "q"], "spec": ["hard": ["example.com/x": .string(given)]],
        ]
        let definition = try #require(ResourceRegistry.builtIn[.resourceQuotas])
        let document = try definition.decode(quota, .strict).document
        #expect(document["spec"]?["hard"]?["example.com/x"] == .string(kept))
    }

    @Test("What is as good as left out is left out, and what is set to nothing stays")
    func empty() throws {
        var harness = try VerbsHarness()
        let pod = try harness.expect(
            .post, "/api/v1/namespaces/default/pods",
            JSON(
                parsing: #"""
                    {"metadata": {"name": "p", "labels": {}, "annotations": {"a": ""},
                                  "finalizers": []},
                     "spec": {"hostNetwork": false, "hostname": "", "nodeSelector": {},
                       "automountServiceAccountToken": false, "volumes": [],
                       "containers": [{"name": "a", "image": "b", "args": [], "tty": false,
                         "env": [{"name": "A", "value": ""}],
                         "securityContext": {"runAsUser": 0, "privileged": false},
                         "resources": {"limits": {"cpu": 0.5, "memory": "1024Mi"}}}]}}
                    """#), code: 201)
        #expect(pod["metadata"]?["labels"] == nil)
        #expect(pod["metadata"]?["finalizers"] == nil)
        #expect(pod["metadata"]?["annotations"] == ["a": ""])
        for name in ["hostNetwork", "hostname", "nodeSelector", "volumes"] {
            #expect(pod["spec"]?[name] == nil)
        }
        #expect(pod["spec"]?["automountServiceAccountToken"] == false)
        let container = try #require(pod["spec"]?["containers"]?[0])
        #expect(container["args"] == nil)
        #expect(container["tty"] == nil)
        #expect(container["env"] == [["name": "A"]])
        #expect(container["securityContext"] == ["runAsUser": 0, "privileged": false])
        #expect(container["resources"]?["limits"] == ["cpu": "500m", "memory": "1Gi"])
    }

    @Test("An empty list stays where Go's JSON writes one: some clients insist on it")
    func emptyLists() throws {
        let definition = try #require(ResourceRegistry.builtIn[.roles])
        let role: JSON = ["metadata": ["name": "r", "finalizers": []], "rules": []]
        let document = try definition.decode(role, .strict).document
        #expect(document["rules"] == [])
        #expect(document["metadata"]?["finalizers"] == nil)
    }

    @Test("Times are in UTC, and have the digits that their field has")
    func times() throws {
        let definition = try #require(ResourceRegistry.builtIn[.leases])
        let lease: JSON = [
            "metadata": ["name": "a", "creationTimestamp": "2026-01-02T03:04:05+01:00"],
            "spec": ["renewTime": "2026-01-02T03:04:05.100000+02:00"],
        ]
        let document = try definition.decode(lease, .strict).document
        #expect(document["metadata"]?["creationTimestamp"] == "2026-01-02T02:04:05Z")
        #expect(document["spec"]?["renewTime"] == "2026-01-02T01:04:05.100000Z")
    }
}
