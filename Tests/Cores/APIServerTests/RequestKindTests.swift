import APIServer
import Testing

@Suite struct RequestKindTests {
    private static let kinds = RequestKinds()

    /// The labels that Kubernetes gives the request: verb, scope, and what it is about.
    private func labels(
        _ method: APIRequest.Method, _ uri: String, contentType: String = ""
    ) -> String {
        let parts = uri.split(separator: "?")
        let request = APIRequest(
            method, String(parts[0]), query: parts.count > 1 ? String(parts[1]) : "",
            contentType: contentType, credential: .none)
        let kind = Self.kinds.kind(of: request)
        let subject = Self.kinds.subjects[kind.subject]
        return [
            "\(kind.verb)", "\(kind.scope)", subject.group, subject.version, subject.resource,
            subject.subresource,
        ].joined(separator: " ")
    }

    private static let known: [(APIRequest.Method, String, String)] = [
        (.get, "/api/v1/pods", "list cluster  v1 pods "),
        (.get, "/api/v1/pods/", "list cluster  v1 pods "),
        (.get, "/api/v1/pods?limit=5&watch=1", "watch cluster  v1 pods "),
        (.get, "/api/v1/pods?watch=false", "list cluster  v1 pods "),
        (.get, "/api/v1/watch/namespaces/a/pods", "watch namespace  v1 pods "),
        (.get, "/api/v1/namespaces/a/pods?allowWatchBookmarks=1", "list namespace  v1 pods "),
        (.head, "/api/v1/namespaces/a/pods/b", "get resource  v1 pods "),
        (.post, "/api/v1/namespaces/a/pods", "post resource  v1 pods "),
        (.delete, "/api/v1/namespaces/a/pods", "delete namespace  v1 pods "),
        (.put, "/api/v1/namespaces/a/pods/b/status", "put resource  v1 pods status"),
        (.get, "/api/v1/namespaces/a/pods/b/log", "connect resource  v1 pods log"),
        (.post, "/api/v1/nodes/a/proxy/b/c", "connect resource  v1 nodes proxy"),
        (.get, "/api/v1/namespaces", "list cluster  v1 namespaces "),
        (.get, "/api/v1/namespaces/a", "get resource  v1 namespaces "),
        (.put, "/api/v1/namespaces/a/finalize", "put resource  v1 namespaces finalize"),
        (.patch, "/apis/apps/v1/namespaces/a/deployments/b", "patch resource apps v1 deployments "),
        (
            .post, "/apis/authorization.k8s.io/v1/selfsubjectaccessreviews",
            "post resource authorization.k8s.io v1 selfsubjectaccessreviews "
        ),
        (
            .get, "/apis/metrics.k8s.io/v1beta1/nodes",
            "list cluster metrics.k8s.io v1beta1 nodes "
        ),
    ]

    @Test func `a request is known by its path`() {
        for (method, uri, expected) in Self.known {
            #expect(labels(method, uri) == expected, "\(uri)")
        }
    }

    private static let unknown = [
        "/", "/readyz", "/api", "/api/v1", "/apis/apps/v1", "/api/v1/things", "/api/v2/pods",
        "/api/v1/namespaces/a/pods/b/things", "/apis/apps/v1/pods", "/v1/pods", "//api/v1/pods",
    ]

    @Test func `who names nothing that is served makes no new kind`() {
        for path in Self.unknown {
            #expect(labels(.get, path + "?watch=true") == "get none    ", "\(path)")
        }
    }

    @Test func `an apply and a dry run are told`() {
        let path = "/api/v1/namespaces/a/configmaps/b"
        let apply = "application/apply-patch+yaml"
        #expect(labels(.patch, path, contentType: apply) == "apply resource  v1 configmaps ")
        for (query, dryRun) in [
            ("", .none), ("fieldManager=x&dryRun=All", .all), ("dryRun=Some", .invalid),
        ] as [(String, RequestKind.DryRun)] {
            let request = APIRequest(.put, path, query: query, credential: .none)
            #expect(Self.kinds.kind(of: request).dryRun == dryRun)
        }
    }
}
