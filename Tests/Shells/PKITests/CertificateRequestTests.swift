import Base
import Crypto
import Foundation
import JSON
import PKI
import SwiftASN1
import Testing
import X509

@Suite struct CertificateRequestTests {
    private let now = WallTime(seconds: 1_795_241_100)

    private func spec(
        groups: [String] = ["people"], name: String = "jane", usages: JSON = ["client auth"],
        seconds: Int64? = nil
    ) throws -> JSON {
        let key = Certificate.PrivateKey(P256.Signing.PrivateKey())
        let subject = try DistinguishedName {
            for group in groups { OrganizationName(group) }
            CommonName(name)
        }
        let request = try CertificateSigningRequest(
            version: .v1, subject: subject, privateKey: key,
            attributes: CertificateSigningRequest.Attributes())
        let text = try request.serializeAsPEM().pemString
        var spec: JSON = [
            "request": .string(Data(text.utf8).base64EncodedString()), "usages": usages,
        ]
        if let seconds { spec["expirationSeconds"] = .integer(seconds) }
        return spec
    }

    private func subject(
        of certificate: String, _ authority: ClusterAuthority
    ) throws -> CertificateSubject {
        let lines = certificate.split(separator: "\n").filter { !$0.hasPrefix("-----") }
        let der = Array(try #require(Data(base64Encoded: lines.joined())))
        return try #require(
            CertificateSubject(der: der, issuedBy: [authority.certificatePEM]))
    }

    @Test func `a client gets the certificate that it asks for`() throws {
        let authority = try ClusterAuthority.create(id: "a1", at: now)
        let text = try authority.sign(requestIn: spec(seconds: 3_600), at: now)
        let subject = try subject(of: text, authority)
        #expect(subject.commonName == "jane")
        #expect(subject.organizations == ["people"])
        #expect(subject.expiry == now.seconds + 3_600)
        let start = try Certificate(pemEncoded: text).notValidBefore
        #expect(start == Date(timeIntervalSince1970: TimeInterval(now.seconds - 300)))
    }

    @Test(arguments: ["system:masters", "system:nodes", "podmesh:worker"])
    func `nobody becomes a master or a machine by a request`(_ group: String) throws {
        let authority = try ClusterAuthority.create(id: "a1", at: now)
        let spec = try spec(groups: ["people", group])
        #expect(throws: (any Error).self) { try authority.sign(requestIn: spec, at: now) }
    }

    @Test func `nobody gets the name that speaks for others`() throws {
        let authority = try ClusterAuthority.create(id: "a1", at: now)
        let spec = try spec(name: "front-proxy-client")
        #expect(throws: (any Error).self) { try authority.sign(requestIn: spec, at: now) }
    }

    @Test func `what is no request of a client is refused`() throws {
        let authority = try ClusterAuthority.create(id: "a1", at: now)
        let wrong: [JSON] = [
            try spec(usages: ["server auth"]), try spec(usages: ["digital signature"]),
            ["request": "eA==", "usages": ["client auth"]], [:],
        ]
        for spec in wrong {
            #expect(throws: (any Error).self) { try authority.sign(requestIn: spec, at: now) }
        }
    }
}
