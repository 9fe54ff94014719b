import APIServer
import Base
import JSON
import Objects
import Store
import Testing

@Suite("Bad input")
struct VerbsBadInputTests {
    private let pods = "/api/v1/namespaces/default/pods"

    private static func pod(_ change: (inout JSON) -> Void) -> JSON {
        var pod = Sample.pod("p")
        change(&pod)
        return pod
    }

    @Test("A body that is no JSON is shown where it begins")
    func unreadable() throws {
        var harness = try VerbsHarness()
        let start = "the object provided is unrecognized (must be of type Pod): "
        for (text, end) in [("", "(<empty>)"), ("{\"kind\"", "({\"kind\")"), ("ab", "(6162)")] {
            var request = harness.request(.post, pods)
            request.body = Array(text.utf8)
            let response = try harness.run(request)
            let message = try JSON(parsing: response.body)["message"]?.string ?? ""
            #expect(response.code == 400)
            #expect(message.hasPrefix(start) && message.hasSuffix(end), "\(message)")
        }
    }

    @Test(
        "A patch that cannot be read is refused in the words of its kind",
        arguments: [
            ("json-patch+json", "x", "error decoding patch: invalid character 'x'"),
            ("merge-patch+json", "x", "error decoding patch: invalid character 'x'"),
            (
                "merge-patch+json", "[]",
                "error decoding patch: json: cannot unmarshal array into Go value of type map"
            ),
            (
                "json-patch+json", "{}",
                "error decoding patch: json: cannot unmarshal object into Go value of type "
                    + "[]handlers.jsonPatchOp"
            ),
            (
                "json-patch+json", "[1]",
                "error decoding patch: json: cannot unmarshal number into Go value of type "
                    + "handlers.jsonPatchOp"
            ),
            ("strategic-merge-patch+json", "x", "invalid character 'x'"),
            (
                "strategic-merge-patch+json", "[]",
                "json: cannot unmarshal array into Go value of type map[string]interface {}"
            ),
        ])
    func unreadablePatch(_ type: String, _ text: String, _ beginning: String) throws {
        var harness = try VerbsHarness()
        let maps = "/api/v1/namespaces/default/configmaps"
        try harness.expect(.post, maps, Sample.configMap("a"), code: 201)
        var request = harness.request(.patch, "\(maps)/a", contentType: "application/\(type)")
        request.body = Array(text.utf8)
        let response = try harness.run(request)
        let message = try JSON(parsing: response.body)["message"]?.string ?? ""
        #expect(response.code == 400)
        #expect(message.hasPrefix(beginning), "\(message)")
    }

