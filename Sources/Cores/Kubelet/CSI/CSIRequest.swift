/// A call to a CSI driver's node service, with the file operations that belong to it.
///
/// After ``RuntimeError/Code/deadline`` or ``RuntimeError/Code/unavailable`` the driver may still
/// be at work; other failures are final.
package enum CSIRequest: Sendable, Equatable {
    /// `GetInfo` on a registration socket, then `NodeGetInfo` and `NodeGetCapabilities` →
    /// `.plugin`.
    case inspect(socket: String)
    /// `NotifyRegistrationStatus`; without an error the plugin is registered → `.done`.
    case notify(socket: String, error: String?)
    /// Records the mount point, then `NodeStageVolume` → `.done`.
    case stage(CSICall)
    /// Records the mount point, then `NodePublishVolume`, then these steps → `.done`.
    case publish(CSICall, then: [PreparationStep])
    /// Unmounts the Pod's subPaths in this directory, then `NodeUnpublishVolume`, then removes the
    /// mount point and its record → `.done`. Without an endpoint no driver is called.
    case unpublish(CSIMountPoint, endpoint: String?, subPaths: String)
    /// The same with `NodeUnstageVolume` → `.done`.
    case unstage(CSIMountPoint, endpoint: String?)
    /// `NodeExpandVolume` → `.done`.
    case expand(CSICall, bytes: Int64)
    /// `NodeGetVolumeStats` → `.fileSystem`.
    case statistics(CSICall)
}

/// The arguments that calls about a volume share.
package struct CSICall: Sendable, Equatable {
    /// `VolumeCapability.AccessMode.Mode`.
    package enum AccessMode: UInt64, Sendable {
        case singleNodeWriter = 1
        case multiNodeReaderOnly = 3
        case multiNodeMultiWriter = 5
        case singleNodeSingleWriter = 6
        case singleNodeMultiWriter = 7
    }

    package var endpoint: String
    package var point: CSIMountPoint
    /// Where the volume is staged, for calls about a published one.
    package var staging: CSIMountPoint?
    package var accessMode: AccessMode = .singleNodeWriter
    package var fsType: String = ""
    package var mountFlags: [String] = []
    /// The Pod's `fsGroup`, for drivers that apply it themselves.
    package var mountGroup: Int64?
    package var isReadOnly: Bool = false
    package var publishContext: [String: String] = [:]
    package var volumeContext: [String: String] = [:]
    package var secrets: [String: String] = [:]

    package init(endpoint: String, point: CSIMountPoint) {
        self.endpoint = endpoint
        self.point = point
    }
}

/// What a driver reports of itself and of this node.
package struct CSIPlugin: Sendable, Equatable {
    /// `NodeServiceCapability.RPC.Type`.
    package enum Capability: UInt64, Sendable {
        case staging = 1
        case statistics = 2
        case expansion = 3
        case singleNodeMultiWriter = 5
        case mountGroup = 6
    }

    package var name: String
    /// The socket of its node service.
    package var endpoint: String
    package var nodeID: String
    /// Zero without a limit.
    package var volumesMax: Int64 = 0
    package var topology: [String: String] = [:]
    package var capabilities: Set<Capability> = []

    package init(name: String, endpoint: String, nodeID: String) {
        self.name = name
        self.endpoint = endpoint
        self.nodeID = nodeID
    }
}
