import Base
import JSON
import Objects

/// Why an image cannot be had or taken, in words for the user.
package struct ImageError: Error, Sendable, Equatable, CustomStringConvertible {
    package let description: String

    package init(_ description: String) { self.description = description }
}

/// A manifest, a configuration or a layer, as the OCI image specification describes it.
package struct ImageBlob: Sendable, Hashable, Codable {
    package let mediaType: String
    package let digest: String
    package let size: Int64

    /// The limit of registries for a manifest.
    package static let documentBytesMax: Int64 = 4 << 20

    package init(mediaType: String, digest: String, size: Int64) {
        (self.mediaType, self.digest, self.size) = (mediaType, digest, size)
    }

    /// Nil for a malformed descriptor.
    init?(_ json: JSON?) {
        self.init(
            mediaType: json?["mediaType"]?.string ?? "", digest: json?["digest"]?.string ?? "",
            size: json?["size"]?.integer ?? -1)
        guard isValid else { return nil }
    }

    /// That of a manifest or an index with these bytes.
    package init(document bytes: [UInt8], digest: String) {
        let json: JSON? = try? JSON(parsing: bytes)
        let kind: String = json?["manifests"] == nil ? "manifest" : "index"
        self.init(
            mediaType: json?["mediaType"]?.string ?? Self.mediaType(kind), digest: digest,
            size: Int64(bytes.count))
    }

    init(mediaType: String, of bytes: [UInt8]) {
        self.init(
            mediaType: mediaType, digest: "sha256:" + SHA2.digest256(bytes).hexadecimal,
            size: Int64(bytes.count))
    }

    static func mediaType(_ kind: String) -> String { "application/vnd.oci.image.\(kind).v1+json" }

    package static func isDigest(_ text: String) -> Bool {
        text.utf8.count == 71 && text.hasBytePrefix("sha256:")
            && text.utf8.dropFirst(7).allSatisfy("0123456789abcdef".utf8.contains)
    }

    /// Its digest may become a path, and its size a part of a sum.
    package var isValid: Bool { Self.isDigest(digest) && (0...(1 << 40)).contains(size) }

    package var hash: String { String(digest.dropFirstBytes(7)) }

    var json: JSON {
        ["mediaType": .string(mediaType), "digest": .string(digest), "size": .integer(size)]
    }
}

extension [ImageBlob] {
    package var bytes: Int64 { reduce(0) { $0 + $1.size } }

    var withoutRepetitions: [ImageBlob] {
        var seen: Set<String> = []
        return filter { seen.insert($0.digest).inserted }
    }
}
