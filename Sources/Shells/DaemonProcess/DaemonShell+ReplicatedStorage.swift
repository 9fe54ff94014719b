import Base
import Ceph
import Daemon
import Gossip
import NodeMetrics
import ReplicatedStorage

extension DaemonShell {
    func storageView(of members: [String]) -> DaemonView { DaemonView(core, members: members) }

    var storageReport: StorageReport? {
        storageView(of: core.gossip.sortedMembers.map(\.name.text)).report
    }

    func addReplicatedStorage(to text: inout MetricsText) {
        guard let report = storageReport else { return }
        text.add(
            .gauge, "podmesh_storage_health", "1 for the state that replicated storage is in.",
            StorageReport.Health.allCases.map {
                ([("state", $0.rawValue)], $0 == report.health ? "1" : "0")
            })
        text.add(
            .gauge, "podmesh_storage_capacity_bytes", "The total size of volumes that fit.",
            report.capacityBytes)
        text.add(
            .gauge, "podmesh_storage_free_bytes", "What is left for new volumes.", report.freeBytes)
        text.add(
            .gauge, "podmesh_storage_disk_read_errors",
            "Reads of a storage node's disk that failed or returned wrong bytes.",
            (storageView(of: []).cluster?.members ?? []).map {
                ([("node", $0.name), ("device", $0.device)], "\($0.readErrors)")
            })
    }
}
