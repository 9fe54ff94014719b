package import Store

/// The Secret of a join token.
package enum TokenSecret {
    /// The type of a token for workers. No version takes it for a server's, or for a credential.
    package static let workerType: String = "podmesh.io/worker-token"

    package static func key(ofToken id: String) -> Key {
        Key(
            group: "", resource: "secrets", namespace: "kube-system",
            name: "bootstrap-token-\(id)")
    }
}
