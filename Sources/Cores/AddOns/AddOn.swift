import Base
package import JSON
import Objects

/// Objects that are kept applied together: those of one file, or those of Traefik.
package struct AddOn: Sendable, Equatable {
    struct Object: Sendable, Equatable {
        let apiVersion: String
        let kind: String
        let namespace: String
        let name: String
        /// `FILE:LINE: KIND NAME`, for messages.
        let place: String
        /// The manifest, which as a value would take several times the memory.
        let text: [UInt8]
    }

    package struct Malformed: Error, Equatable {
        package let message: String
    }

    /// Equal on all nodes that have this add-on: the file's name.
    let name: String
    /// What messages call it.
    let origin: String
    /// Where add-ons disagree, the one with the higher rank wins.
    let rank: [Int64]
    var digest: String
    /// Namespaces and CRDs come first, because the others need them.
    let objects: [Object]

    /// Names the add-on to which an object belongs.
    static let annotation: String = "podmesh.io/addon"
    /// `kubectl get --output yaml` prints these, and an apply would be rejected for some.
    private static let serverFields: [String] = [
        "uid", "resourceVersion", "managedFields", "creationTimestamp", "generation",
    ]

    package init(
        name: String, origin: String, rank: [Int64], manifests: [(object: JSON, line: Int?)]
    ) throws(Malformed) {
        guard manifests.count <= AddOnLimits.objectsMax else {
            throw Malformed(
                message: "\(origin): has more than \(AddOnLimits.objectsMax) objects; split it")
        }
        var all: [Object] = []
        for (manifest, line) in manifests {
            let place: String = origin + (line.map { ":\($0)" } ?? "")
            all.append(try Self.object(manifest, of: name, at: place))
        }
        let first: [String] = [Resource.namespaces.kind, Resource.customResourceDefinitions.kind]
        objects = all.filter { first.contains($0.kind) } + all.filter { !first.contains($0.kind) }
        digest = hexDigest(objects.flatMap(\.text))
        self.name = name
        self.origin = origin
        self.rank = rank
    }

    private static func object(
        _ manifest: JSON, of addOn: String, at place: String
    ) throws(Malformed) -> Object {
        for path in [["apiVersion"], ["kind"], ["metadata", "name"]]
        where manifest[path: path]?.string ?? "" == "" {
            throw Malformed(message: "\(place): \(path.joined(separator: ".")) must be a string")
        }
        var metadata: ObjectMeta = ObjectMeta(manifest["metadata"] ?? [:])
        guard !(metadata.namespace + metadata.name).utf8.contains(where: "/\n".utf8.contains) else {
            throw Malformed(message: "\(place): a name must not contain a slash or a line break")
        }
        let annotations: JSON = metadata.json["annotations"] ?? .null
        guard annotations.isNull || annotations.object != nil else {
            throw Malformed(message: "\(place): metadata.annotations must be a mapping")
        }
        if annotations.isNull { metadata.json["annotations"] = [:] }
        metadata.json[path: ["annotations", annotation]] = .string(addOn)
        for field in serverFields { metadata.json[field] = JSON?.none }
        var marked: JSON = manifest
        marked["metadata"] = metadata.json
        let kind: String = manifest["kind"]?.string ?? ""
        return Object(
            apiVersion: manifest["apiVersion"]?.string ?? "", kind: kind,
            namespace: metadata.namespace, name: metadata.name,
            place: "\(place): \(kind) \(metadata.name)", text: marked.bytes)
    }
}

/// 128 bits of SHA-256.
func hexDigest(_ bytes: [UInt8]) -> String {
    SHA2.digest256(bytes).prefix(16).map { String(String(Int($0) + 256, radix: 16).dropFirst()) }
        .joined()
}

/// A valid name for an object or a field manager, whatever the text.
func safeName(_ prefix: String, _ text: String) -> String {
    let isSafe: Bool = text.utf8.count <= 100 && DNSName.isSubdomain(text)
    return prefix + (isSafe ? text : hexDigest(Array(text.utf8)))
}
