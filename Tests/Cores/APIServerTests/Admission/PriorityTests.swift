import APIServer
import JSON
import Objects
import Testing

@Suite("Priorities")
struct PriorityTests {
    private let pods = "/api/v1/namespaces/default/pods"
    private let classes = "/apis/scheduling.k8s.io/v1/priorityclasses"

    private func pod(_ name: String, _ fields: JSON) -> JSON {
        var pod = Sample.pod(name)
        for (field, value) in fields.object ?? [:] { pod[path: ["spec", field]] = value }
        return pod
    }

    private func priorityClass(_ name: String, isDefault: Bool = true) -> JSON {
        ["metadata": ["name": .string(name)], "value": 7, "globalDefault": .bool(isDefault)]
    }

    @Test(
        "A Pod may say what its class comes to, but nothing else",
        arguments: [
            (["priority": 0, "preemptionPolicy": "PreemptLowerPriority"], nil),
            (["priorityClassName": "high", "priority": 7], nil),
            (
                ["priority": 5],
                "the integer value of priority (5) must not be provided in pod spec; priority "
                    + "admission controller computed 0 from the given PriorityClass name"
            ),
            (
                ["priorityClassName": "high", "preemptionPolicy": "Never"],
                "the string value of PreemptionPolicy (Never) must not be provided in pod spec; "
                    + "priority admission controller computed PreemptLowerPriority from the given "
                    + "PriorityClass name"
            ),
        ] as [(JSON, String?)])
    func givenNumbers(_ fields: JSON, _ refusal: String?) throws {
        var harness = try VerbsHarness()
        try harness.expect(.post, classes, priorityClass("high", isDefault: false), code: 201)
        let answer = try harness.expect(
            .post, pods, pod("p", fields), code: refusal == nil ? 201 : 403)
        #expect(answer["message"]?.string == refusal.map { "pods \"p\" is forbidden: \($0)" })
    }

    @Test("A static Pod of a machine brings its number along")
    func staticPods() throws {
        var harness = try VerbsHarness()
        var mirror = pod("p", ["priority": 2_000_001_000, "nodeName": "n"])
        mirror[path: ["metadata", "namespace"]] = "default"
        #expect(throws: StatusError.self) { try harness.write(.create(.pods, mirror)).get() }
        mirror[path: ["metadata", "annotations"]] = ["kubernetes.io/config.mirror": "h"]
        // A controller copies the annotation from a tenant's template.
        #expect(throws: StatusError.self) { try harness.write(.create(.pods, mirror)).get() }
        let made = try harness.mirror(mirror)
        #expect(made["spec"]?["priority"] == 2_000_001_000)
    }

    @Test("Only one class is that of Pods that name none")
    func oneDefault() throws {
        var harness = try VerbsHarness()
        try harness.expect(.post, classes, priorityClass("a"), code: 201)
        try harness.expect(.put, "\(classes)/a", priorityClass("a"), code: 200)
        let refusal = try harness.expect(.post, classes, priorityClass("b"), code: 403)
        #expect(
            refusal["message"]?.string
                == "priorityclasses.scheduling.k8s.io \"b\" is forbidden: PriorityClass a is "
                + "already marked as default. Only one default can exist")
        try harness.expect(.post, classes, priorityClass("b", isDefault: false), code: 201)
        try harness.expect(.put, "\(classes)/b", priorityClass("b"), code: 403)
    }
}
