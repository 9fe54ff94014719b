import JSON
import Testing

/// What one client can send must not take minutes, nor the stack. Each of these did.
@Suite struct LargeDocumentTests {
    private static let count = 20_000

    private func members(_ value: JSON) -> JSON {
        .object(JSONObject((0..<Self.count * 5).map { ("key-\($0)", value) }))
    }

    private func elements(_ numbers: some Sequence<Int>, _ image: String) -> JSON {
        let containers = numbers.map { number -> JSON in
            ["name": .string("\(number)"), "image": .string(image)]
        }
        return ["spec": ["containers": .array(containers)]]
    }

    @Test func `a short patch cannot nest a document without end`() throws {
        // Each operation puts the whole document into its deepest object.
        let operations = (0..<19).map { step -> JSON in
            let path = String(repeating: "/a", count: (1 << step) + 1)
            return ["op": "copy", "from": "/a", "path": .string(path)]
        }
        let patch = try JSONPatch(.array(operations))
        #expect(throws: PatchError("exceeded max depth")) {
            try patch.apply(to: parsed(#"{"a":{}}"#))
        }
    }

    @Test func `deep lines take little room`() {
        let text = Array(repeating: UInt8(ascii: "["), count: 500)
            + Array(repeating: UInt8(ascii: ","), count: 100_000)
        #expect(JSON.indented(text).count <= 65_536 + 8 * text.count)
    }

    @Test func `many members may move deeper`() throws {
        let names = (0..<1_000).map { "\($0)" }
        let document: JSON = [
            "a": .object(JSONObject(names.map { ($0, 1) })), "b": ["c": [:]],
        ]
        let operations = names.map { name -> JSON in
            ["op": "move", "from": .string("/a/\(name)"), "path": .string("/b/c/\(name)")]
        }
        let moved = try JSONPatch(.array(operations)).apply(to: document)
        #expect(moved["a"] == [:])
        #expect(moved["b"]?["c"]?.object?.count == names.count)
    }

    @Test func `a patch that moves too much is refused`() throws {
        let operation: JSON = ["op": "add", "path": "/0", "value": 1]
        let patch = try JSONPatch(.array(Array(repeating: operation, count: 10_000)))
        #expect(throws: PatchError("the operations move too many members and elements")) {
            try patch.apply(to: .array(Array(repeating: 0, count: Self.count)))
        }
        #expect(try patch.apply(to: []).array?.count == 10_000)
    }

    @Test func `all members of a large object can be removed at once`() throws {
        #expect(members("").merged(with: members(.null)) == [:])
        let schema = TestSchema(members: ["*": TestSchema()])
        #expect(try members("").strategicallyMerged(with: members(.null), schema: schema) == [:])
        #expect(members("").merged(applying: members(.null), schema: schema) == [:])
    }

    @Test func `long lists merge by their keys`() throws {
        let live = elements(0..<Self.count, "1")
        let changes = elements((0..<Self.count).reversed(), "2")
        let merged = try live.strategicallyMerged(with: changes, schema: TestSchema.deployment)
        #expect(merged == changes)
        #expect(live.merged(applying: changes, schema: TestSchema.deployment) == changes)
        // The first takes what stands before it, and the others are looked for behind it.
        let later = Array(Self.count / 2..<Self.count) + Array(0..<Self.count / 2)
        let turned = live.merged(applying: elements(later, "2"), schema: TestSchema.deployment)
        #expect(turned == elements(later, "2"))
    }

    @Test func `a long list may name all of its elements twice`() throws {
        let names = (0..<Self.count * 2).map { JSON.string("\($0 % Self.count)") }
        let manager = ServerSideApply(
            schema: TestSchema.deployment, manager: "m", apiVersion: "apps/v1", time: "")
        let owned = manager.update(old: nil, new: ["metadata": ["finalizers": .array(names)]])
        let fields = owned["metadata"]?["managedFields"]?[0]?["fieldsV1"]
        #expect(fields?["f:metadata"]?["f:finalizers"]?.object?.count == Self.count + 1)
    }
}
