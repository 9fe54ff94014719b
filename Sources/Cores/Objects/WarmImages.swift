import Base
package import JSON

/// An image that a node keeps pulled because it would take over a workload.
package struct WarmImage: Sendable, Equatable {
    /// See ``PodImage/reference``.
    package let reference: String
    /// Compressed, as runtimes report it.
    package let sizeBytes: Int64
    package let namespace: String
    package let pullSecrets: [String]
    /// The reference by digest that a worker reports for this tag. It is never pulled; the tag is
    /// pulled again while it names another image.
    package var reportedID: String?

    package init(reference: String, sizeBytes: Int64, namespace: String, pullSecrets: [String]) {
        self.reference = reference
        self.sizeBytes = sizeBytes
        self.namespace = namespace
        self.pullSecrets = pullSecrets
    }

    /// The names by which a node lists it once it is warm.
    package var names: [String] { [reference, reportedID].compactMap { $0 } }

    package var diskBytes: Int64 { Self.diskBytes(ofSize: sizeBytes) }

    /// An estimate: the runtime keeps the layers, and unpacks them to about three times their size.
    package static func diskBytes(ofSize size: Int64) -> Int64 { 4 * min(max(0, size), 1 << 42) }

    fileprivate init(_ json: JSON) {
        self.init(
            reference: json["image"]?.string ?? "", sizeBytes: json["sizeBytes"]?.integer ?? 0,
            namespace: json["namespace"]?.string ?? "", pullSecrets: json["secrets"].strings)
        reportedID = json["imageID"]?.string
    }

    fileprivate var json: JSON {
        var json: JSON = [
            "image": .string(reference), "sizeBytes": .integer(sizeBytes),
            "namespace": .string(namespace), "secrets": .array(pullSecrets.map(JSON.string)),
        ]
        json["imageID"] = reportedID.map(JSON.string)
        return json
    }
}

/// A view of the ConfigMap in which the leader lists a node's warm images.
package struct WarmImageList: KubernetesObject {
    package static var resource: Resource { .configMaps }
    package var json: JSON

    private static let prefix: String = "podmesh-warm-images."

    package init(_ json: JSON) { self.json = json }

    package static func key(ofNode name: String) -> ObjectKey {
        ObjectKey(.configMaps, namespace: "kube-system", name: prefix + name)
    }

    /// Nil for the key of any other object.
    package static func node(of key: ObjectKey) -> String? {
        guard key.resource == .configMaps, key.namespace == "kube-system",
            key.name.hasBytePrefix(prefix)
        else { return nil }
        return String(key.name.dropFirstBytes(prefix.utf8.count))
    }

    /// By the UID of the workload that needs them.
    package var images: [String: [WarmImage]] {
        json["data"].stringMap.mapValues { text in
            ((try? JSON(parsing: Array(text.utf8)))?.array ?? []).map { WarmImage($0) }
        }
    }

    /// Sets the images of a workload; none removes it from the list.
    package static func patch(_ images: [WarmImage], of uid: String) -> JSON {
        ["data": [uid: images.isEmpty ? .null : .string(JSON.array(images.map(\.json)).text)]]
    }
}

extension Node {
    /// How many more bytes the node would spend on warm images; absent where it keeps none.
    package static let warmImageSpaceAnnotation: String = "podmesh.io/warm-image-space"
    /// How many images `status.images` lists, besides warm ones.
    package static let imagesMax: Int = 50

    package var warmImageSpace: Int64? {
        json["metadata"]?["annotations"]?[Self.warmImageSpaceAnnotation]?.string
            .flatMap { Int64($0) }
    }
}
