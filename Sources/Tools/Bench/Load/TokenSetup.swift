import JSON
import NIOHTTP1
import OutboundHTTP

/// Gets a token such as an operator's Pod has: bound to that Pod, and limited by RBAC.
struct TokenSetup {
    private let client: HTTPClient

    private static let core: String = "/api/v1/namespaces/default"
    private static let rbac: String = "/apis/rbac.authorization.k8s.io/v1"

    /// - Parameter settings: with an administrator's certificate.
    init(_ settings: LoadSettings) throws {
        guard let context = try settings.identity?.makeTLS() else {
            throw BenchError("a token needs TLS")
        }
        client = HTTPClient(
            target: .tls(host: settings.host, port: settings.port, context: context))
    }

    func run() async throws -> String {
        let metadata: JSON = ["name": "bench"]
        let verbs: JSON = ["get", "list", "watch", "create", "update"]
        let rule: JSON = ["apiGroups": [""], "resources": ["configmaps", "pods"], "verbs": verbs]
        let binding: JSON = [
            "metadata": metadata, "roleRef": ["kind": "ClusterRole", "name": "bench"],
            "subjects": [["kind": "ServiceAccount", "name": "bench", "namespace": "default"]],
        ]
        var pod: JSON = try JSON(parsing: Array(KubernetesLoad.body(.pod, name: "bench").utf8))
        pod[path: ["spec", "serviceAccountName"]] = "bench"
        try await create("\(Self.rbac)/clusterroles", ["metadata": metadata, "rules": [rule]])
        try await create("\(Self.rbac)/clusterrolebindings", binding)
        try await create("\(Self.core)/serviceaccounts", ["metadata": metadata])
        try await create("\(Self.core)/pods", pod)
        let response: JSON = try await create(
            "\(Self.core)/serviceaccounts/bench/token",
            ["spec": ["boundObjectRef": ["apiVersion": "v1", "kind": "Pod", "name": "bench"]]])
        guard let token = response["status"]?["token"]?.string else {
            throw BenchError("the TokenRequest has no token")
        }
        return token
    }

    /// Retries, since a new server may still lack the namespace or its caches.
    @discardableResult
    private func create(_ path: String, _ object: JSON) async throws -> JSON {
        let watch: Stopwatch = Stopwatch()
        while true {
            let response: HTTPClient.Response = try await client.request(
                .POST, path, headers: [("content-type", "application/json")], body: object.bytes)
            if response.code == 201 { return try JSON(parsing: response.body) }
            guard watch.elapsedSeconds < 20 else {
                throw BenchError("POST \(path): \(String(decoding: response.body, as: UTF8.self))")
            }
            try await Task.sleep(for: .milliseconds(100))
        }
    }
}