    @Test(
        "A timeout is a duration, unless the request goes on until somebody ends it",
        arguments: [
            ("5s", nil), ("1m0.5s", nil), ("0", nil), ("", nil),
            ("x", #"invalid duration "x""#), ("5", #"missing unit in duration "5""#),
            ("5y", #"unknown unit "y" in duration "5y""#),
        ] as [(String, String?)])
    func timeout(_ text: String, _ fault: String?) throws {
        var harness = try VerbsHarness()
        let path = "\(pods)?timeout=\(text)"
        let answer = try harness.expect(.get, path, code: fault == nil ? 200 : 400)
        #expect(
            answer["message"]?.string
                == fault.map { "invalid timeout specified in the request URL - time: \($0)" })
        _ = try harness.watch("\(path)&watch=1")
    }

    static let manifests: [(String, JSON, Int, String)] = [
        (
            "unknown field", pod { $0["lables"] = ["a": "b"] }, 400,
            "strict decoding error: unknown field \"lables\""
        ),
        (
            "unknown field in a container",
            pod { $0[path: ["spec", "containers"]] = [["name": "a", "image": "b", "imagee": "c"]] },
            400, "unknown field \"spec.containers[0].imagee\""
        ),
        (
            "wrong type", pod { $0[path: ["spec", "containers"]] = "none" }, 400,
            "cannot be handled as a Pod: json: cannot unmarshal string into Go struct field"
        ),
        (
            "missing name", pod { $0["metadata"] = [:] }, 422,
            "name or generateName is required"
        ),
        (
            "bad name", pod { $0[path: ["metadata", "name"]] = "Not_A_Name" }, 422,
            "Pod \"Not_A_Name\" is invalid: metadata.name: Invalid value: \"Not_A_Name\""
        ),
        (
            "two containers of one name",
            pod {
                $0[path: ["spec", "containers"]] = [
                    ["name": "a", "image": "x"], ["name": "a", "image": "x"],
                ]
            }, 422, "spec.containers[1].name: Duplicate value: \"a\""
        ),
        (
            "no containers", pod { $0["spec"] = [:] }, 422, "spec.containers: Required value"
        ),
        (
            "another kind", pod { $0["kind"] = "Service" }, 400,
            "converting (v1.Service) to (core.Pod): unknown conversion"
        ),
        (
            "another version", pod { $0["apiVersion"] = "v2" }, 400,
            "does not match the expected API version"
        ),
        (
            "a version", pod { $0[path: ["metadata", "resourceVersion"]] = "7" }, 500,
            "resourceVersion should not be set on objects to be created"
        ),
        ("a list", [], 400, "cannot be handled as a Pod"),
        ("a number", 1, 400, "cannot be handled as a Pod"),
    ]

    @Test("A bad manifest is refused with the reason", arguments: manifests)
    func manifest(_ what: String, _ body: JSON, _ code: Int, _ message: String) throws {
        var harness = try VerbsHarness()
        let status = try harness.expect(
            .post, "\(pods)?fieldValidation=Strict", body, code: code)
        #expect(status["message"]?.string?.contains(message) ?? false, "\(what): \(status.text)")
        #expect(harness.store.revision.number == 2)
    }

    private func post(_ harness: inout VerbsHarness, _ body: [UInt8]) throws -> APIResponse {
        var request = harness.request(.post, pods)
        request.body = body
        return try harness.run(request)
    }

    @Test(arguments: [(32_768, 422), (32_769, 400)])
    func `a flood of empty containers is refused before each is judged`(
        count: Int, code: Int
    ) throws {
        var harness = try VerbsHarness()
        var pod = Sample.pod("p")
        pod[path: ["spec", "containers"]] = .array(Array(repeating: [:], count: count))
        try harness.expect(.post, "/api/v1/namespaces/default/pods", pod, code: code)
    }

    @Test("A body that is no JSON is refused, whatever is wrong with it")
    func bytes() throws {
        var harness = try VerbsHarness()
        for body in [
            [], Array("{".utf8), Array("{\"a\":1}}".utf8), Array("kind: Pod".utf8),
            [0x7B, 0x22, 0xFF, 0xFE, 0x22, 0x3A, 0x31, 0x7D],
            Array(String(repeating: "[", count: 10_000).utf8),
            Array(String(repeating: "{\"a\":", count: 10_000).utf8), [0], [0xEF, 0xBB, 0xBF],
        ] as [[UInt8]] {
            let response = try post(&harness, body)
            #expect(response.code == 400)
            #expect(try JSON(parsing: response.body)["reason"]?.string == "BadRequest")
        }
    }

    @Test("A body over the limit is refused before anything is parsed")
    func tooLarge() throws {
        var harness = try VerbsHarness()
        let body = [UInt8](repeating: UInt8(ascii: " "), count: 3 * 1_024 * 1_024 + 1)
        var request = harness.request(.post, pods)
        request.body = body
        guard case .refused(let early) = harness.api.requirement(of: request) else {
            throw HarnessError(what: "a body that is too large needs no snapshot")
        }
        #expect(early.code == 413)
        let response = try harness.run(request)
        #expect(response.code == 413)
        #expect(
            try JSON(parsing: response.body)["message"]?.string
                == "Request entity too large: limit is 3145728")
    }

    @Test("An object that the Store would not take is refused before it is proposed")
    func largeObject() throws {
        var limits = APILimits()
        limits.documentBytesMax = 2_000
        var harness = try VerbsHarness(limits: limits)
        let maps = "/api/v1/namespaces/default/configmaps"
        try harness.expect(.post, maps, Sample.configMap("a"), code: 201)
        let filler = JSON.string(String(repeating: "x", count: 2_000))
        try harness.expect(
            .patch, "\(maps)/a", ["data": ["filler": filler]], code: 413,
            contentType: "application/merge-patch+json")
        var map = Sample.configMap("b")
        map["data"] = ["filler": filler]
        try harness.expect(.post, maps, map, code: 413)
    }

    @Test("A manager has a name that can be printed")
    func managers() throws {
        var harness = try VerbsHarness()
        for (name, fault) in [
            ("a%07b", "invalid character U+0007 (at position 1)"),
            ("%C3%A9%C2%A0", "invalid character U+00A0 (at position 2)"),
        ] {
            let status = try harness.expect(
                .post, "\(pods)?fieldManager=\(name)", Sample.pod("p"), code: 422)
            #expect(status["message"]?.string?.contains(fault) ?? false, "\(status.text)")
        }
        // Each fault of a character shows the whole name.
        let long = String(repeating: "%01", count: 20_000)
        let status = try harness.expect(
            .post, "\(pods)?fieldManager=\(long)", Sample.pod("p"), code: 422)
        #expect(status["details"]?["causes"]?.array?.count == 1)
        try harness.expect(
            .post, "\(pods)?fieldManager=%C3%A9+1", Sample.pod("p"), code: 201)
    }

