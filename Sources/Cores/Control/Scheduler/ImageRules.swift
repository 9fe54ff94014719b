import Base
import Objects

/// How much of what a Pod would have to pull is on each Node (`ImageLocality`). An image that few
/// Nodes have counts less, so that not all Pods go where the first one was.
enum ImageRules {
    private static let mebibyte: Int64 = 1_024 * 1_024
    /// What is smaller does not matter, and nothing matters more than the largest.
    private static let sizeMin = 23 * mebibyte
    private static let sizeMaxOfContainer = 1_000 * mebibyte

    /// From 0 to 100 for the Nodes at these positions; empty when no Node has one of the images.
    static func scores(of positions: [Int], for pod: PodRecord, in table: NodeTable) -> [Int64] {
        let containers: [Container] = pod.parse().initContainers + pod.parse().containers
        let wanted: [[String]] = containers.map { container in
            names(of: container.image).filter { table.imageCounts[$0] != nil }
        }.filter { !$0.isEmpty }
        guard !wanted.isEmpty else { return [] }
        let sizeMax: Int64 = Int64(containers.count) * sizeMaxOfContainer
        let nodes: [NodeRecord] = table.nodes
        var sums: [Int64] = Array(repeating: 0, count: positions.count)
        for names in wanted {
            let sizes: [Int64?] = nodes.indices.map { position in
                for name in names { if let size = nodes[position].images[name] { return size } }
                return nil
            }
            let holders: Int64 = Int64(sizes.count { $0 != nil })
            for (index, position) in positions.enumerated() {
                sums[index] += min(sizes[position] ?? 0, sizeMax) / Int64(nodes.count) * holders
            }
        }
        return sums.map { (min(max($0, sizeMin), sizeMax) - sizeMin) * 100 / (sizeMax - sizeMin) }
    }

    /// With its tag, as written and as the runtime completes it.
    private static func names(of image: String) -> [String] {
        let last = image.splitBytes(separator: "/", omittingEmptySubsequences: false).last ?? ""
        let tagged = last.containsBytes(":") || image.containsBytes("@") ? image : "\(image):latest"
        let first = tagged.prefix(beforeByte: "/")
        guard first.count < tagged.count else { return [tagged, "docker.io/library/\(tagged)"] }
        let isHost = first.containsBytes(".") || first.containsBytes(":") || first == "localhost"
        return isHost ? [tagged] : [tagged, "docker.io/\(tagged)"]
    }
}
