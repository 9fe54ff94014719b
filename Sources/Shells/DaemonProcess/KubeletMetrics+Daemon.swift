import Base
import Daemon
import Kubelet
import NodeMetrics
import Objects

extension KubeletMetrics {
    init(_ core: DaemonCore) {
        self.init(
            node: core.configuration.name.text, statistics: core.machineStatistics,
            pods: core.ownPods.map(Pod.init), cgroups: core.podCgroups, counts: core.probeCounts,
            terminations: core.terminations)
    }
}
