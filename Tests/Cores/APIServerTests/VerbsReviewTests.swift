import APIServer
import JSON
import Objects
import Testing

@Suite("The documents of reviews")
struct VerbsReviewTests {
    private let path = "/apis/authorization.k8s.io/v1/subjectaccessreviews"

    private func review(_ spec: JSON) -> JSON {
        [
            "apiVersion": "authorization.k8s.io/v1", "kind": "SubjectAccessReview", "spec": spec,
            // As Go's clients send it.
            "status": ["allowed": false],
        ]
    }

    @Test("Unknown fields are refused, told or passed over, as the client wishes")
    func unknownFields() throws {
        var harness = try VerbsHarness()
        let body = review([
            "user": "jane", "foo": 1, "nonResourceAttributes": ["path": "/x", "verb": "get"],
        ])
        let refusal = try harness.expect(
            .post, "\(path)?fieldValidation=Strict", body, code: 400)
        #expect(
            refusal["message"]?.string
                == "SubjectAccessReview in version \"v1\" cannot be handled as a "
                + "SubjectAccessReview: strict decoding error: unknown field \"spec.foo\"")
        let response = try harness.run(harness.request(.post, path, body))
        #expect(response.code == 201)
        #expect(response.headers.first?.value.contains("spec.foo") ?? false)
        #expect(try JSON(parsing: response.body)["spec"]?["foo"] == nil)
        let silent = try harness.run(
            harness.request(.post, "\(path)?fieldValidation=Ignore", body))
        #expect(silent.code == 201 && silent.headers.isEmpty)
    }

    @Test("A value of a wrong type is refused, and so is another kind")
    func wrongTypes() throws {
        var harness = try VerbsHarness()
        try harness.expect(
            .post, "\(path)?fieldValidation=Ignore", review(["user": 1]), code: 400)
        var other = review(["user": "jane"])
        other["kind"] = "TokenReview"
        try harness.expect(.post, path, other, code: 400)
    }
}
