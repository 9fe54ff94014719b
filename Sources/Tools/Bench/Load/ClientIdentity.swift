import Base
import Foundation
import NIOSSL
import PKI

/// What a client of podmesh proves itself with, and the authorities that it trusts.
package struct ClientIdentity: Codable, Sendable {
    private let authorityPEM: String
    private let certificatePEM: String
    private let privateKeyPEM: String

    /// That of a machine.
    init(dataDirectory: String) throws {
        let machine = try IdentityDirectory(dataDirectory: dataDirectory).read()
        authorityPEM = machine.authorities.map(\.certificatePEM).joined()
        certificatePEM = machine.certificatePEM
        privateKeyPEM = machine.privateKeyPEM
    }

    /// That of the user of a kubeconfig, who trusts whom a machine trusts.
    init(kubeconfig path: String, dataDirectory: String) throws {
        let machine = try IdentityDirectory(dataDirectory: dataDirectory).read()
        let kubeconfig = try String(contentsOfFile: path, encoding: .utf8)
        authorityPEM = machine.authorities.map(\.certificatePEM).joined()
        certificatePEM = try Self.field("client-certificate-data", of: kubeconfig)
        privateKeyPEM = try Self.field("client-key-data", of: kubeconfig)
    }

    private static func field(_ name: String, of kubeconfig: String) throws -> String {
        let line = kubeconfig.splitBytes(separator: "\n").first { $0.contains(name + ": ") }
        guard let text = line?.splitBytes(separator: " ").last,
            let data = Data(base64Encoded: String(text))
        else { throw BenchError("the kubeconfig has no \(name)") }
        return String(decoding: data, as: UTF8.self)
    }

    /// For connections to the API and to the links between machines.
    func makeTLS(
        offering protocols: [String] = [], isAnonymous: Bool = false
    ) throws -> NIOSSLContext {
        var configuration = TLSConfiguration.makeClientConfiguration()
        configuration.applicationProtocols = protocols
        configuration.minimumTLSVersion = .tlsv13
        configuration.certificateVerification = .noHostnameVerification
        configuration.trustRoots = .certificates(
            try NIOSSLCertificate.fromPEMBytes(Array(authorityPEM.utf8)))
        guard !isAnonymous else { return try NIOSSLContext(configuration: configuration) }
        configuration.certificateChain =
            try NIOSSLCertificate
            .fromPEMBytes(Array(certificatePEM.utf8)).map { .certificate($0) }
        configuration.privateKey = .privateKey(
            try NIOSSLPrivateKey(bytes: Array(privateKeyPEM.utf8), format: .pem))
        return try NIOSSLContext(configuration: configuration)
    }
}
