import APIServer
import JSON
import Testing

@Suite("Values that only custom resources have")
struct CustomValueTests {
    private var harness: CustomResourceHarness

    init() throws {
        harness = try CustomResourceHarness(
            specSchema([
                "maybe": ["type": "string", "nullable": true], "text": ["type": "string"],
                "count": ["type": "integer"], "share": ["type": "number"],
                "free": ["type": "object", "x-kubernetes-preserve-unknown-fields": true],
            ]))
    }

    @discardableResult
    private mutating func patch(
        _ spec: JSON, _ type: String = "apply-patch+yaml", by manager: String = "a", code: Int = 200
    ) throws -> JSON {
        try harness.verbs.expect(
            .patch, "\(CustomResourceHarness.tabs)/tab?fieldManager=\(manager)",
            CustomResourceHarness.tab(spec), code: code, contentType: "application/\(type)")
    }

    @Test("An applied null stays where it is a value")
    mutating func nulls() throws {
        let nulls: JSON = ["maybe": .null, "text": .null, "free": ["a": .null]]
        let made = try patch(nulls, code: 201)
        #expect(made["spec"] == ["maybe": .null, "free": ["a": .null]])
        #expect(try patch(nulls) == made)
        try patch(["maybe": "x", "text": "x", "free": ["a": 1]])
        #expect(try patch(nulls)["spec"] == made["spec"])
    }

    @Test("Nobody owns the parts of a value that has got another type")
    mutating func changeOfType() throws {
        try patch(["free": ["x": ["y": 1]]], code: 201)
        let refusal = try patch(["free": ["x": 5]], by: "b", code: 409)
        #expect(
            refusal["message"]
                == "Apply failed with 1 conflict: conflict with \"a\": .spec.free.x")
        try patch(["free": ["x": 5]], "merge-patch+json", by: "b")
        let changed = try patch(["free": ["x": ["z": 1]]], "merge-patch+json", by: "b")
        #expect(
            changed["metadata"]?["managedFields"]?.array?.map { $0["fieldsV1"]?.text }
                == [#"{"f:spec":{"f:free":{"f:x":{".":{},"f:z":{}}}}}"#])
        let applied = try patch(["free": ["x": ["y": 2]]], by: "c")
        #expect(applied["spec"] == ["free": ["x": ["z": 1, "y": 2]]])
    }

    @Test(
        "A whole number is kept without a fraction",
        arguments: [
            (#"{"count":2.0}"#, #"{"count":2}"#), (#"{"share":1e3}"#, #"{"share":1000}"#),
            (#"{"free":{"a":[{"b":1.0},1.5,1e30]}}"#, #"{"free":{"a":[{"b":1},1.5,1e+30]}}"#),
        ])
    mutating func wholeNumbers(_ sent: String, _ kept: String) throws {
        let spec = try JSON(parsing: sent)
        let made = try harness.verbs.expect(
            .post, CustomResourceHarness.tabs, CustomResourceHarness.tab(spec), code: 201)
        #expect(made["spec"]?.text == kept)
        #expect(try patch(spec, "merge-patch+json") == made)
    }
}
