package import Base

/// A token for the projected volume of a Pod (`authentication.k8s.io/v1` TokenRequest).
package struct ServiceAccountToken: Sendable, Equatable {
    package var text: String
    package var expiresAt: WallTime

    package init(text: String, expiresAt: WallTime) {
        self.text = text
        self.expiresAt = expiresAt
    }
}
