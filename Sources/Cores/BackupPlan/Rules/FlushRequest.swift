package import Base
package import Objects
import ReplicatedStorage

/// What the node that takes a replicated volume's snapshot asks of each node that uses the volume.
/// It then sends the steps in order, and gets a ``FlushReport`` for each.
package struct FlushRequest: Sendable, Codable {
    package enum Step: Sendable, Codable {
        case preHooks
        /// Writes the node's cache to Ceph.
        case flush
        /// After `preHooks`, the node also takes it when the connection ends.
        case postHooks
    }

    /// Both ends send heartbeats.
    package static let silenceMax: Span = .seconds(30)

    package let image: String
    package let isBlock: Bool
    package let hooks: [BackupHook]

    package init(image: String, isBlock: Bool, hooks: [BackupHook]) {
        (self.image, self.isBlock, self.hooks) = (image, isBlock, hooks)
    }

    /// The nodes without which a snapshot is not sound. A node loses its VolumeAttachment only
    /// once it has unmounted the volume or is blocklisted, so it then has no more to add.
    package static func nodes(
        using image: String, _ attachments: [VolumeAttachment], hooks: [BackupHook]
    ) -> Set<String> {
        let writers: [VolumeAttachment] = attachments.filter {
            ($0.isAttached || !AttachmentPlanner.clients(of: $0).isEmpty)
                && $0.name
                    == VolumeAttachment.name(
                        driver: StorageCluster.driver, handle: image, node: $0.nodeName)
        }
        return Set(writers.map(\.nodeName) + hooks.compactMap(\.node))
    }
}

package struct FlushReport: Sendable, Codable {
    /// By their index in ``FlushRequest/hooks``.
    package var hookFailures: [Int: String]
    /// Why the cache could not be written.
    package var error: String?

    package init(hookFailures: [Int: String] = [:], error: String? = nil) {
        (self.hookFailures, self.error) = (hookFailures, error)
    }
}
