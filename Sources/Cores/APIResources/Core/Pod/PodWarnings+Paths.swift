import APISchema
import Base
import JSON
import Objects

/// Files of one volume of which one would lie where another is
/// (`warningsForOverlappingVirtualPaths`).
extension PodWarnings {
    private struct File {
        let path: String
        /// Where a projected volume takes it from.
        let source: String

        var text: String { quotedText(path) + (source.isEmpty ? "" : " (\(source))") }

        func isAbove(_ other: File) -> Bool { (other.path + "/").hasBytePrefix(path + "/") }
    }

    mutating func lookAtPaths() {
        for volume in spec.list("volumes") {
            let name = quotedText(volume.text("name"))
            if let source = volume["configMap"] {
                look(
                    at: Self.files(of: source),
                    "volume \(name) (ConfigMap \(quotedText(source.text("name"))))")
            } else if let source = volume["secret"] {
                look(
                    at: Self.files(of: source),
                    "volume \(name) (Secret \(quotedText(source.text("secretName"))))")
            } else if let source = volume["downwardAPI"] {
                look(at: Self.files(of: source), "volume \(name) (DownwardAPI)")
            } else if let sources = volume["projected"]?.list("sources") {
                for source in sources where source == [:] {
                    add("volume \(name) (Projected) has no sources provided")
                }
                look(at: sources.flatMap(Self.files(ofProjection:)), "volume \(name) (Projected)")
            }
        }
    }

    private static func files(of source: JSON, _ name: String = "") -> [File] {
        source.list("items").map { File(path: trimmed($0.text("path")), source: name) }
    }

    private static func files(ofProjection source: JSON) -> [File] {
        if let map = source["configMap"] {
            return files(of: map, "ConfigMap \(quotedText(map.text("name")))")
        }
        if let secret = source["secret"] {
            return files(of: secret, "Secret \(quotedText(secret.text("name")))")
        }
        if let fields = source["downwardAPI"] { return files(of: fields, "DownwardAPI") }
        if let token = source["serviceAccountToken"] {
            return [File(path: trimmed(token.text("path")), source: "ServiceAccountToken")]
        }
        guard let bundle = source["clusterTrustBundle"] else { return [] }
        let name = bundle["name"]?.string ?? bundle.text("signerName")
        return [
            File(
                path: trimmed(bundle.text("path")),
                source: "ClusterTrustBundle \(quotedText(name))")
        ]
    }

    private static func trimmed(_ path: String) -> String {
        var path = path
        while path.hasByteSuffix("/") { path.unicodeScalars.removeLast() }
        return path
    }

    private mutating func look(at files: [File], _ volume: String) {
        for (index, file) in files.enumerated() where !file.path.isEmpty {
            for other in files[..<min(index, Self.comparedMax)] where !other.path.isEmpty {
                guard file.isAbove(other) || other.isAbove(file) else { continue }
                add("\(volume): overlapping paths: \(file.text) with \(other.text)")
            }
        }
    }
}
