import Base
import Foundation
import PKI
import Testing

@Suite struct ClientCertificateTests {
    private let now = WallTime(seconds: 1_795_241_100)
    private let year = Span.seconds(366 * 86_400)

    private func der(_ pem: String) throws -> [UInt8] {
        let lines = pem.split(separator: "\n").filter { !$0.hasPrefix("-----") }
        return Array(try #require(Data(base64Encoded: lines.joined())))
    }

    @Test func `a certificate of the cluster tells the user and his groups`() throws {
        let authority = try ClusterAuthority.create(id: "a1", at: now)
        let issued = try authority.issueUser("jane", groups: ["people", "admins"], at: now)
        let subject = try #require(
            CertificateSubject(
                der: der(issued.certificatePEM), issuedBy: [authority.certificatePEM]))
        #expect(subject.commonName == "jane")
        #expect(subject.organizations.sorted() == ["admins", "people"])
        #expect(subject.authority == "a1")
        #expect(subject.expiry > now.seconds)
    }

    @Test func `names are taken as they are, and one without a name is nobody's`() throws {
        let authority = try ClusterAuthority.create(id: "a1", at: now)
        func subject(_ name: String) throws -> CertificateSubject? {
            let issued = try authority.issueUser(name, groups: ["a,b"], at: now)
            return CertificateSubject(
                der: try der(issued.certificatePEM), issuedBy: [authority.certificatePEM])
        }
        #expect(try subject("Doe, John+x@a.b")?.commonName == "Doe, John+x@a.b")
        #expect(try subject("jane")?.organizations == ["a,b"])
        #expect(try subject("") == nil)
    }

    @Test func `one that is not valid yet or any more is nobody's`() throws {
        let authority = try ClusterAuthority.create(id: "a1", at: now)
        let bytes = try der(authority.issueUser("jane", groups: [], at: now).certificatePEM)
        let trusted = [authority.certificatePEM]
        let subject = try #require(CertificateSubject(der: bytes, issuedBy: trusted))
        #expect(subject.isValid(at: now))
        #expect(!subject.isValid(at: now + year))
        let early = WallTime(seconds: now.seconds - 86_400)
        #expect(!subject.isValid(at: early))
    }

    @Test func `one of another authority is nobody's, whatever it calls itself`() throws {
        let authority = try ClusterAuthority.create(id: "a1", at: now)
        let namesake = try ClusterAuthority.create(id: "a1", at: now)
        let bytes = try der(namesake.issueUser("jane", groups: [], at: now).certificatePEM)
        #expect(
            CertificateSubject(der: bytes, issuedBy: [authority.certificatePEM]) == nil)
        let both = [authority.certificatePEM, namesake.certificatePEM]
        #expect(CertificateSubject(der: bytes, issuedBy: both) != nil)
        #expect(CertificateSubject(der: bytes, issuedBy: []) == nil)
        #expect(CertificateSubject(der: [1, 2, 3], issuedBy: both) == nil)
    }

    @Test func `an authority's own certificate is no client's`() throws {
        let authority = try ClusterAuthority.create(id: "a1", at: now)
        #expect(
            CertificateSubject(
                der: try der(authority.certificatePEM), issuedBy: [authority.certificatePEM]
            ) == nil)
    }
}
