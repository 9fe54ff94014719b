import APIResources
import APIServer
import JSON
import Objects
import Store
import Testing

@Suite struct ProtobufResponseTests {
    private typealias Message = ProtobufMessage

    private static let protobuf = "application/vnd.kubernetes.protobuf"
    private static let metadata = protobuf + ";g=meta.k8s.io;v=v1;as=PartialObjectMetadata"
    private let maps = "/api/v1/namespaces/default/configmaps"
    private var harness: VerbsHarness

    /// The metadata of the ConfigMap that each test begins with.
    private let meta = Message().text(6, "3").text(1, "a").text(3, "default")

    init() throws {
        harness = try VerbsHarness()
        try harness.put(
            [
                "apiVersion": "v1", "kind": "ConfigMap",
                "metadata": ["name": "a", "namespace": "default"], "data": ["k": "v"],
            ], at: Key(group: "", resource: "configmaps", namespace: "default", name: "a"))
    }

    private var configMap: Message {
        Message().message(1, meta).message(2, Message().text(1, "k").text(2, "v"))
    }

    private func envelope(_ apiVersion: String, _ kind: String, _ message: Message) -> [UInt8] {
        let type = Message().text(1, apiVersion).text(2, kind)
        return Array("k8s\0".utf8) + Message().message(1, type).message(2, message).bytes
    }

    private func frame(_ type: String, _ object: [UInt8]) -> [UInt8] {
        let event = Message().text(1, type).message(2, Message().bytes(1, object)).bytes
        return [0, 0, UInt8(event.count >> 8), UInt8(event.count & 0xFF)] + event
    }

    /// The response as the shell sends it.
    private mutating func send(
        _ method: APIRequest.Method, _ path: String, _ body: JSON? = nil, accept: String = protobuf
    ) throws -> APIResponse {
        let request = harness.request(method, path, body, accept: accept)
        let response = try harness.run(request)
        return request.prefersProtobuf ? response.inProtobuf : response
    }

    @Test(arguments: [
        (protobuf, protobuf), (protobuf + ",application/json;q=0.9", protobuf),
        ("text/html, " + protobuf, protobuf), (protobuf + ",application/json", protobuf),
        (protobuf + ", */*", protobuf),
        ("application/json," + protobuf, "application/json"),
        (metadata + "List,application/json", protobuf),
        (protobuf + ";as=Table;g=meta.k8s.io;v=v1,application/json;q=0.5", "application/json"),
    ])
    mutating func `protobuf is sent where it comes before JSON`(
        accept: String, contentType: String
    ) throws {
        let response = try send(.get, maps, accept: accept)
        #expect(response.code == 200 && response.contentType == contentType)
    }

