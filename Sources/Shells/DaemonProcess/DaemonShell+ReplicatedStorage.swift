import Base
import Daemon
import NodeMetrics
import ReplicatedStorage
import StoreViews

extension DaemonShell {
    var daemonView: DaemonView { core.daemonView }

    func addReplicatedStorage(to text: inout MetricsText) {
        guard let report = daemonView.report else { return }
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
            (daemonView.cluster?.members ?? []).map {
                ([("node", $0.name), ("device", $0.device)], "\($0.readErrors)")
            })
    }
}
