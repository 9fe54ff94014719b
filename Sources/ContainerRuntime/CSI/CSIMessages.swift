import Kubelet

/// Encodes the requests of `csi.v1.Node`, by the field numbers of the specification's `csi.proto`.
struct CSIMessages {
    let call: CSICall
    let root: String

    var stage: WireMessage {
        var message: WireMessage = WireMessage()
        message.append(1, call.point.handle)
        message.append(2, call.publishContext)
        message.append(3, path)
        message.append(4, capability)
        message.append(5, call.secrets)
        message.append(6, call.volumeContext)
        return message
    }

    var publish: WireMessage {
        var message: WireMessage = WireMessage()
        message.append(1, call.point.handle)
        message.append(2, call.publishContext)
        message.append(3, stagingPath)
        message.append(4, path)
        message.append(5, capability)
        message.append(6, call.isReadOnly ? 1 : 0)
        message.append(7, call.secrets)
        message.append(8, call.volumeContext)
        return message
    }

    /// For unstaging and unpublishing; other requests begin the same way.
    var volumeAndPath: WireMessage {
        var message: WireMessage = WireMessage()
        message.append(1, call.point.handle)
        message.append(2, path)
        return message
    }

    var statistics: WireMessage {
        var message: WireMessage = volumeAndPath
        message.append(3, stagingPath)
        return message
    }

    func expand(to bytes: Int64) -> WireMessage {
        var range: WireMessage = WireMessage()
        range.append(1, UInt64(clamping: bytes))
        var message: WireMessage = volumeAndPath
        message.append(3, range.bytes)
        message.append(4, stagingPath)
        message.append(5, capability)
        message.append(6, call.secrets)
        return message
    }

    private var path: String { call.point.path(in: root) }
    private var stagingPath: String { call.staging?.path(in: root) ?? "" }

    /// `VolumeCapability`.
    private var capability: [UInt8] {
        var message: WireMessage = WireMessage()
        if call.point.isBlock {
            message.append(1, [UInt8]())
        } else {
            var mount: WireMessage = WireMessage()
            mount.append(1, call.fsType)
            for flag in call.mountFlags { mount.append(2, flag) }
            mount.append(3, call.mountGroup.map(String.init) ?? "")
            message.append(2, mount.bytes)
        }
        var access: WireMessage = WireMessage()
        access.append(1, call.accessMode.rawValue)
        message.append(3, access.bytes)
        return message.bytes
    }
}

extension WireMessage {
    fileprivate mutating func append(_ number: UInt64, _ map: [String: String]) {
        for (key, value) in map.sorted(by: { $0.key < $1.key }) {
            var entry: WireMessage = WireMessage()
            entry.append(1, key)
            entry.append(2, value)
            append(number, entry.bytes)
        }
    }
}

extension MachineStatistics.FileSystem {
    /// From a `NodeGetVolumeStatsResponse`.
    init(volumeStatistics response: WireMessage) {
        self.init()
        for usage in response.messages(1) {
            func figure(_ field: UInt64) -> Int64 { max(0, Int64(bitPattern: usage.number(field))) }
            switch usage.number(4) {
            case 1:
                (availableBytes, capacityBytes, reportedUsedBytes) = (
                    figure(1), figure(2), figure(3)
                )
            case 2: (inodesFree, inodes) = (figure(1), figure(2))
            default: break
            }
        }
    }
}
