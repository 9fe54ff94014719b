package import JSON

extension Node {
    /// In a cluster of several architectures: for each, the names of this node's images that have
    /// no variant for it.
    package static let unsupportedImagesAnnotation: String = "podmesh.io/unsupported-images"

    /// Go's name, such as `arm64`; nil before the kubelet has posted a status.
    package var architecture: String? { json["status"]?["nodeInfo"]?["architecture"]?.string }

    package var unsupportedImages: [String: Set<String>] {
        guard
            let text = json["metadata"]?["annotations"]?[Self.unsupportedImagesAnnotation]?.string,
            let lists = try? JSON(parsing: Array(text.utf8)).object
        else { return [:] }
        var images: [String: Set<String>] = [:]
        for (architecture, names) in lists { images[architecture] = Set(Optional(names).strings) }
        return images
    }

    /// The annotation's value; null when there is nothing to list.
    package static func annotation(unsupportedImages images: [String: Set<String>]) -> JSON {
        var lists: JSON = [:]
        for (architecture, names) in images.sorted(by: { $0.key < $1.key }) where !names.isEmpty {
            lists[architecture] = .array(names.sorted().map(JSON.string))
        }
        return lists == [:] ? .null : .string(lists.text)
    }
}

extension Node {
    /// By a node's architecture, those of the images that it runs. An image that states none may
    /// run anywhere.
    package static let runnableArchitectures: [String: Set<String>] = [
        "amd64": ["amd64", "x86_64", "386", ""], "arm64": ["arm64", "aarch64", "arm", ""],
    ]
}
