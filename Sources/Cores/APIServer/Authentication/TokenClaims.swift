import APIResources
import Base
import JSON
import Objects
import Store
import Synchronization

/// The claims of a ServiceAccount token with a valid signature. They are parsed once, and checked
/// against the clock and the Store for every request.
package final class TokenClaims: Sendable, Equatable {
    /// As JSON.
    package let text: [UInt8]
    /// Nil if they name no ServiceAccount.
    private let content: Content?
    /// A revision at which the bound objects existed, and none of them was being deleted.
    private let confirmedAt = Atomic<UInt64>(0)

    private struct Content {
        var issuer: String?
        var audiences: [String]
        var notBefore: Int64
        var expiry: Int64?
        var user: UserInfo
        /// The account, and what else the token is bound to.
        var bindings: [(key: Key, uid: String)] = []
        var secret: Key?
        var pod: (key: ObjectKey, uid: String)?
    }

    /// What is being deleted has so long to end its work; then its tokens are worth nothing.
    private static let deletionLeeway = Span.seconds(60)

    package init(_ text: [UInt8]) {
        self.text = text
        content = (try? JSON(parsing: text)).flatMap(Self.content)
    }

    package static func == (left: TokenClaims, right: TokenClaims) -> Bool {
        left.text == right.text
    }

    var audiences: [String] { content?.audiences ?? [] }
    var pod: (key: ObjectKey, uid: String)? { content?.pod }

    /// The service account that the claims stand for, or nil when they are not good here and now:
    /// another issuer or audience, too early or too late, or the account, or what the token is
    /// bound to, is gone or another one of the same name.
    ///
    /// - Parameter audiences: nil for the issuer alone.
    func user(
        issuer: String, audiences: [String]? = nil, in snapshot: Snapshot, at wall: WallTime
    ) -> UserInfo? {
        guard let content, content.issuer == issuer, content.notBefore <= wall.seconds,
            content.expiry ?? .max > wall.seconds,
            content.audiences.contains(where: { audiences?.contains($0) ?? ($0 == issuer) }),
            isUnchanged(content, in: snapshot) || confirm(content, in: snapshot, at: wall)
        else { return nil }
        return content.user
    }

    private func isUnchanged(_ content: Content, in snapshot: Snapshot) -> Bool {
        let confirmed: UInt64 = confirmedAt.load(ordering: .relaxed)
        guard confirmed > 0, snapshot.revision.number >= confirmed else { return false }
        return snapshot.revision.number == confirmed
            || content.bindings.allSatisfy {
                snapshot[$0.key]?.modRevision.number ?? .max <= confirmed
            }
    }

    private func confirm(_ content: Content, in snapshot: Snapshot, at wall: WallTime) -> Bool {
        guard content.expiry != nil || isKept(in: content.secret.flatMap { snapshot[$0] })
        else { return false }
        var isDeleting: Bool = false
        for (key, uid) in content.bindings {
            guard let metadata = snapshot[key]?.parse()["metadata"], metadata["uid"]?.string == uid
            else { return false }
            guard let text = metadata["deletionTimestamp"]?.string,
                let deletion = WallTime(rfc3339: text)
            else { continue }
            guard wall < deletion + Self.deletionLeeway else { return false }
            isDeleting = true
        }
        if !isDeleting { confirmedAt.store(snapshot.revision.number, ordering: .relaxed) }
        return true
    }

    /// A token without an end of its own is good as long as its Secret holds it.
    private func isKept(in document: Document?) -> Bool {
        guard let secret = document?.parse(),
            secret["metadata"]?["deletionTimestamp"]?.string == nil,
            let token = secret["data"]?["token"]?.string.flatMap({ Base.Base64.decode($0) })
        else { return false }
        // The claims are the second of its three parts, in the alphabet of RFC 4648 §5.
        let parts = String(decoding: token, as: UTF8.self).splitBytes(separator: ".")
        return parts.count == 3 && parts[1].elementsEqual(Base64.encodeForURL(text))
    }

    private static func content(of claims: JSON) -> Content? {
        guard let kubernetes = claims["kubernetes.io"],
            let namespace = kubernetes["namespace"]?.string,
            let account = kubernetes["serviceaccount"], let name = account["name"]?.string,
            claims["sub"]?.string == "system:serviceaccount:\(namespace):\(name)"
        else { return nil }
        var content = Content(
            issuer: claims["iss"]?.string,
            audiences: claims["aud"]?.string.map { [$0] } ?? claims["aud"].strings,
            notBefore: claims["nbf"]?.integer ?? 0, expiry: claims["exp"]?.integer,
            user: UserInfo(
                name: "system:serviceaccount:\(namespace):\(name)",
                groups: [
                    "system:serviceaccounts", "system:serviceaccounts:\(namespace)",
                    UserInfo.authenticated,
                ],
                uid: account["uid"]?.string ?? ""))
        func note(_ name: String, _ value: String?) {
            guard let value else { return }
            content.user.extra.append(
                UserInfo.Extra(name: "authentication.kubernetes.io/\(name)", values: [value]))
        }
        note("credential-id", claims["jti"]?.string.map { "JTI=\($0)" })
        for (claim, resource) in [
            ("serviceaccount", Resource.serviceAccounts), ("pod", .pods), ("secret", .secrets),
            ("node", .nodes),
        ] {
            guard let reference = kubernetes[claim], !reference.isNull else { continue }
            if claim == "pod" || claim == "node" {
                for part in ["name", "uid"] { note("\(claim)-\(part)", reference[part]?.string) }
            }
            // The Node of a Pod's token is for information; one that it is bound to must be there.
            guard claim != "node" || kubernetes["pod"] == nil else { continue }
            guard let name = reference["name"]?.string, let uid = reference["uid"]?.string
            else { return nil }
            let key = Key(
                group: resource.group, resource: resource.plural,
                namespace: resource.isNamespaced ? namespace : "", name: name)
            content.bindings.append((key, uid))
            if claim == "secret" { content.secret = key }
            if claim == "pod" {
                content.pod = (ObjectKey(.pods, namespace: namespace, name: name), uid)
            }
        }
        return content
    }
}