    @Test("No resource is asked for by HEAD, and no Binding by its name")
    func methods() throws {
        var harness = try VerbsHarness()
        let bindings = "/api/v1/namespaces/default/bindings"
        for (method, path, code) in [
            (.head, pods, 405), (.head, "\(pods)/p", 405), (.get, bindings, 405),
            (.get, "\(bindings)/b", 404), (.put, "\(bindings)/b", 404),
            (.post, "/api/v1/bindings", 404),
        ] as [(APIRequest.Method, String, Int)] {
            let response = try harness.run(harness.request(method, path, [:]))
            #expect(response.code == code, "\(method) \(path)")
        }
    }

    @Test("A body of a type that is not served is 415")
    func mediaTypes() throws {
        var harness = try VerbsHarness()
        for type in ["application/xml", "text/plain", "application/cbor"] {
            try harness.expect(
                .post, pods, Sample.pod("p"), code: 415, contentType: type)
        }
        try harness.expect(
            .post, pods, Sample.pod("p"), code: 201,
            contentType: "application/json; charset=utf-8")
    }

    @Test("No path, query, selector or body stops the process")
    func fuzz() throws {
        var harness = try VerbsHarness(seed: 7)
        var random = Random(seed: 11)
        try harness.expect(.post, pods, Sample.pod("p"), code: 201)
        let words = [
            "api", "apis", "v1", "apps", "namespaces", "default", "pods", "p", "status", "log",
            "exec", "scale", "deployments", "", "..", "%2F", "%", "%zz", "\u{E9}", "openapi", "v3",
            "events", "binding", "finalize", "token", "serviceaccounts", "livez",
        ]
        let parts = [
            "labelSelector=", "fieldSelector=", "limit=", "continue=", "watch=", "a", "b", "=",
            "!", "(", ")", ",", " in ", "notin", "&", "%3D", "%", "resourceVersion=", "0", "-1",
            "99999999999999999999", "\\", "+", "metadata.name", "spec.nodeName", "dryRun=All",
            "fieldManager=x", "force=1", "gracePeriodSeconds=", "container=", "tailLines=", ">",
            "<", "sendInitialEvents=true", "resourceVersionMatch=NotOlderThan", "eyJ2IjoiIn0",
        ]
        let methods: [APIRequest.Method] = [.get, .post, .put, .patch, .delete, .other, .head]
        let types = [
            "application/json", "application/json-patch+json", "application/merge-patch+json",
            "application/strategic-merge-patch+json", "application/apply-patch+yaml", "",
        ]
        let bodies: [JSON] = [
            [:], [], 1, "x", Sample.pod("p"), ["metadata": []], ["metadata": ["name": 1]],
            ["spec": ["replicas": "many"], "metadata": ["name": "p"]],
            ["metadata": ["labels": ["a": 1], "finalizers": [1, [:]], "managedFields": [1]]],
            ["preconditions": 1], ["target": ["name": [:]]], [["op": "add", "path": "/metadata"]],
        ]
        var answers = 0
        for _ in 0..<3_000 {
            var path = ""
            for _ in 0..<random.below(9) { path += "/" + words[random.below(words.count)] }
            if random.chance(0.5) { path = pods + (random.chance(0.5) ? "/p" : "") }
            var query = ""
            for _ in 0..<random.below(8) { query += parts[random.below(parts.count)] }
            var request = harness.request(
                methods[random.below(methods.count)], path + "?" + query,
                bodies[random.below(bodies.count)],
                accept: random.chance(0.2)
                    ? "application/json;as=Table;v=v1;g=meta.k8s.io;q=x,;=;,*/*" : "",
                contentType: types[random.below(types.count)])
            request.isUpgrade = random.chance(0.5)
            _ = harness.api.requirement(of: request)
            switch harness.api.handle(request, snapshot: harness.store.snapshot, at: harness.wall) {
            case .respond(let response):
                answers += response.code >= 200 ? 1 : 0
            case .watch(var stream):
                answers += stream.initialEvents(harness.store.snapshot).count >= 0 ? 1 : 0
            case .commit, .stream, .proxy, .usage, .issueToken, .metrics, .openIDKeys, .gossip,
                .failover, .inspect,
                .ask:
                answers += 1
            }
        }
        #expect(answers == 3_000)
    }
}
