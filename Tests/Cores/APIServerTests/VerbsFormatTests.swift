import APIServer
import JSON
import Testing

/// The forms in which a client may have an answer.
@Suite("Formats")
struct VerbsFormatTests {
    private let path = "/api/v1/namespaces/default/configmaps"
    private let table = "application/json;as=Table;g=meta.k8s.io;v="

    @Test("Clients that know tables as v1beta1 get them as that")
    func beta() throws {
        var harness = try VerbsHarness()
        try harness.expect(.post, path, Sample.configMap("a"), code: 201)
        for version in ["v1", "v1beta1"] {
            let name = JSON.string("meta.k8s.io/\(version)")
            let answer = try harness.expect(.get, path, code: 200, accept: table + version)
            #expect(answer["apiVersion"] == name)
            #expect(answer["rows"]?[0]?["object"]?["apiVersion"] == name)
            let partial = try harness.expect(
                .get, path, code: 200,
                accept: "application/json;as=PartialObjectMetadataList;g=meta.k8s.io;v=\(version)")
            #expect(partial["apiVersion"] == name)
            #expect(partial["items"]?[0]?["apiVersion"] == name)
        }
    }

    @Test(
        "Who reads answers with his own eyes is known by his program, unless he says it himself",
        arguments: [
            ("curl/8.5.0", "", true), ("Mozilla/5.0 (X11; Linux)", "limit=5", true),
            ("kubectl/v1.36.0 (linux/amd64)", "", false), ("kubectl/v1.36.0", "pretty=true", true),
            ("curl/8.5.0", "pretty=false", false), ("curl/8.5.0", "pretty=", true),
        ])
    func people(_ program: String, _ query: String, _ isPerson: Bool) {
        let request = APIRequest(
            .get, path, query: query, userAgent: program, credential: .none)
        #expect(request.isReadByPerson == isPerson)
    }

    @Test("Every answer ends its line")
    func ends() throws {
        var harness = try VerbsHarness()
        let requests = [
            harness.request(.post, path, Sample.configMap("a")), harness.request(.get, path),
            harness.request(.get, path + "/a"), harness.request(.get, path + "/b"),
            harness.request(.post, path, Sample.configMap("a")),
            harness.request(.get, path, accept: table + "v1"),
            harness.request(.delete, path + "/a"),
        ]
        for request in requests {
            let body = try harness.run(request).body
            #expect(body.last == UInt8(ascii: "\n"), "\(request.path)")
        }
    }

    @Test(
        "What cannot be had is refused with what can",
        arguments: [
            ("", "application/json;g=meta.k8s.io;v=v1"),
            ("", "application/json;as=Table;g=k8s.io;v=v1"),
            ("", "application/json;as=Table;g=meta.k8s.io;v=v2"),
            ("?watch=true", "application/yaml"),
        ])
    func refusals(_ query: String, _ accept: String) throws {
        var harness = try VerbsHarness()
        let types =
            query.isEmpty
            ? "application/json, application/yaml, application/vnd.kubernetes.protobuf"
            : "application/json;stream=watch, application/vnd.kubernetes.protobuf;stream=watch"
        let status = try harness.expect(.get, path + query, code: 406, accept: accept)
        #expect(
            status["message"]?.string == "only the following media types are accepted: \(types)")
    }
}