    @Test mutating func `objects, lists and their metadata are sent in an envelope`() throws {
        let list = Message().message(1, Message().text(2, "3"))
        let partial = Message().message(1, meta)
        #expect(try send(.get, maps + "/a").body == envelope("v1", "ConfigMap", configMap))
        #expect(
            try send(.get, maps).body == envelope("v1", "ConfigMapList", list.message(2, configMap))
        )
        // The fields of a message may come in any order.
        let single = Message().message(1, Message().text(1, "a").text(3, "default").text(6, "3"))
        #expect(
            try send(.get, maps + "/a", accept: Self.metadata).body
                == envelope("meta.k8s.io/v1", "PartialObjectMetadata", single))
        #expect(
            try send(.get, maps, accept: Self.metadata + "List").body
                == envelope("meta.k8s.io/v1", "PartialObjectMetadataList", list.message(2, partial))
        )
        let beta = Self.protobuf + ";g=meta.k8s.io;v=v1beta1;as=PartialObjectMetadataList"
        #expect(
            try send(.get, maps, accept: beta).body
                == envelope(
                    "meta.k8s.io/v1beta1", "PartialObjectMetadataList",
                    Message().message(2, Message().text(2, "3")).message(1, partial)))
    }

    @Test mutating func `an error is a Status in protobuf`() throws {
        let status = Message().message(1).text(2, "Failure")
            .text(3, "configmaps \"b\" not found").text(4, "NotFound")
            .message(5, Message().text(1, "b").text(3, "configmaps")).varint(6, 404)
        let response = try send(.get, maps + "/b")
        #expect(response.code == 404 && response.body == envelope("v1", "Status", status))
    }

    @Test mutating func `subresources and reviews are sent in protobuf`() throws {
        let deployments = "/apis/apps/v1/namespaces/default/deployments"
        #expect(try send(.post, deployments, Sample.deployment("web")).code == 201)
        let scale = try send(.get, deployments + "/web/scale").body
        #expect(try ProtobufEnvelope.document(in: scale, .builtIn)["spec"] == ["replicas": 2])
        let review = try send(.post, "/apis/authentication.k8s.io/v1/selfsubjectreviews", [:]).body
        let user = try ProtobufEnvelope.document(in: review, .builtIn)["status"]?["userInfo"]
        #expect(user?["username"] == "admin")
        let token: JSON = [
            "apiVersion": "authentication.k8s.io/v1", "kind": "TokenRequest",
            "status": ["token": "t", "expirationTimestamp": "1970-01-01T00:01:00Z"],
        ]
        let status = Message().text(1, "t").message(2, Message().varint(1, 60).varint(2, 0))
        #expect(
            ProtobufEnvelope.body(of: token.bytes)
                == envelope(
                    "authentication.k8s.io/v1", "TokenRequest", Message().message(3, status)))
    }

    @Test mutating func `a custom resource has protobuf only for its metadata`() throws {
        harness = try CustomResourceHarness(specSchema([:])).verbs
        let tabs = CustomResourceHarness.tabs
        #expect(try send(.get, tabs).code == 406)
        #expect(try send(.get, tabs + "?watch=true").code == 406)
        let list = try send(.get, tabs, accept: Self.metadata + "List")
        #expect(list.code == 200 && list.contentType == Self.protobuf)
    }

    @Test mutating func `a watch sends objects, bookmarks and errors in frames`() throws {
        var stream = try harness.watch(maps + "?watch=true", accept: Self.protobuf)
        #expect(stream.contentType == Self.protobuf + ";stream=watch")
        #expect(
            stream.initialEvents(harness.store.snapshot)
                == frame("ADDED", envelope("v1", "ConfigMap", configMap)))
        let bookmark = Message().message(1, Message().text(6, "7"))
        #expect(
            stream.bookmark(Revision(7)) == frame("BOOKMARK", envelope("v1", "ConfigMap", bookmark))
        )
        let status = Message().message(1).text(2, "Failure")
            .text(3, "too old resource version: 3 (7)").text(4, "Expired").varint(6, 410)
        #expect(
            stream.expired(oldest: Revision(7)) == frame("ERROR", envelope("v1", "Status", status)))
    }

    @Test mutating func `watches in JSON and in protobuf do not share an event`() throws {
        var json = try harness.watch(maps + "?watch=true")
        var binary = try harness.watch(maps + "?watch=true", accept: Self.protobuf)
        #expect(json.audience != binary.audience)
        let key = Key(group: "", resource: "configmaps", namespace: "default", name: "a")
        var shared = SharedEvents(
            Change(
                revision: Revision(3), key: key, document: harness.store.snapshot[key],
                previous: nil))
        for _ in 0..<2 {
            #expect(json.event(&shared)?.first == UInt8(ascii: "{"))
            #expect(binary.event(&shared) == frame("ADDED", envelope("v1", "ConfigMap", configMap)))
        }
    }

    @Test(arguments: ProtobufFixtureTests.names)
    func `what kubectl sent means the same after it is encoded again`(name: String) throws {
        let document = try ProtobufFixtureTests.document(name)
        let body = try #require(ProtobufEnvelope.body(of: document.bytes))
        #expect(try ProtobufEnvelope.document(in: body, .builtIn) == document)
    }
}
