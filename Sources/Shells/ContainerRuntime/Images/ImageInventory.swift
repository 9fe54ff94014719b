import Base
import Objects

/// What containerd's database says that it stores. A power cut can leave it ahead of the files.
package struct ImageInventory: Sendable {
    package struct Snapshot: Sendable {
        /// A layer's name is its chain ID, so images with the same first layers share them.
        package var name: String
        package var parent: String
        /// False for the file system of a container, of an image volume, or of an unfinished layer.
        package var isLayer: Bool

        package init(name: String, parent: String, isLayer: Bool) {
            (self.name, self.parent, self.isLayer) = (name, parent, isLayer)
        }
    }

    /// containerd names a snapshot so while it unpacks a layer into it.
    static let draftPrefix: String = "extract-"

    package var snapshots: [Snapshot] = []
    /// The digests of manifests, configurations and compressed layers.
    var blobs: Set<String> = []
    /// The names of all layers and blobs, by a text that differs once one is created again.
    var stamps: [String: String] = [:]

    package init() {}

    /// The snapshots that go with a layer, each before its parent. Nil if one is in use.
    package func removalOrder(of layer: String) -> [String]? {
        var order: [String] = []
        var level: [Snapshot] = snapshots.filter { $0.name == layer }
        while !level.isEmpty {
            guard level.allSatisfy({ $0.isLayer || $0.name.hasBytePrefix(Self.draftPrefix) })
            else { return nil }
            let names: [String] = level.map(\.name)
            order = names + order
            level = snapshots.filter { names.contains($0.parent) }
        }
        return order
    }

    /// As the OCI image specification defines them in "Layer ChainID".
    package static func chainIDs(of diffIDs: [String]) -> [String] {
        diffIDs.reduce(into: []) { chain, diffID in
            guard let parent = chain.last else { return chain.append(diffID) }
            chain.append("sha256:" + SHA2.digest256(Array("\(parent) \(diffID)".utf8)).hexadecimal)
        }
    }
}
