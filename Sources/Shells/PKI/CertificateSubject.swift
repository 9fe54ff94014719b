package import APIServer
package import Base
import Crypto
import Foundation
import Objects
import SwiftASN1
import X509

/// Who a peer is, as its verified certificate says.
package struct CertificateSubject: Sendable, Equatable {
    package let commonName: String
    package let organizations: [String]
    /// The id of the authority that issued the certificate.
    package let authority: String
    /// Which certification of the machine this is; zero for users.
    package let serial: UInt64
    /// When the certificate is good no more, in seconds of Unix time.
    package let expiry: Int64
    private let start: Int64
    /// SHA-256 of the certificate in hexadecimal.
    package let fingerprint: String
    /// Who sends the requests of a connection with this certificate.
    package let user: UserInfo

    /// Reads the subject out of a certificate in DER form, which TLS has verified.
    package init?(der: [UInt8]) {
        guard let certificate = try? Certificate(derEncoded: der) else { return nil }
        self.init(certificate, der)
    }

    /// Reads the subject out of a client's certificate that nobody has verified: nil unless one of
    /// the authorities (in PEM) issued it, for a client with a name. ``isValid(at:)`` checks
    /// its dates.
    package init?(der: [UInt8], issuedBy authorities: [String]) {
        guard let certificate = try? Certificate(derEncoded: der),
            let usages = try? certificate.extensions.extendedKeyUsage,
            usages.contains(.clientAuth) || usages.contains(.any)
        else { return nil }
        let isIssued = authorities.contains { text in
            guard let authority = try? Certificate(pemEncoded: text) else { return false }
            return authority.subject == certificate.issuer
                && authority.publicKey.isValidSignature(certificate.signature, for: certificate)
        }
        guard isIssued, !Self.attributes(of: certificate.subject).commonName.isEmpty else {
            return nil
        }
        self.init(certificate, der)
    }

    private init(_ certificate: Certificate, _ der: [UInt8]) {
        fingerprint = SHA256.hash(data: der).hexadecimal
        start = Int64(certificate.notValidBefore.timeIntervalSince1970)
        expiry = Int64(certificate.notValidAfter.timeIntervalSince1970)
        (commonName, organizations) = Self.attributes(of: certificate.subject)
        authority = ClusterAuthority.id(of: certificate.issuer)
        serial = ClusterAuthority.machineSerial(certificate.serialNumber) ?? 0
        user = UserInfo(
            name: commonName, groups: organizations + [UserInfo.authenticated],
            extra: [
                UserInfo.Extra(
                    name: "authentication.kubernetes.io/credential-id",
                    values: ["X509SHA256=\(fingerprint)"])
            ])
    }

    package func isValid(at now: WallTime) -> Bool { start <= now.seconds && now.seconds < expiry }

    static func attributes(
        of name: DistinguishedName
    ) -> (commonName: String, organizations: [String]) {
        var commonName = ""
        var organizations: [String] = []
        for attribute in name.flatMap({ Array($0) }) {
            // Texts in the encodings that RFC 5280 §4.1.2.6 deprecates name nobody.
            guard let value = String(attribute.value) else { continue }
            if attribute.type == .RDNAttributeType.commonName { commonName = value }
            if attribute.type == .RDNAttributeType.organizationName {
                organizations.append(value)
            }
        }
        return (commonName, organizations)
    }

    /// The group of workers' certificates, and with a colon the start of their common names.
    /// Nothing takes them for a node's by mistake, versions before 0.16 included.
    static let workerGroup: String = "podmesh:worker"

    /// The worker that the certificate names, if it is a worker's.
    package var worker: MachineName? {
        let prefix: String = "\(Self.workerGroup):"
        guard organizations == [Self.workerGroup], commonName.hasBytePrefix(prefix) else {
            return nil
        }
        return MachineName(String(commonName.dropFirstBytes(prefix.utf8.count)))
    }

    package var node: MachineName? { machine ?? worker }

    /// The server that the certificate names, if it is a server's.
    package var machine: MachineName? {
        guard organizations.contains("system:nodes"), commonName.hasBytePrefix("system:node:")
        else { return nil }
        return MachineName(String(commonName.dropFirstBytes("system:node:".utf8.count)))
    }
}
