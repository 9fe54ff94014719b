import APIServer
import JSON
import Objects
import Testing

/// The kinds of `resource.k8s.io` through the API's verbs.
@Suite struct DeviceVerbsTests {
    private static let group = "/apis/resource.k8s.io/v1"
    private static let claims = group + "/namespaces/default/resourceclaims"
    private static let templates = group + "/namespaces/default/resourceclaimtemplates"
    private static let slices = group + "/resourceslices"
    private static let status = claims + "/a/status"
    private static let merge = "application/merge-patch+json"
    private static let table = "application/json;as=Table;v=v1;g=meta.k8s.io"
    private static let request: JSON = [
        "devices": ["requests": [["name": "gpu", "exactly": ["deviceClassName": "a.test"]]]]
    ]
    private static let slice: JSON = [
        "driver": "a.test", "nodeName": "n",
        "pool": ["name": "p", "generation": 1, "resourceSliceCount": 1],
    ]
    private static let device: JSON = ["driver": "a.test", "pool": "p", "device": "d"]
    private static let allocation: JSON = [
        "devices": [
            "results": [["request": "gpu", "driver": "a.test", "pool": "p", "device": "d"]]
        ],
        "nodeSelector": [
            "nodeSelectorTerms": [
                ["matchFields": [["key": "metadata.name", "operator": "In", "values": ["n"]]]]
            ]
        ],
    ]

    private var harness: VerbsHarness

    init() throws { harness = try VerbsHarness() }

    @discardableResult
    private mutating func create(_ path: String, _ spec: JSON, code: Int = 201) throws -> JSON {
        let metadata: JSON = ["name": "a", "labels": ["test": "yes"]]
        return try harness.expect(.post, path, ["metadata": metadata, "spec": spec], code: code)
    }

    @discardableResult
    private mutating func patch(
        _ path: String, _ body: JSON, code: Int = 200, user: UserInfo = VerbsHarness.admin
    ) throws -> JSON {
        try harness.expect(.patch, path, body, code: code, contentType: Self.merge, user: user)
    }

    private func fields(_ status: JSON) -> [String] {
        (status["details"]?["causes"]?.array ?? []).compactMap { $0["field"]?.string }
    }

    private mutating func row(_ path: String) throws -> [JSON] {
        try harness.expect(.get, path, code: 200, accept: Self.table)["rows"]?[0]?["cells"]?.array
            ?? []
    }

    private static let label = ["metadata", "labels", "b"]
    private static let changes: [(String, JSON, [String], JSON, JSON?)] = [
        (
            group + "/deviceclasses", ["selectors": [["cel": ["expression": "false"]]]],
            ["spec", "selectors"], [["cel": ["expression": "1 == 0"]]], 2
        ),
        (slices, slice, ["spec", "devices"], [["name": "d"]], 2),
        (claims, request, label, "c", nil),
        (templates, ["metadata": [:], "spec": request], label, "c", nil),
        (claims, request, ["status", "allocation"], ["devices": [:]], nil),
    ]

