import JSON
import Objects

/// Tells the leader which of this node's images other nodes could not run.
extension KubeletCore {
    /// Bounds the annotation.
    private static let unsupportedNamesMax: Int = 256

    mutating func onArchitectures(_ all: Set<String>) {
        images.architectures = all
        publishUnsupportedImages()
    }

    mutating func publishUnsupportedImages() {
        // While the runtime tells no platforms, what has been published stays.
        guard let all = images.architectures,
            node.images.contains(where: { !$0.architectures.isEmpty })
        else { return }
        var unsupported: [String: Set<String>] = [:]
        for architecture in all where all.count > 1 && architecture != node.machine?.architecture {
            // A Node that a client has made may state any other.
            guard let runnable = Node.runnableArchitectures[architecture] else { continue }
            let names: [String] = node.images.filter { !$0.isPinned }.flatMap { image in
                image.architectures.filter { $0.value.isDisjoint(with: runnable) }.keys
            }
            unsupported[architecture] = Set(byPriority(names).prefix(Self.unsupportedNamesMax))
        }
        node.annotations[Node.unsupportedImagesAnnotation] = Node.annotation(
            unsupportedImages: unsupported)
    }

    /// The names that Pods use come first. Their namespaces take turns, so that one with many
    /// images cannot crowd out the others.
    private func byPriority(_ names: [String]) -> [String] {
        var turns: [String: Int] = [:]
        var counts: [String: Int] = [:]
        for pod in order.compactMap({ pods[$0]?.pod }) {
            for name in pod.images(reading: { sources.documents[$0] ?? .none }).map(\.reference) {
                turns[name] = min(turns[name] ?? .max, counts[pod.namespace, default: 0])
                counts[pod.namespace, default: 0] += 1
            }
        }
        return names.map { (turns[$0] ?? Int.max, $0) }.sorted(by: <).map(\.1)
    }
}
