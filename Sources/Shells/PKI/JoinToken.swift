package import Base
import Foundation
package import HostSystem
import Identity
package import JSON
package import Objects
package import Store

/// What a newcomer presents: `ID.SECRET@FINGERPRINT`, and from `podmesh up` also `@ADDRESS:PORT`.
///
/// The identifier and the secret have the form of Kubernetes' bootstrap tokens; the fingerprint
/// of the authority lets the newcomer check whom it talks to before it says the secret.
package struct JoinToken: Codable, Sendable, Equatable, CustomStringConvertible {
    /// Six characters, not secret.
    package var id: String
    /// Sixteen characters.
    package var secret: String
    /// SHA-256 of the authority's certificate in hexadecimal.
    package var fingerprint: String
    /// The API of a node to join through.
    package var server: String?

    package init(id: String, secret: String, fingerprint: String) {
        self.id = id
        self.secret = secret
        self.fingerprint = fingerprint
    }

    /// Draws a new token from the system's random source.
    package static func make(fingerprint: String) -> JoinToken {
        JoinToken(
            id: randomText(6), secret: randomText(16), fingerprint: fingerprint)
    }

    package init(parsing text: String) throws(ShellError) {
        let halves = text.splitBytes(separator: "@", omittingEmptySubsequences: false)
        let parts = (halves.first ?? "").splitBytes(
            separator: ".", omittingEmptySubsequences: false)
        guard (2...3).contains(halves.count), parts.count == 2, parts[0].count == 6,
            parts[1].count == 16, halves[1].count == 64
        else {
            throw ShellError(
                .badRequest, "read the join token",
                underlying: "expected the form ID.SECRET@FINGERPRINT; \(TokenAdvice.text())")
        }
        self.init(
            id: String(parts[0]), secret: String(parts[1]), fingerprint: String(halves[1]))
        server = halves.dropFirst(2).first.map(String.init)
    }

    package var description: String {
        "\(id).\(secret)@\(fingerprint)" + (server.map { "@\($0)" } ?? "")
    }

    private static func randomText(_ count: Int) -> String {
        let alphabet = Array("abcdefghijklmnopqrstuvwxyz0123456789")
        var generator = SystemRandomNumberGenerator()
        return String((0..<count).map { _ in
            alphabet[Int.random(in: 0..<alphabet.count, using: &generator)]
        })
    }
}

extension JoinToken {
    /// Where the Store keeps the token.
    package var key: Key { TokenSecret.key(ofToken: id) }

    /// The token as a document of the Store, for a cluster that has no API yet.
    package func storedDocument(expiry: WallTime, at now: WallTime) -> JSON {
        var document = secretDocument(expiry: expiry)
        document[path: ["metadata", "uid"]] = .string(UUID().uuidString.lowercased())
        document[path: ["metadata", "creationTimestamp"]] = .string(now.rfc3339)
        return document
    }

    /// The token as Kubernetes keeps bootstrap tokens.
    ///
    /// - Parameter worker: makes it admit workers, with these labels and taints.
    package func secretDocument(expiry: WallTime, worker: WorkerProfile? = nil) -> JSON {
        func encoded(_ text: String) -> JSON {
            .string(Data(text.utf8).base64EncodedString())
        }
        var secret: JSON = [
            "apiVersion": "v1", "kind": "Secret",
            "metadata": ["name": .string(key.name), "namespace": .string(key.namespace)],
            "type": "bootstrap.kubernetes.io/token",
            "data": [
                "token-id": encoded(id), "token-secret": encoded(secret),
                "expiration": encoded(expiry.rfc3339),
                "usage-bootstrap-authentication": encoded("true"),
                "description": encoded("admits machines to the cluster"),
            ],
        ]
        guard let worker else { return secret }
        secret["type"] = .string(TokenSecret.workerType)
        secret[path: ["data", "node"]] = encoded(worker.json.text)
        return secret
    }
}
