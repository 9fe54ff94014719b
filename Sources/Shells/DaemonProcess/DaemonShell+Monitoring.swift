import APIServer
import Alerts
import Backups
import Base
import ContainerRuntime
import Daemon
import Kubelet
import Monitoring
import NodeConfiguration
import Objects
import Store

extension DaemonShell: MonitorHost.Daemon {
    var monitorHost: MonitorHost {
        MonitorHost(configuration, self, runtime.keptLogs, trust, logger)
    }

    var monitorView: MonitorHost.View {
        MonitorHost.View(daemonView, peers: peers, isLeader: isLeader)
    }

    var storedSnapshot: Snapshot { core.storedSnapshot }

    func rights(of user: UserInfo) -> ReadRights { core.view.rights(of: user) }

    func cgroups(ofPod uid: String) -> [String] { core.configuration.kubelet.cgroups(ofPod: uid) }

    var nodeCheck: NodeCheck? {
        guard let statistics = core.kubelet.statistics.newest else { return nil }
        let (node, images) = (statistics.nodeFileSystem, statistics.imageFileSystem)
        let freeable: [(MachineStatistics.FileSystem, Int64)] = [
            (images, core.kubelet.unusedImageBytes), (node, runtime.keptLogs?.bytes ?? 0),
        ]
        func percent(of disk: MachineStatistics.FileSystem) -> Int {
            let spare: Int64 = freeable.filter { $0.0.isLike(disk) }.reduce(0) { $0 + $1.1 }
            // A CSI driver may report any numbers.
            let share: Double =
                (Double(disk.usedBytes) - Double(spare)) * 100 / Double(max(1, disk.capacityBytes))
            return Int(min(max(share, 0), 100))
        }
        var claims: [String: Int] = [:]
        for (key, disk) in statistics.claims where !disk.isLike(node) && disk.capacityBytes > 0 {
            claims["\(key.namespace)/\(key.name)"] = percent(of: disk)
        }
        return NodeCheck(
            diskPercent: max(percent(of: node), percent(of: images)), claimPercents: claims,
            hasSnapshotFailed: !isWorker && !snapshots.status.problems.isEmpty)
    }
}

extension MachineStatistics.FileSystem {
    /// Two of exactly one size and number of inodes are taken for the same.
    fileprivate func isLike(_ other: Self) -> Bool {
        (capacityBytes, inodes) == (other.capacityBytes, other.inodes)
    }
}
