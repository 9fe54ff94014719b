import Objects

/// Tells the leader which of this node's images other nodes could not run.
extension KubeletCore {
    /// Bounds the annotation. The images of Pods come first.
    private static let unsupportedNamesMax: Int = 256

    mutating func onArchitectures(_ all: Set<String>) {
        images.architectures = all
        // Until they are listed, what an earlier daemon has published stays.
        if !node.images.isEmpty { publishUnsupportedImages() }
    }

    mutating func publishUnsupportedImages() {
        // A Node that a client has made may state any other.
        guard let all = images.architectures?.intersection(["amd64", "arm64"]) else { return }
        var unsupported: [String: Set<String>] = [:]
        for architecture in all where all.count > 1 {
            let used: Set<String> = usedImages
            let ordered: [ImageState] =
                node.images.filter { !used.isDisjoint(with: $0.names) }
                + node.images.filter { used.isDisjoint(with: $0.names) && !$0.isPinned }
            let names: [String] = ordered.flatMap { image in
                image.architectures.filter { !$0.value.contains(architecture) }.keys.sorted()
            }
            unsupported[architecture] = Set(names.prefix(Self.unsupportedNamesMax))
        }
        node.annotations[Node.unsupportedImagesAnnotation] = Node.annotation(
            unsupportedImages: unsupported)
    }
}
