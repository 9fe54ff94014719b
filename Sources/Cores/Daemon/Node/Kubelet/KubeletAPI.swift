package import APIServer
package import JSON
package import Kubelet
import Objects

/// The part of a kubelet's own API that people and tools look at, as documents.
package enum KubeletAPI {
    /// `/stats/summary` (`k8s.io/kubelet/pkg/apis/stats/v1alpha1`).
    ///
    /// - Parameters:
    ///   - pods: The Pods of this machine.
    ///   - rates: Processor time in a second, by Pod UID and container; nil before two readings.
    package static func summary(
        node: String, _ statistics: MachineStatistics, pods: [JSON], rates: UsageReport?
    ) -> JSON {
        let summary = StatisticsSummary(statistics: statistics, rates: rates)
        return [
            "node": summary.machine(node),
            "pods": .array(pods.map(Pod.init).compactMap(summary.pod)),
        ]
    }

    /// `/configz`, with what podmesh's kubelet has settings for.
    package static func configuration(_ configuration: KubeletConfiguration) -> JSON {
        let limits = configuration.limits
        return [
            "kubeletconfig": [
                "kind": "KubeletConfiguration", "apiVersion": "kubelet.config.k8s.io/v1beta1",
                "clusterDomain": .string(configuration.clusterDomain),
                "clusterDNS": .array(configuration.clusterDNS.map { .string($0) }),
                "podLogsDir": .string(configuration.podLogRoot),
                "allowedUnsafeSysctls": .array(
                    configuration.allowedUnsafeSysctls.map { .string($0) }),
                "maxPods": .integer(Int64(limits.podsMax)),
                "maxParallelImagePulls": .integer(Int64(limits.parallelPullsMax)),
                "containerLogMaxSize": .string("\(limits.containerLogBytesMax >> 20)Mi"),
                "containerLogMaxFiles": .integer(Int64(limits.containerLogFilesMax)),
            ]
        ]
    }
}
