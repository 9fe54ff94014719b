import Kubelet
import SwiftProtobuf

/// The requests of `csi.v1.Node` for one call.
struct CSIMessages {
    let call: CSICall
    let root: String

    var stage: Csi_V1_NodeStageVolumeRequest {
        .with {
            $0.volumeID = call.point.handle
            $0.publishContext = call.publishContext
            $0.stagingTargetPath = path
            $0.volumeCapability = capability
            $0.secrets = call.secrets
            $0.volumeContext = call.volumeContext
        }
    }

    var publish: Csi_V1_NodePublishVolumeRequest {
        .with {
            $0.volumeID = call.point.handle
            $0.publishContext = call.publishContext
            $0.stagingTargetPath = stagingPath
            $0.targetPath = path
            $0.volumeCapability = capability
            $0.readonly = call.isReadOnly
            $0.secrets = call.secrets
            $0.volumeContext = call.volumeContext
        }
    }

    var unstage: Csi_V1_NodeUnstageVolumeRequest {
        .with {
            $0.volumeID = call.point.handle
            $0.stagingTargetPath = path
        }
    }

    var unpublish: Csi_V1_NodeUnpublishVolumeRequest {
        .with {
            $0.volumeID = call.point.handle
            $0.targetPath = path
        }
    }

    var statistics: Csi_V1_NodeGetVolumeStatsRequest {
        .with {
            $0.volumeID = call.point.handle
            $0.volumePath = path
            $0.stagingTargetPath = stagingPath
        }
    }

    func expand(to bytes: Int64) -> Csi_V1_NodeExpandVolumeRequest {
        .with {
            $0.volumeID = call.point.handle
            $0.volumePath = path
            $0.capacityRange.requiredBytes = max(0, bytes)
            $0.stagingTargetPath = stagingPath
            $0.volumeCapability = capability
            $0.secrets = call.secrets
        }
    }

    private var path: String { call.point.path(in: root) }
    private var stagingPath: String { call.staging?.path(in: root) ?? "" }

    private var capability: Csi_V1_VolumeCapability {
        .with {
            $0.accessMode.mode = call.accessMode.rawValue
            if call.point.isBlock {
                $0.block = Csi_V1_VolumeCapability.BlockVolume()
            } else {
                $0.mount.fsType = call.fsType
                $0.mount.mountFlags = call.mountFlags.filter { !$0.isEmpty }
                $0.mount.volumeMountGroup = call.mountGroup.map(String.init) ?? ""
            }
        }
    }
}

extension MachineStatistics.FileSystem {
    init(_ response: Csi_V1_NodeGetVolumeStatsResponse) {
        self.init()
        for usage in response.usage {
            let (free, total): (Int64, Int64) = (max(0, usage.available), max(0, usage.total))
            switch usage.unit {
            case .bytes:
                (availableBytes, capacityBytes) = (free, total)
                reportedUsedBytes = max(0, usage.used)
            case .inodes: (inodesFree, inodes) = (free, total)
            case .unknown, .UNRECOGNIZED: break
            }
        }
    }
}
