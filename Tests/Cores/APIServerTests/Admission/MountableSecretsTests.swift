import APIServer
import JSON
import Objects
import Testing

@Suite("Secrets that an account names")
struct MountableSecretsTests {
    private let pods = "/api/v1/namespaces/default/pods"
    private let annotation = "kubernetes.io/enforce-mountable-secrets"

    private func harness(_ mark: String) throws -> VerbsHarness {
        var harness = try VerbsHarness()
        let response = try harness.run(
            harness.request(
                .post, "/api/v1/namespaces/default/serviceaccounts",
                [
                    "metadata": ["name": "robot", "annotations": [annotation: .string(mark)]],
                    "secrets": [["name": "own"]], "imagePullSecrets": [["name": "pull"]],
                ]))
        #expect(response.code == 201)
        #expect(
            response.headers.first?.value.contains(
                "metadata.annotations[\(annotation)]: deprecated in v1.32+") ?? false)
        return harness
    }

    private func pod(_ fields: String) throws -> JSON {
        var pod = Sample.pod("p")
        for (name, value) in try JSON(parsing: fields).object ?? [:] {
            pod[path: ["spec", name]] = value
        }
        pod[path: ["spec", "serviceAccountName"]] = "robot"
        return pod
    }

    @Test(
        "A Pod of an account that is annotated so may use no others",
        arguments: [
            (#"{"volumes":[{"name":"v","secret":{"secretName":"own"}}]}"#, nil),
            (#"{"imagePullSecrets":[{"name":"pull"}]}"#, nil),
            (
                #"{"volumes":[{"name":"v","secret":{"secretName":"s"}}]}"#,
                #"volume with secret.secretName="s""#
            ),
            (
                #"""
                {"containers":[{"name":"c","image":"i",
                  "env":[{"name":"E","valueFrom":{"secretKeyRef":{"name":"s","key":"k"}}}]}]}
                """#,
                #"container c with envVar E referencing secret.secretName="s""#
            ),
            (
                #"""
                {"initContainers":[{"name":"c","image":"i",
                  "envFrom":[{"secretRef":{"name":"s"}}]}]}
                """#,
                #"init container c with envFrom referencing secret.secretName="s""#
            ),
            (#"{"imagePullSecrets":[{"name":"s"}]}"#, #"imagePullSecrets[0].name="s""#),
        ] as [(String, String?)])
    func uses(_ fields: String, _ use: String?) throws {
        var harness = try harness("true")
        let pod = try pod(fields)
        let answer = try harness.expect(.post, pods, pod, code: use == nil ? 201 : 403)
        guard let use else { return }
        let kind = use.hasPrefix("image") ? "imagePullSecret" : "secret"
        #expect(
            answer["message"]?.string
                == "pods \"p\" is forbidden: \(use) is not allowed because service account robot "
                + "does not reference that \(kind)")
    }

    @Test("Containers that are added to a Pod that runs are looked at, too")
    func ephemeralContainers() throws {
        var harness = try harness("true")
        try harness.expect(.post, pods, pod("{}"), code: 201)
        let change = try JSON(
            parsing: #"""
                {"spec":{"ephemeralContainers":[{"name":"c","image":"i",
                  "envFrom":[{"secretRef":{"name":"s"}}]}]}}
                """#)
        let status = try harness.expect(
            .patch, "\(pods)/p/ephemeralcontainers", change, code: 403,
            contentType: "application/strategic-merge-patch+json")
        #expect(status["message"]?.string?.contains("ephemeral container c with envFrom") ?? false)
    }

    @Test("An annotation that says no binds nobody")
    func withoutEnforcement() throws {
        var harness = try harness("false")
        try harness.expect(
            .post, pods, pod(#"{"volumes":[{"name":"v","secret":{"secretName":"s"}}]}"#),
            code: 201)
    }
}
