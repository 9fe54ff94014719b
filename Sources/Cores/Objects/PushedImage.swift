import Base
package import JSON

/// A view of the ConfigMap that says which pushed image a name stands for in one namespace.
package struct PushedImage: KubernetesObject {
    package static var resource: Resource { .configMaps }
    package var json: JSON

    /// Nodes list pushed images in this repository, by digest. No Pod may name it.
    package static let repository: String = "podmesh.local/pushed"
    package static let recordNamespace: String = "kube-system"
    package static let recordPrefix: String = "podmesh-image."

    package init(_ json: JSON) { self.json = json }

    /// The record goes when its namespace does.
    package init(
        _ name: String, in namespace: ObjectMeta, digest: String, bytes: Int64, pushedTo: String
    ) {
        let key: ObjectKey = Self.key(of: name, in: namespace.name)
        let owner: JSON = [
            "apiVersion": "v1", "kind": "Namespace", "name": .string(namespace.name),
            "uid": .string(namespace.uid),
        ]
        json = [
            "apiVersion": "v1", "kind": "ConfigMap",
            "metadata": [
                "name": .string(key.name), "namespace": .string(key.namespace),
                "ownerReferences": [owner],
            ],
            "data": [
                "namespace": .string(namespace.name), "name": .string(name),
                "digest": .string(digest), "bytes": .string("\(bytes)"),
                "server": .string(pushedTo),
            ],
        ]
    }

    /// All spellings of a name have the same key.
    package static func key(of name: String, in namespace: String) -> ObjectKey {
        let hash: [UInt8] = SHA2.digest256(Array(ImageReference.listed(name).utf8))
        return ObjectKey(
            .configMaps, namespace: recordNamespace,
            name: "\(recordPrefix)\(namespace).\(hash.prefix(16).hexadecimal)")
    }

    package static func isRecord(namespace: String, name: String) -> Bool {
        namespace == recordNamespace && name.hasBytePrefix(recordPrefix)
    }

    package static func reference(to digest: String) -> String { "\(repository)@\(digest)" }

    package static func isReference(_ image: String) -> Bool {
        image.hasBytePrefix(repository) && ImageReference.repository(image) == repository
    }

    /// That of the Pods that may run it.
    package var podNamespace: String { field("namespace") }
    package var imageName: String { field("name") }
    package var digest: String { field("digest") }
    package var bytes: Int64 { Int64(field("bytes")) ?? 0 }
    /// The server that it was pushed to.
    package var server: String { field("server") }
    package var reference: String { Self.reference(to: digest) }

    private func field(_ name: String) -> String { json["data"]?[name]?.string ?? "" }
}

extension Pod {
    /// As its spec names them, for containers of all kinds and for volumes.
    package var imageNames: [String] {
        (initContainers + containers + ephemeralContainers).map(\.image)
            + volumes.compactMap { $0["image"]?["reference"]?.string }
    }

    /// Its ``images``, with pushed ones in the place of those that have their names.
    package func images(reading record: (ObjectKey) -> JSON?) -> [PodImage] {
        images.map { image in
            var image: PodImage = image
            image.pushed = record(PushedImage.key(of: image.name, in: namespace))
                .map(PushedImage.init)
            return image
        }
    }
}
