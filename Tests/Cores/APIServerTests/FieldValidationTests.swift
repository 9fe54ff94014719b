import APIServer
import JSON
import Testing

/// What is said of fields that nobody declared or that occur twice.
@Suite("Field validation")
struct FieldValidationTests {
    private let deployments = "/apis/apps/v1/namespaces/default/deployments"
    private let container = """
        {"name":"main","image":"busybox","unknownNested":"a","imagePullPolicy":"Always",
        "imagePullPolicy":"Never"}
        """

    private func request(
        _ harness: VerbsHarness, _ method: APIRequest.Method, _ path: String, _ text: String,
        contentType: String = "application/json"
    ) -> APIRequest {
        var request = harness.request(method, path, contentType: contentType)
        request.body = Array(text.utf8)
        return request
    }

    private func message(of response: APIResponse) throws -> String {
        try JSON(parsing: response.body)["message"]?.string ?? ""
    }

    private func warnings(of response: APIResponse) -> [String] {
        response.headers.filter { $0.name == "Warning" }.map {
            String($0.value.dropFirst(7).dropLast().replacing("\\\"", with: "\""))
        }
    }

    @Test("A new document is judged from its top down")
    func create() throws {
        var harness = try VerbsHarness()
        let text = """
            {"metadata":{"name":"x","name":"web","unknownMeta":"a"},"spec":{"unknown1":"a",
            "unknownDupe":"a","unknownDupe":"b","paused":true,"paused":false,
            "selector":{"matchLabels":{"app":"web"}},"template":{"metadata":{"labels":
            {"app":"web","app":"web"}},"spec":{"containers":[\(container)]}}}}
            """
        let faults = [
            #"duplicate field "metadata.name""#, #"unknown field "metadata.unknownMeta""#,
            #"unknown field "spec.unknown1""#, #"unknown field "spec.unknownDupe""#,
            #"duplicate field "spec.paused""#,
            #"duplicate field "spec.template.metadata.labels.app""#,
            #"unknown field "spec.template.spec.containers[0].unknownNested""#,
            #"duplicate field "spec.template.spec.containers[0].imagePullPolicy""#,
        ]
        let strict = try harness.run(
            request(harness, .post, "\(deployments)?fieldValidation=Strict", text))
        #expect(strict.code == 400)
        #expect(
            try message(of: strict)
                == "Deployment in version \"v1\" cannot be handled as a Deployment: strict "
                + "decoding error: " + faults.joined(separator: ", "))
        let warned = try harness.run(request(harness, .post, deployments, text))
        #expect(warned.code == 201)
        #expect(warnings(of: warned) == faults)
    }

    @Test(
        "A patch is judged before what it makes",
        arguments: [
            (
                "merge-patch",
                #"{"spec":{"unknownDupe":1,"unknownDupe":2,"paused":true,"paused":false}}"#,
                [
                    #"duplicate field "spec.unknownDupe""#, #"duplicate field "spec.paused""#,
                    #"unknown field "spec.unknownDupe""#,
                ]
            ),
            (
                "strategic-merge-patch", #"{"spec":{"paused":true,"paused":false}}"#,
                [#"duplicate field "spec.paused""#]
            ),
            (
                "json-patch",
                #"[{"op":"add","path":"/spec/paused","value":true,"foo":"bar"},"#
                    + #"{"op":"add","path":"/spec/a","path":"/spec/b","value":1}]"#,
                [
                    #"json patch unknown field "[0].foo""#,
                    #"json patch duplicate field "[1].path""#, #"unknown field "spec.b""#,
                ]
            ),
        ])
    func patch(_ kind: String, _ text: String, _ faults: [String]) throws {
        var harness = try VerbsHarness()
        try harness.expect(.post, deployments, Sample.deployment("web"), code: 201)
        func patch(_ query: String) throws -> APIResponse {
            try harness.run(
                request(
                    harness, .patch, "\(deployments)/web\(query)", text,
                    contentType: "application/\(kind)+json"))
        }
        let strict = try patch("?fieldValidation=Strict")
        #expect(strict.code == 422)
        let end = "strict decoding error: " + faults.joined(separator: ", ")
        #expect(try message(of: strict).hasSuffix(end))
        let warned = try patch("")
        #expect(warned.code == 200)
        #expect(warnings(of: warned) == faults)
        #expect(warnings(of: try patch("?fieldValidation=Ignore")) == [])
    }

    @Test("Server-side apply needs to know every field, whatever the client asks")
    func apply() throws {
        var harness = try VerbsHarness()
        var document = Sample.deployment("web")
        document[path: ["spec", "foo"]] = 1
        func refusal() throws -> String {
            let answer = try harness.expect(
                .patch, "\(deployments)/web?fieldManager=m&fieldValidation=Ignore", document,
                code: 500, contentType: "application/apply-patch+yaml")
            #expect(answer["reason"] == nil)
            return answer["message"]?.string ?? ""
        }
        let start = "failed to create typed patch object (default/web; apps/v1, Kind=Deployment): "
        #expect(try refusal() == start + ".spec.foo: field not declared in schema")
        document[path: ["spec", "template", "spec", "containers"]] = [
            ["name": "main", "image": "busybox", "imagee": "b"]
        ]
        #expect(
            try refusal()
                == start + "errors:\n  .spec.template.spec.containers[name=\"main\"].imagee: field "
                + "not declared in schema\n  .spec.foo: field not declared in schema")
    }
}
