import APIServer
import JSON
import Testing

/// A workload's Pods have equal specs, of which the server remembers what it found out.
@Suite("Specs that come again")
struct VerbsRepeatedSpecTests {
    private let pods = "/api/v1/namespaces/default/pods"

    /// A good spec, with something that clients are warned of.
    private func pod(_ name: String, annotations: JSON? = nil) -> JSON {
        var pod = Sample.pod(name, labels: ["app": "web"])
        pod[path: ["spec", "hostAliases"]] = [
            ["ip": "192.0.2.1", "hostnames": ["a"]], ["ip": "192.0.2.1", "hostnames": ["b"]],
        ]
        pod[path: ["metadata", "annotations"]] = annotations
        return pod
    }

    private func warnings(_ response: APIResponse) -> [String] {
        response.headers.filter { $0.name == "Warning" }.map(\.value)
    }

    @Test("What is made again is as it was the first time")
    func equal() throws {
        var harness = try VerbsHarness()
        let first = try harness.run(harness.request(.post, pods, pod("a")))
        let second = try harness.run(harness.request(.post, pods, pod("b")))
        #expect(first.code == 201 && second.code == 201)
        #expect(warnings(first).count == 1)
        #expect(warnings(first) == warnings(second))
        let (one, other) = (try JSON(parsing: first.body), try JSON(parsing: second.body))
        #expect(one["spec"] == other["spec"])
        #expect(one["metadata"]?["managedFields"] == other["metadata"]?["managedFields"])
        let fields = one["metadata"]?["managedFields"]?[0]?["fieldsV1"]
        #expect(fields?.object?.names == ["f:metadata", "f:spec"])
        #expect(fields?["f:spec"]?["f:hostAliases"] != nil)
    }

    @Test("What is wrong beside a good spec is found all the same")
    func metadata() throws {
        var harness = try VerbsHarness()
        _ = try harness.expect(.post, pods, pod("a"), code: 201)
        _ = try harness.expect(.post, pods, pod("A"), code: 422)
        let old: JSON = ["security.alpha.kubernetes.io/sysctls": "x"]
        let noted = try harness.run(harness.request(.post, pods, pod("b", annotations: old)))
        #expect(warnings(noted).count == 2)
        let plain = try harness.run(
            harness.request(.post, pods, pod("d", annotations: ["example.com/note": "x"])))
        #expect(warnings(plain).count == 1)
        var bad = pod("c")
        bad[path: ["spec", "restartPolicy"]] = "Sometimes"
        for _ in 0..<2 { _ = try harness.expect(.post, pods, bad, code: 422) }
    }
}
