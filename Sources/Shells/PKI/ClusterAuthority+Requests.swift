package import Base
import Foundation
package import JSON
package import Objects
import SwiftASN1
import X509

/// Signs what controllers pass on from `v1.CertificateSigningRequest`.
extension ClusterAuthority {
    private static let lifetimeMax: TimeInterval = 365 * 86_400
    /// As kube-controller-manager's signer.
    private static let backdating: TimeInterval = 5 * 60

    /// Groups whose members may do everything, or are taken for machines of the cluster: nobody
    /// gets into them by a request.
    private static let closedGroups: Set<String> = [
        "system:masters", "system:nodes", CertificateSubject.workerGroup,
    ]

    private static let keyUsages = ["digital signature", "key encipherment"]

    /// Certifies a client's key (`validateAPIServerClientUsages` and the signer's neighbours).
    ///
    /// - Parameter spec: that of a `v1.CertificateSigningRequest`.
    package func sign(requestIn spec: JSON, at now: WallTime) throws(SigningRefusal) -> String {
        let usages = spec["usages"].strings
        if let other = usages.first(where: { !(Self.keyUsages + ["client auth"]).contains($0) }) {
            throw SigningRefusal("invalid usage for client certificate: \(other)")
        }
        guard usages.contains("client auth") else {
            throw SigningRefusal("missing required usage for client certificate: client auth")
        }
        let request = try Self.request(in: spec)
        guard request.subject.joined().allSatisfy({ String($0.value) != nil }) else {
            throw SigningRefusal("the subject must be written as UTF8String or PrintableString")
        }
        let groups = CertificateSubject.attributes(of: request.subject).organizations
        // Servers that extend the API believe whoever has it, and of several names any may count.
        let names = request.subject.flatMap { Array($0) }
            .filter { $0.type == .RDNAttributeType.commonName }
            .map { String($0.value) }
        if names.contains(FrontProxy.name) {
            throw SigningRefusal("certificates for \(FrontProxy.name) cannot be requested")
        }
        if let group = groups.first(where: Self.closedGroups.contains) {
            throw SigningRefusal("certificates for the group \(group) cannot be requested")
        }
        let seconds = spec["expirationSeconds"]?.integer.map(TimeInterval.init)
        do {
            return try issue(
                request.subject, publicKey: request.publicKey, usages: [.clientAuth],
                alternatives: [], serial: .init(), at: now,
                lifetime: min(seconds ?? Self.lifetimeMax, Self.lifetimeMax),
                backdating: Self.backdating)
        } catch {
            throw SigningRefusal("unable to sign the certificate: \(error)")
        }
    }

    private static func request(
        in spec: JSON
    ) throws(SigningRefusal) -> CertificateSigningRequest {
        let bytes = Base.Base64.decode(spec["request"]?.string ?? "") ?? []
        let request: CertificateSigningRequest
        do {
            request = try CertificateSigningRequest(
                pemEncoded: String(decoding: bytes, as: UTF8.self))
        } catch {
            throw SigningRefusal("unable to parse the request: \(error)")
        }
        guard request.publicKey.isValidSignature(request.signature, for: request) else {
            throw SigningRefusal("the request is not signed with its own key")
        }
        return request
    }
}
