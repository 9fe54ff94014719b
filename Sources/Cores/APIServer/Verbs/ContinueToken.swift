import Base
import JSON
package import Objects
import Store

extension ContinueToken {
    private static let version = "meta.k8s.io/v1"

    var text: String {
        var json: JSON = [
            "v": .string(Self.version), "rv": .string(revision.description),
            "start": .string(namespace.isEmpty ? name : "\(namespace)/\(name)"),
        ]
        if let begun { json["at"] = .integer(begun.seconds) }
        return Base64.encodeForURL(json.bytes)
    }

    package init(parsing text: String) throws(StatusError) {
        guard let bytes = Base64.decodeFromURL(text),
            let json = try? JSON(parsing: bytes),
            json["v"]?.string == Self.version,
            let number = json["rv"]?.string.flatMap({ UInt64($0) }),
            let start = json["start"]?.string, !start.isEmpty
        else {
            throw StatusError(.badRequest, "continue key is not valid: \(quotedText(text))")
        }
        revision = Revision(number)
        begun = json["at"]?.integer.map { WallTime(seconds: $0) }
        let parts = start.splitBytes(separator: "/", maxSplits: 1).map(String.init)
        namespace = parts.count > 1 ? parts[0] : ""
        name = parts.last ?? ""
    }
}
