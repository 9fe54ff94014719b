import APIServer
import Base
import JSON
import Objects
import Store
import Testing

/// What the API must reject or keep apart, however a tenant spells it.
@Suite struct GuardTests {
    private let space = "/api/v1/namespaces/default"
    private let merge = "application/merge-patch+json"

    private static let escapes = ["a\u{600}/../b", "a/../\u{301}b", "..\0", "a\0b"]

    private func pods(with path: String) -> [JSON] {
        let path = JSON.string(path)
        let items: JSON = [["key": "k", "path": path]]
        let file: JSON = ["path": path, "fieldRef": ["fieldPath": "metadata.name"]]
        let sources: [(String, JSON)] = [
            ("configMap", ["name": "c", "items": items]),
            ("secret", ["secretName": "s", "items": items]),
            ("downwardAPI", ["items": [file]]),
            ("projected", ["sources": [["serviceAccountToken": ["path": path]]]]),
            ("hostPath", ["path": path]),
        ]
        let reference: JSON = ["volumeName": "v", "path": path, "key": "K"]
        let fields: [(String, JSON)] = [
            ("volumeMounts", [["name": "v", "mountPath": "/v", "subPath": path]]),
            ("env", [["name": "A", "valueFrom": ["fileKeyRef": reference]]]),
            (
                "securityContext",
                ["seccompProfile": ["type": "Localhost", "localhostProfile": path]]
            ),
        ]
        func pod(source: (String, JSON), field: (String, JSON)) -> JSON {
            [
                "metadata": ["name": "p"],
                "spec": [
                    "volumes": [["name": "v", source.0: source.1]],
                    "containers": [["name": "c", "image": "busybox", field.0: field.1]],
                ],
            ]
        }
        return sources.map { pod(source: $0, field: ("tty", false)) }
            + fields.map { pod(source: ("emptyDir", [:]), field: $0) }
    }

    @Test(arguments: escapes)
    func `no path of a Pod leaves its directory`(path: String) throws {
        var harness = try VerbsHarness()
        for (bad, good) in zip(pods(with: path), pods(with: "a\u{600}/\u{301}b")) {
            try harness.expect(.post, "\(space)/pods?dryRun=All", bad, code: 422)
            try harness.expect(.post, "\(space)/pods?dryRun=All", good, code: 201)
        }
    }

    @Test func `a stored Pod with such a path can be read, released and deleted`() throws {
        var harness = try VerbsHarness()
        var pod = try harness.expect(.post, "\(space)/pods", pods(with: "a")[0], code: 201)
        pod[path: ["spec", "volumes"]] = pods(with: "..\0")[0][path: ["spec", "volumes"]]
        pod[path: ["metadata", "finalizers"]] = ["example.com/hold"]
        pod[path: ["metadata", "resourceVersion"]] = nil
        try harness.put(pod, at: Key(group: "", resource: "pods", namespace: "default", name: "p"))
        try harness.expect(.get, "\(space)/pods/p", code: 200)
        try harness.expect(.delete, "\(space)/pods/p", code: 200)
        try harness.expect(
            .patch, "\(space)/pods/p", ["metadata": ["finalizers": nil]], code: 200,
            contentType: merge)
        try harness.expect(.get, "\(space)/pods/p", code: 404)
    }

    @Test(arguments: ["merge-patch+json", "strategic-merge-patch+json"])
    func `a patch that only changes the normalization is stored`(type: String) throws {
        var harness = try VerbsHarness()
        let map: JSON = ["metadata": ["name": "c"], "data": ["k": "caf\u{E9}"]]
        try harness.expect(.post, "\(space)/configmaps", map, code: 201)
        try harness.expect(
            .patch, "\(space)/configmaps/c", ["data": ["k": "cafe\u{301}"]], code: 200,
            contentType: "application/\(type)")
        let stored = try harness.expect(.get, "\(space)/configmaps/c", code: 200)
        #expect(stored["data"]?["k"]?.string?.utf8.count == 6)
    }

