import APIServer
import JSON
import Objects
import Store
import Testing

/// Lists that are written piece by piece.
@Suite struct LongListTests {
    private static let path = "/api/v1/namespaces/default/configmaps"
    private static let meta = ";g=meta.k8s.io;v=v1;as="
    private static let protobuf = "application/vnd.kubernetes.protobuf"
    private var harness: VerbsHarness

    init() throws {
        harness = try VerbsHarness()
        for number in 0..<7 {
            var map = Sample.configMap("map-\(number)")
            map["data"] = ["text": .string(String(repeating: "x", count: 200_000))]
            try harness.expect(.post, Self.path, map, code: 201)
        }
    }

    private func pieces(
        of response: APIResponse, prefersProtobuf: Bool = false, isIndented: Bool = false
    ) throws -> [[UInt8]] {
        var writer = try #require(
            ListPieces(response, prefersProtobuf: prefersProtobuf, isIndented: isIndented))
        var pieces: [[UInt8]] = []
        while !writer.isDone { pieces.append(writer.next()) }
        #expect(pieces.count > 2 && pieces.allSatisfy { $0.count < 2 * ListPieces.bytesMin })
        return pieces
    }

    @Test(arguments: [
        "application/json", "application/json\(meta)Table",
        "application/json\(meta)PartialObjectMetadataList", protobuf,
        "\(protobuf)\(meta)PartialObjectMetadataList",
        "\(protobuf);g=meta.k8s.io;v=v1beta1;as=PartialObjectMetadataList",
    ])
    mutating func `the pieces are the whole list`(accept: String) throws {
        let request = harness.request(.get, Self.path, accept: accept)
        let response = try harness.run(request)
        #expect(response.writtenBytes == 0)
        let sent = try pieces(of: response, prefersProtobuf: request.prefersProtobuf).flatMap { $0 }
        let isWhole = sent == (request.prefersProtobuf ? response.inProtobuf : response).body
        #expect(isWhole)
    }

    @Test mutating func `people get the same lines`() throws {
        let response = try harness.run(harness.request(.get, Self.path))
        let sent = try pieces(of: response, isIndented: true).flatMap { $0 }
        let isWhole = sent == JSON.indented(response.body)
        #expect(isWhole)
        let yaml = try harness.run(harness.request(.get, Self.path, accept: "application/yaml"))
        func lines(_ text: [UInt8]) -> [String] {
            text.split(separator: 10).map { String(decoding: $0.prefix(80), as: UTF8.self) }
        }
        let whole = lines(yaml.sentBody)
        let end = try #require(whole.firstIndex(of: "kind: ConfigMapList"))
        var expected = [whole[0]]
        expected += whole[end...]
        expected += whole[1..<end]
        let told = lines(Array(try pieces(of: yaml).joined()))
        #expect(told == expected)
    }

    @Test mutating func `a collection's deletion responds in pieces, too`() throws {
        let response = try harness.run(harness.request(.delete, Self.path))
        #expect(try JSON(parsing: pieces(of: response).flatMap { $0 })["items"]?.array?.count == 7)
    }

    @Test mutating func `a short list is written at once`() throws {
        let response = try harness.run(harness.request(.get, Self.path + "?limit=2"))
        #expect(ListPieces(response, prefersProtobuf: false, isIndented: false) == nil)
        #expect(response.writtenBytes > 400_000)
    }

    @Test func `defaults on read count towards a piece`() throws {
        var harness = try CustomResourceHarness(specSchema([:]))
        for number in 0..<7 {
            let tab = CustomResourceHarness.tab([:], name: "tab-\(number)")
            try harness.verbs.expect(.post, CustomResourceHarness.tabs, tab, code: 201)
        }
        let text = JSON.string(String(repeating: "x", count: 200_000))
        try harness.redefine {
            $0["spec"] =
                CustomResourceHarness.definition(
                    specSchema(["text": ["type": "string", "default": text]]))["spec"]
        }
        let list = try harness.verbs.run(harness.verbs.request(.get, CustomResourceHarness.tabs))
        #expect(try pieces(of: list).joined().count > 1_400_000)
    }
}
