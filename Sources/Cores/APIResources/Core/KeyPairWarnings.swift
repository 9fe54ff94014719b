import APISchema
import Base
import JSON

/// What clients should know of a Secret that is to hold a certificate and its key, in the words of
/// Go (`tls.X509KeyPair`). Whether the two belong together is not looked at.
enum KeyPairWarnings {
    @Sendable static func texts(of secret: JSON, _ old: JSON?) -> [String] {
        guard secret["type"] == "kubernetes.io/tls" else { return [] }
        let data = secret["data"] ?? [:]
        let fault =
            fault(ofCertificate: blocks(in: data.text("tls.crt")))
            ?? fault(ofKey: blocks(in: data.text("tls.key")))
        return fault.map { ["tls: \($0)"] } ?? []
    }

    /// The types of the PEM blocks that a value holds, such as `CERTIFICATE`.
    static func blocks(in value: String) -> [String] {
        let text = String(decoding: Base.Base64.decode(value) ?? [], as: UTF8.self)
        let (start, end) = ("-----BEGIN ", "-----")
        let lines = text.split(whereSeparator: \.isNewline)
        let ends = Set(lines.filter { $0.hasBytePrefix("-----END ") })
        return lines.compactMap { line in
            guard line.hasBytePrefix(start), line.hasByteSuffix(end) else { return nil }
            let type = line.dropFirstBytes(start.utf8.count).dropLastBytes(end.utf8.count)
            return ends.contains("-----END \(type)-----") ? String(type) : nil
        }
    }

    private static func fault(ofCertificate blocks: [String]) -> String? {
        if blocks.contains("CERTIFICATE") { return nil }
        if blocks.isEmpty { return "failed to find any PEM data in certificate input" }
        if blocks.count == 1, blocks[0].hasByteSuffix("PRIVATE KEY") {
            return "failed to find certificate PEM data in certificate input, but did find a "
                + "private key; PEM inputs may have been switched"
        }
        return "failed to find \"CERTIFICATE\" PEM block in certificate input after skipping PEM "
            + "blocks of the following types: [\(blocks.joined(separator: " "))]"
    }

    private static func fault(ofKey blocks: [String]) -> String? {
        if blocks.contains(where: { $0.hasByteSuffix("PRIVATE KEY") }) { return nil }
        if blocks.isEmpty { return "failed to find any PEM data in key input" }
        if blocks == ["CERTIFICATE"] {
            return "found a certificate rather than a key in the PEM for the private key"
        }
        return "failed to find PEM block with type ending in \"PRIVATE KEY\" in key input after "
            + "skipping PEM blocks of the following types: [\(blocks.joined(separator: " "))]"
    }
}