    @Test(arguments: [0, 20])
    func `keys that differ in normalization stay apart`(otherKeys: Int) throws {
        let others = (0..<otherKeys).map { "\"k\($0)\": 0," }.joined()
        let json = try JSON(parsing: "{\(others) \"K\": 1, \"\u{212A}\": 2}")
        #expect(json["K"] == 1 && json["\u{212A}"] == 2)
        #expect(json.merged(with: ["K": nil]).object?.count == otherKeys + 1)
    }

    @Test(arguments: ["127.0.0.1", "169.254.169.254", "0.0.0.0", "224.0.0.1", "localhost", "::1"])
    func `the proxy dials only global unicast addresses`(address: String) throws {
        var harness = try VerbsHarness()
        var pod = try harness.expect(.post, "\(space)/pods", Sample.pod("p"), code: 201)
        pod[path: ["status", "podIP"]] = .string(address)
        try harness.put(pod, at: Key(group: "", resource: "pods", namespace: "default", name: "p"))
        let addresses: JSON = [["type": "InternalIP", "address": .string(address)]]
        try harness.put(
            ["metadata": ["name": "n"], "status": ["addresses": addresses]],
            at: Key(group: "", resource: "nodes", name: "n"))
        for path in ["\(space)/pods/p:80/proxy/", "/api/v1/nodes/n:80/proxy/"] {
            #expect(try harness.expect(.get, path, code: 400)["message"] == "address not allowed")
        }
    }

    @Test(arguments: ["a\r\nx-podmesh-group: system:masters", "admin ", " admin", "a\0"])
    func `a name that a header would change is not passed on`(name: String) {
        #expect(!UserInfo(name: name).fitsHeaders)
        #expect(!UserInfo(name: "jane doe", groups: [name]).fitsHeaders)
        #expect(UserInfo(name: "jane doe").fitsHeaders)
    }

    @Test func `no CRD reaches the daemon's own records`() throws {
        var harness = try VerbsHarness()
        var definition = CustomResourceHarness.definition(["type": "object"])
        let names: JSON = ["plural": "machines", "kind": "Machine"]
        definition[path: ["metadata", "name"]] = "machines.podmesh.io"
        definition[path: ["spec", "group"]] = "podmesh.io"
        definition[path: ["spec", "names"]] = names
        try harness.expect(.post, CustomResourceHarness.definitions, definition, code: 422)
        // One that an earlier version stored.
        definition["status"] = [
            "acceptedNames": names, "conditions": [["type": "Established", "status": "True"]],
        ]
        #expect(CustomResource(definition: definition) == nil)
        definition[path: ["spec", "group"]] = "example.com"
        #expect(CustomResource(definition: definition) != nil)
    }

    @Test func `with the setting, a Service keeps its externalIPs but gains none`() throws {
        var harness = try VerbsHarness()
        var service = Sample.service("s")
        service[path: ["spec", "externalIPs"]] = ["192.0.2.1", "192.0.2.2"]
        try harness.expect(.post, "\(space)/services", service, code: 201)
        try harness.expect(
            .post, "/api/v1/namespaces/kube-system/configmaps",
            [
                "metadata": ["name": "podmesh-settings"],
                "data": ["control.denyServiceExternalIPs": "true"],
            ], code: 201)
        for (addresses, code) in [(["192.0.2.1"], 200), (["192.0.2.2"], 403)] as [(JSON, Int)] {
            try harness.expect(
                .patch, "\(space)/services/s", ["spec": ["externalIPs": addresses]], code: code,
                contentType: merge)
        }
        service[path: ["metadata", "name"]] = "t"
        try harness.expect(.post, "\(space)/services", service, code: 403)
    }

    @Test func `a Namespace's finalize keeps label changes`() throws {
        var harness = try VerbsHarness()
        var namespace = try harness.expect(.get, space, code: 200)
        namespace[path: ["metadata", "labels", "team"]] = "a"
        try harness.expect(.put, "\(space)/finalize", namespace, code: 200)
        let stored = try harness.expect(.get, space, code: 200)
        #expect(stored[path: ["metadata", "labels", "team"]] == "a")
    }
}
