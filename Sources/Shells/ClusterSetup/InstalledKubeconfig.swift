package import Base
import Foundation
import Identity
package import NodeConfiguration
import PKI
import SwiftASN1

/// The administrator's kubeconfig that `podmesh up` wrote. A renewal changes only the fields that
/// podmesh has issued, so that a user's edits stay.
package struct InstalledKubeconfig: Sendable {
    package static let path: String = "/etc/podmesh/kubeconfig"

    package private(set) var text: String
    private let validity: CertificateValidity
    private let issuer: String

    /// Nil unless the file has one user, an administrator whom one of the CAs has certified.
    package init?(_ text: String, issuedBy authorities: [String]) {
        guard let pem = Self.decoded("client-certificate-data", in: text),
            Self.decoded("client-key-data", in: text) != nil,
            let der = try? PEMDocument(pemString: pem).derBytes,
            let subject = CertificateSubject(der: der, issuedBy: authorities),
            subject.commonName == "kubernetes-admin", subject.organizations == ["system:masters"],
            let validity = CertificateValidity(pem: pem)
        else { return nil }
        (self.text, self.validity, issuer) = (text, validity, subject.authority)
    }

    /// Takes the credentials of `fresh` if they are better, as a node does with its own.
    package mutating func renew(with fresh: Kubeconfig, by authority: String, at now: WallTime) {
        guard let offered = CertificateValidity(pem: fresh.certificatePEM) else { return }
        set("certificate-authority-data", Base64.encode(Array(fresh.authorityPEM.utf8)))
        let isOld: Bool = validity.notAfter - now < IdentityBook.certificateLifetime / 3
        guard
            issuer != authority || now < validity.notBefore
                || (isOld && offered.notAfter > validity.notAfter)
        else { return }
        set("client-certificate-data", Base64.encode(Array(fresh.certificatePEM.utf8)))
        set("client-key-data", Base64.encode(Array(fresh.privateKeyPEM.utf8)))
    }

    /// Corrects a server address at which no node's certificate is valid, or this node's old port.
    package mutating func follow(_ node: MachineConfiguration, otherNodes: [String]) {
        guard let host = Self.value("server", in: text).flatMap({ URL(string: $0)?.host() }),
            IPv4Address(host) != nil, host != "127.0.0.1", !otherNodes.contains(host),
            !node.alternativeHosts.contains(host),
            !text.contains("tls-server-name"), !text.contains("insecure-skip-tls-verify")
        else { return }
        let address: String = host == node.address ? host : node.clientAddress
        set("server", "https://\(address):\(node.api.port)")
    }

    private mutating func set(_ field: String, _ new: String) {
        guard let old = Self.value(field, in: text) else { return }
        text = text.replacingOccurrences(of: "\(field): \(old)", with: "\(field): \(new)")
    }

    /// Nil unless the field is there exactly once.
    private static func value(_ field: String, in text: String) -> String? {
        let parts: [String] = text.components(separatedBy: " \(field): ")
        return parts.count == 2 ? String(parts[1].prefix { !$0.isWhitespace }) : nil
    }

    private static func decoded(_ field: String, in text: String) -> String? {
        value(field, in: text).flatMap(Base64.decode).map { String(decoding: $0, as: UTF8.self) }
    }
}
