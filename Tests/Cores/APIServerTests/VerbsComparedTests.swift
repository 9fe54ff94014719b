import APIServer
import JSON
import Store
import Testing

/// Answers that once differed from those of a real kube-apiserver, which the script `compare` asks.
@Suite struct VerbsComparedTests {
    private static let core = "/api/v1/namespaces/default"
    private var harness: VerbsHarness

    init() throws { harness = try VerbsHarness() }

    private mutating func make(_ path: String, _ content: String, code: Int = 201) throws -> JSON {
        var document = try JSON(parsing: Array(content.utf8))
        document[path: ["metadata", "name"]] = "a"
        return try harness.expect(.post, path, document, code: code)
    }

    private func owned(_ document: JSON) -> JSON? {
        document["metadata"]?["managedFields"]?[0]?["fieldsV1"]
    }

    @Test(arguments: [APIRequest.Method.get, .delete])
    mutating func `items of a list do not name their type`(method: APIRequest.Method) throws {
        _ = try make("\(Self.core)/configmaps", "{}")
        let item = try harness.expect(method, "\(Self.core)/configmaps", code: 200)["items"]?[0]
        #expect(item?.object?.map(\.name) == ["metadata"])
    }

    /// The Python client raises an error for a required field that is missing.
    @Test mutating func `a status has the zeros that Go writes`() throws {
        let (path, patch) = ("\(Self.core)/pods", "application/merge-patch+json")
        _ = try make(path, #"{"spec":{"containers":[{"name":"a","image":"a"}]}}"#)
        let pod = try harness.expect(
            .patch, "\(path)/a/status", ["status": ["containerStatuses": [["name": "a"]]]],
            code: 200, contentType: patch)
        #expect(
            pod["status"]?["containerStatuses"]?[0] == [
                "name": "a", "image": "", "imageID": "", "ready": false, "restartCount": 0,
                "state": [:], "lastState": [:],
            ])
    }