    @Test(arguments: changes.indices, ["put", "json", "merge", "strategic-merge", "apply"])
    mutating func `every kind is created, changed in every way, watched and deleted`(
        index: Int, way: String
    ) throws {
        let (collection, spec, field, value, generation) = Self.changes[index]
        let selected = collection + "?labelSelector=test%3Dyes"
        var stream = try harness.watch(selected + "&watch=true")
        var body = try create(collection, spec)
        let sent: JSON = field[0] == "status" ? [:] : value
        if way != "put" {
            body = [
                "apiVersion": "resource.k8s.io/v1", "kind": body["kind"] ?? "",
                "metadata": ["name": "a", "uid": body["metadata"]?["uid"] ?? ""],
            ]
        }
        body[path: field] = sent
        if way == "json" {
            let pointer = "/" + field.joined(separator: "/")
            body = [["op": "add", "path": .string(pointer), "value": sent]]
        }
        let path = collection + (field[0] == "status" ? "/a/status" : "/a")
        let query = "?fieldValidation=Strict" + (way == "apply" ? "&fieldManager=m&force=true" : "")
        let type = way == "put" ? "json" : way + (way == "apply" ? "-patch+yaml" : "-patch+json")
        let changed = try harness.expect(
            way == "put" ? .put : .patch, path + query, body, code: 200,
            contentType: "application/" + type)
        #expect(changed[path: field] == value)
        #expect(changed["metadata"]?["generation"] == generation)
        #expect(try harness.expect(.put, path, changed, code: 200) == changed)
        #expect(try harness.expect(.get, selected, code: 200)["items"]?.array?.count == 1)
        try harness.expect(.delete, selected, code: 200)
        try harness.expect(.get, path, code: 404)
        #expect(
            try harness.events(of: &stream).map { $0["type"] } == ["ADDED", "MODIFIED", "DELETED"])
    }

    @Test mutating func `a protobuf request gets the defaults of a JSON request`() throws {
        let exact = ProtobufMessage().text(1, "a.test").text(3, "").varint(4, 0)
            .message(6, ProtobufMessage().text(1, "k").text(2, ""))
        let opaque = ProtobufMessage().text(1, "a.test")
            .message(2, ProtobufMessage().text(1, #"{"a":1}"#))
        let devices = ProtobufMessage()
            .message(1, ProtobufMessage().text(1, "gpu").message(2, exact))
            .message(3, ProtobufMessage().message(2, ProtobufMessage().message(1, opaque)))
        var request = harness.request(
            .post, Self.claims, contentType: "application/vnd.kubernetes.protobuf")
        request.body = ProtobufMessage().message(1, ProtobufMessage().text(1, "a"))
            .message(2, ProtobufMessage().message(1, devices))
            .body("resource.k8s.io/v1", "ResourceClaim")
        let created = try JSON(parsing: harness.run(request).body)["spec"]?["devices"]
        let expected: JSON = [
            "deviceClassName": "a.test", "allocationMode": "ExactCount", "count": 1,
            "tolerations": [["key": "k", "operator": "Equal"]],
        ]
        #expect(created?["requests"]?[0]?["exactly"] == expected)
        #expect(created?["config"] == [["opaque": ["driver": "a.test", "parameters": ["a": 1]]]])
    }

    @Test mutating func `requests and the identity of a slice are immutable`() throws {
        try create(Self.claims, Self.request)
        try create(Self.templates, ["spec": Self.request])
        try create(Self.slices, Self.slice)
        let none: JSON = ["spec": ["devices": nil]]
        #expect(fields(try patch(Self.claims + "/a", none, code: 422)) == ["spec"])
        #expect(fields(try patch(Self.templates + "/a", ["spec": none], code: 422)) == ["spec"])
        let moved: JSON = ["spec": ["driver": "b.test", "nodeName": "m", "pool": ["name": "q"]]]
        #expect(
            fields(try patch(Self.slices + "/a", moved, code: 422))
                == ["spec.pool.name", "spec.driver", "spec.nodeName"])
    }

    @Test mutating func `slices are selected by node and driver, and their taints are dated`()
        throws
    {
        try create(Self.slices, Self.slice)
        let taint: JSON = ["key": "k", "effect": "NoSchedule"]
        let tainted = try patch(
            Self.slices + "/a", ["spec": ["devices": [["name": "d", "taints": [taint]]]]])
        let time = tainted["spec"]?["devices"]?[0]?["taints"]?[0]?["timeAdded"]
        #expect(time == tainted["metadata"]?["creationTimestamp"])
        let path = Self.slices + "?fieldSelector=spec.driver%3Da.test,spec.nodeName%3D"
        #expect(try row(path + "n") == ["a", "n", "a.test", "p", "0s"])
        #expect(try row(path + "m") == [])
    }

    @Test mutating func `an allocation is set once, and takes the drivers' reports with it`() throws
    {
        try create(Self.claims, Self.request)
        #expect(try row(Self.claims) == ["a", "pending", "0s"])
        var status: JSON = [
            "devices": [Self.device],
            "reservedFor": [["resource": "pods", "name": "p", "uid": "u"]],
        ]
        #expect(
            fields(try patch(Self.status, ["status": status], code: 422))
                == ["status.reservedFor", "status.devices[0]"])
        status["allocation"] = ["devices": ["results": [["request": "no", "shareID": "1"]]]]
        #expect(
            fields(try patch(Self.status, ["status": status], code: 422)).compactMap {
                $0.split(separator: ".").last
            } == ["device", "driver", "pool", "devices[0]", "request", "shareID"])
        status["allocation"] = Self.allocation
        try patch(Self.status, ["status": status])
        #expect(try row(Self.claims) == ["a", "allocated,reserved", "0s"])
        let changed: JSON = ["status": ["allocation": ["nodeSelector": nil]]]
        #expect(fields(try patch(Self.status, changed, code: 422)) == ["status.allocation"])
        let freed = try patch(Self.status, ["status": ["allocation": nil, "reservedFor": nil]])
        #expect(freed["status"] == [:])
    }

    @Test mutating func `admin access needs a label on the namespace`() throws {
        let exact: JSON = ["deviceClassName": "a.test", "adminAccess": true]
        let spec: JSON = ["devices": ["requests": [["name": "gpu", "exactly": exact]]]]
        let field = "spec.devices.requests[0].exactly.adminAccess"
        #expect(fields(try create(Self.claims, spec, code: 422)) == [field])
        #expect(fields(try create(Self.templates, ["spec": spec], code: 422)) == ["spec." + field])
        try create(Self.claims, Self.request)
        var result = Self.device
        (result["request"], result["adminAccess"]) = ("gpu", true)
        let status: JSON = ["status": ["allocation": ["devices": ["results": [result]]]]]
        try patch(Self.status, status, code: 422)
        let labels: JSON = ["resource.kubernetes.io/admin-access": "true"]
        try patch("/api/v1/namespaces/default", ["metadata": ["labels": labels]])
        try patch(Self.status, status)
        try create(Self.templates, ["spec": spec])
    }

    private mutating func grant(_ verb: String, _ subresource: String, names: JSON = []) throws {
        let rbac = "/apis/rbac.authorization.k8s.io/v1"
        let metadata: JSON = ["name": .string(subresource)]
        let rule: JSON = [
            "apiGroups": ["resource.k8s.io"], "verbs": [.string(verb)], "resourceNames": names,
            "resources": [.string("resourceclaims/" + subresource)],
        ]
        try harness.expect(
            .post, rbac + "/clusterroles", ["metadata": metadata, "rules": [rule]], code: 201)
        let binding: JSON = [
            "metadata": metadata, "roleRef": ["kind": "ClusterRole", "name": .string(subresource)],
            "subjects": [["kind": "ServiceAccount", "namespace": "default", "name": "robot"]],
        ]
        try harness.expect(.post, rbac + "/clusterrolebindings", binding, code: 201)
    }

    @Test mutating func `allocating and reporting each need their own permission`() throws {
        func robot(on node: String) -> UserInfo {
            UserInfo(
                name: "system:serviceaccount:default:robot", groups: [UserInfo.authenticated],
                extra: [.init(name: "authentication.kubernetes.io/node-name", values: [node])])
        }
        try create(Self.claims, Self.request)
        try grant("patch", "status")
        let allocate: JSON = ["status": ["allocation": Self.allocation]]
        try patch(Self.status, allocate, code: 422, user: robot(on: "n"))
        try grant("patch", "binding")
        try patch(Self.status, allocate, user: robot(on: "n"))
        let report: JSON = ["status": ["devices": [Self.device]]]
        try patch(Self.status, report, code: 422, user: robot(on: "n"))
        try grant("associated-node:patch", "driver", names: ["a.test"])
        try patch(Self.status, report, code: 422, user: robot(on: "m"))
        try patch(Self.status, report, user: robot(on: "n"))
    }
}