    @Test mutating func `an object that is older than defaults and rules can be changed`() throws {
        let path = "/apis/apps/v1/namespaces/default/statefulsets"
        var stored = try make(
            path,
            #"""
            {"spec":{"selector":{"matchLabels":{"a":"b"}},"template":{"metadata":{"labels":
             {"a":"b"}},"spec":{"containers":[{"name":"a","image":"a"}]}}}}
            """#)
        let policy = ["spec", "template", "spec", "securityContext", "fsGroupChangePolicy"]
        stored[path: ["metadata", "resourceVersion"]] = nil
        stored[path: ["spec", "serviceName"]] = nil
        stored[path: policy] = ""
        let key = Key(group: "apps", resource: "statefulsets", namespace: "default", name: "a")
        try harness.put(stored, at: key)
        stored[path: ["metadata", "labels"]] = ["new": "label"]
        let changed = try harness.expect(.put, "\(path)/a", stored, code: 200)
        #expect(changed["metadata"]?["generation"] == 1)
        stored[path: policy] = "Never"
        try harness.expect(.put, "\(path)/a", stored, code: 422)
    }

    @Test mutating func `a typo in the schema of a definition is named`() throws {
        let schema: JSON = [
            "type": "object", "nullable": false,
            "properties": ["a": ["type": "array", "items": ["type": "string", "minLenght": 1]]],
        ]
        let definition: JSON = [
            "metadata": ["name": "odds.a.example"],
            "spec": [
                "group": "a.example", "scope": "Cluster",
                "names": ["plural": "odds", "kind": "Odd"],
                "versions": [
                    ["name": "v1", "storage": true, "schema": ["openAPIV3Schema": schema]]
                ],
            ],
        ]
        let path = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions"
        let refusal = try harness.expect(
            .post, path + "?fieldValidation=Strict", definition, code: 400)
        let field = "spec.versions[0].schema.openAPIV3Schema.properties.a.items.minLenght"
        #expect(refusal["message"]?.string?.hasSuffix("unknown field \"\(field)\"") == true)
        let made = try harness.expect(.post, path, definition, code: 201)
        #expect(
            made["spec"]?["versions"]?[0]?["schema"]?["openAPIV3Schema"] == [
                "type": "object",
                "properties": ["a": ["type": "array", "items": ["type": "string"]]],
            ])
    }

    /// Clients that validate by OpenAPI would refuse a definition in which a default is a text.
    @Test mutating func `OpenAPI gives defaults in schemas no type`() throws {
        let prefix = "io.k8s.apiextensions-apiserver.pkg.apis.apiextensions.v1."
        let types = try harness.expect(.get, "/openapi/v2", code: 200)["definitions"]
        let field = types?[prefix + "JSONSchemaProps"]?["properties"]?["default"]
        #expect(field?["$ref"] == .string("#/definitions/\(prefix)JSON"))
        #expect(types?[prefix + "JSON"]?.object?.map(\.name) == ["description"])
    }

    @Test mutating func `the maker owns neither the spec nor what the server chose`() throws {
        let service = try make("\(Self.core)/services", #"{"spec":{"ports":[{"port":80}]}}"#)
        #expect(service["spec"]?["ipFamilies"] == ["IPv4"])
        #expect(
            owned(service)?["f:spec"]?.object?.map(\.name) == [
                "f:internalTrafficPolicy", "f:ports", "f:sessionAffinity", "f:type",
            ])
        #expect(owned(try make("/api/v1/namespaces", "{}"))?["f:spec"] == nil)
    }

    @Test mutating func `a client owns the fields of its Lease`() throws {
        let lease = try make(
            "/apis/coordination.k8s.io/v1/namespaces/default/leases",
            #"{"spec":{"holderIdentity":"a"}}"#)
        #expect(owned(lease) == ["f:spec": ["f:holderIdentity": [:]]])
    }

    @Test mutating func `a refusal comes with the warning that explains it`() throws {
        let response = try harness.run(
            harness.request(.post, "\(Self.core)/configmaps", ["Metadata": ["name": "a"]]))
        #expect(response.code == 422)
        #expect(response.headers.map(\.value) == [#"299 - "unknown field \"Metadata\"""#])
    }

    @Test(arguments: ["configmaps/a%25", "configmaps/%2e%2e", "configmaps?timeoutSeconds=a"])
    mutating func `what can be no name or no number is a bad request`(path: String) throws {
        try harness.expect(.get, "\(Self.core)/\(path)", code: 400)
    }

    @Test mutating func `a spec that is left out is an empty one`() throws {
        let policy = try make("/apis/networking.k8s.io/v1/namespaces/default/networkpolicies", "{}")
        #expect(policy["spec"]?["policyTypes"] == ["Ingress"])
        _ = try make(
            "/apis/admissionregistration.k8s.io/v1/validatingadmissionpolicies", "{}", code: 422)
    }

    @Test mutating func `texts that models require are there when they are empty`() throws {
        let pod = try make(
            "\(Self.core)/pods",
            #"""
            {"spec":{"securityContext":{"sysctls":[{"name":"a"}]},"containers":[{"name":"a",
            "image":"a","livenessProbe":{"httpGet":{"port":1,"httpHeaders":[{"name":"a"}]}}}]}}
            """#)
        let probe = pod["spec"]?["containers"]?[0]?["livenessProbe"]
        #expect(probe?["httpGet"]?["httpHeaders"] == [["name": "a", "value": ""]])
        #expect(pod["spec"]?["securityContext"]?["sysctls"] == [["name": "a", "value": ""]])
    }

    @Test(arguments: [
        (#""resources":{"claims":[{"name":"a"}]}"#, "", "spec.containers[0].resources.claims[0]"),
        (#""tty":false"#, #","resourceClaims":[{"name":"a"}]"#, "spec.resourceClaims[0]"),
        (
            #""env":[{"name":"A","valueFrom":{"resourceFieldRef":"#
                + #"{"resource":"limits.cpu","divisor":"1Mi"}}}]"#, "",
            "spec.containers[0].env[0].valueFrom.resourceFieldRef.divisor"
        ),
        (#""tty":false"#, #","overhead":{"cpu":"-1"}"#, "spec.overhead.limits[cpu]"),
    ])
    mutating func `faults are named`(container: String, more: String, field: String) throws {
        let spec = #"{"containers":[{"name":"a","image":"a",\#(container)}]\#(more)}"#
        let status = try make(
            "\(Self.core)/podtemplates", #"{"template":{"spec":\#(spec)}}"#, code: 422)
        let fields = status["details"]?["causes"]?.array?.map { $0["field"]?.string }
        #expect(fields == ["template." + field])
    }
}
