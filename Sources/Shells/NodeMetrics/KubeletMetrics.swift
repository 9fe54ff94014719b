import Base
import JSON
package import Kubelet
package import Objects

/// What a kubelet tells Prometheus of its machine and its Pods, as far as podmesh measures it,
/// under the names of Kubernetes and of cAdvisor.
package struct KubeletMetrics {
    private let node: String
    let statistics: MachineStatistics?
    let pods: [Pod]
    /// By the UIDs of the Pods.
    let cgroups: [String: String]
    private let counts: [(uid: String, container: String, kind: String, ProbeCounts)]
    private let terminations: TerminationCounts

    package init(
        node: String, statistics: MachineStatistics?, pods: [Pod], cgroups: [String: String],
        counts: [(uid: String, container: String, kind: String, ProbeCounts)],
        terminations: TerminationCounts = TerminationCounts()
    ) {
        self.node = node
        self.statistics = statistics
        self.pods = pods
        self.cgroups = cgroups
        self.counts = counts
        self.terminations = terminations
    }

    /// A container with what it uses.
    struct Reading {
        var pod: Pod
        var name: String
        var status: JSON
        var use: ContainerStatistics

        /// Nil for one that does not run.
        var startSeconds: String? {
            let start = status["state"]?["running"]?["startedAt"]?.string
            return start.flatMap(WallTime.init(rfc3339:)).map { "\($0.seconds)" }
        }
    }

    private static let statusLists = [
        "containerStatuses", "initContainerStatuses", "ephemeralContainerStatuses",
    ]

    var readings: [Reading] {
        pods.flatMap { pod in
            let statuses = Self.statusLists.flatMap { pod.status[$0]?.array ?? [] }
            return (statistics?.pods[pod.uid] ?? [:]).sorted { $0.key < $1.key }.map { name, use in
                let status = statuses.first { $0["name"]?.string == name } ?? [:]
                return Reading(pod: pod, name: name, status: status, use: use)
            }
        }
    }

    static func seconds(_ nanoseconds: UInt64) -> String {
        "\(Double(nanoseconds) / 1_000_000_000)"
    }

    /// A value with the time at which it was read, in milliseconds.
    func timed(_ value: String) -> String {
        guard let time = statistics?.time else { return value }
        return "\(value) \(time.seconds * 1_000 + Int64(time.nanoseconds) / 1_000_000)"
    }

    /// `/metrics/resource`
    package var resources: String {
        var text = MetricsText()
        func labels(_ pod: Pod) -> MetricsText.Labels {
            [("namespace", pod.namespace), ("pod", pod.name)]
        }
        let readings = readings
        func perContainer(_ value: (ContainerStatistics) -> String) -> [Sample] {
            readings.map { ([("container", $0.name)] + labels($0.pod), timed(value($0.use))) }
        }
        func perPod(_ value: ([ContainerStatistics]) -> String) -> [Sample] {
            pods.compactMap { pod in
                let uses = readings.filter { $0.pod.uid == pod.uid }.map(\.use)
                return uses.isEmpty ? nil : (labels(pod), timed(value(uses)))
            }
        }
        text.add(
            .counter, "container_cpu_usage_seconds_total",
            "[STABLE] Cumulative cpu time consumed by the container in core-seconds",
            perContainer { Self.seconds($0.cpuNanoseconds) })
        text.add(
            .gauge, "container_memory_working_set_bytes",
            "[STABLE] Current working set of the container in bytes",
            perContainer { "\($0.workingSetBytes)" })
        text.add(
            .gauge, "container_start_time_seconds",
            "[STABLE] Start time of the container since unix epoch in seconds",
            readings.compactMap { reading in
                reading.startSeconds.map {
                    ([("container", reading.name)] + labels(reading.pod), $0)
                }
            })
        text.add(
            .gauge, "container_swap_usage_bytes",
            "[ALPHA] Current amount of the container swap usage in bytes. Reported only on "
                + "non-windows systems", perContainer { "\($0.swapBytes)" })
        if let statistics {
            text.add(
                .counter, "node_cpu_usage_seconds_total",
                "[STABLE] Cumulative cpu time consumed by the node in core-seconds",
                [([], timed(Self.seconds(statistics.cpuNanoseconds)))])
            let used = statistics.memory.capacityBytes - statistics.memory.availableBytes
            text.add(
                .gauge, "node_memory_working_set_bytes",
                "[STABLE] Current working set of the node in bytes", [([], timed("\(used)"))])
            let swapped = statistics.swap.capacityBytes - statistics.swap.availableBytes
            text.add(
                .gauge, "node_swap_usage_bytes",
                "[ALPHA] Current swap usage of the node in bytes. Reported only on non-windows "
                    + "systems", [([], timed("\(swapped)"))])
        }
        text.add(
            .counter, "pod_cpu_usage_seconds_total",
            "[STABLE] Cumulative cpu time consumed by the pod in core-seconds",
            perPod { Self.seconds($0.reduce(0) { $0 &+ $1.cpuNanoseconds }) })
        text.add(
            .gauge, "pod_memory_working_set_bytes",
            "[STABLE] Current working set of the pod in bytes",
            perPod { "\($0.reduce(0) { $0 &+ $1.workingSetBytes })" })
        text.add(
            .gauge, "resource_scrape_error",
            "[STABLE] 1 if there was an error while getting container metrics, 0 otherwise",
            statistics == nil ? 1 : 0)
        return text.text
    }

    typealias Sample = (labels: MetricsText.Labels, value: String)

    /// `/metrics`
    package var kubelet: String {
        var text = MetricsText()
        text.add(
            .gauge, "kubelet_node_name", "[ALPHA] The node's name. The count is always 1.",
            [([("node", node)], "1")])
        text.add(
            .gauge, "kubelet_running_pods",
            "[ALPHA] Number of pods that have a running pod sandbox",
            pods.count { $0.status["phase"]?.string == "Running" })
        let states = pods.flatMap { $0.status["containerStatuses"]?.array ?? [] }
            .compactMap { $0["state"] }
        text.add(
            .gauge, "kubelet_running_containers",
            "[ALPHA] Number of containers currently running",
            [("exited", "terminated"), ("running", "running")].map { name, state in
                ([("container_state", name)], "\(states.count { $0[state] != nil })")
            })
        text.add(
            .counter, "kubelet_terminated_containers_total",
            "[ALPHA] Cumulative number of container terminations.",
            terminations.sorted.map { end, count in
                (
                    [
                        ("container_type", end.containerType), ("exit_code", "\(end.exitCode)"),
                        ("reason", end.reason),
                    ], "\(count)"
                )
            })
        let active: [Pod] = pods.filter { !$0.isFinished }
        text.add(
            .gauge, "volume_manager_total_volumes", "Volumes of running, and of all active Pods.",
            [("actual", active.filter { $0.phase == "Running" }), ("desired", active)].map {
                ([("state", "\($0)_state_of_world")], "\($1.flatMap(\.volumes).count)")
            })
        return text.text + volumes
    }

    /// Of claims.
    private var volumes: String {
        var text = MetricsText()
        let claims = (statistics?.claims ?? [:]).sorted { $0.key < $1.key }
        func add(
            _ name: String, _ help: String, _ value: (MachineStatistics.FileSystem) -> Int64
        ) {
            text.add(
                .gauge, "kubelet_volume_stats_\(name)", "[ALPHA] \(help) the volume",
                claims.map { claim, system in
                    (
                        [
                            ("namespace", claim.namespace),
                            ("persistentvolumeclaim", claim.name),
                        ], "\(value(system))"
                    )
                })
        }
        add("available_bytes", "Number of available bytes in", \.availableBytes)
        add("capacity_bytes", "Capacity in bytes of", \.capacityBytes)
        add("inodes", "Maximum number of inodes in", \.inodes)
        add("inodes_free", "Number of free inodes in", \.inodesFree)
        add("inodes_used", "Number of used inodes in", \.inodesUsed)
        add("used_bytes", "Number of used bytes in", \.usedBytes)
        return text.text
    }

    /// `/metrics/probes`
    package var probes: String {
        var text = MetricsText()
        let samples = counts.flatMap { uid, container, kind, counts -> [Sample] in
            guard let pod = pods.first(where: { $0.uid == uid }) else { return [] }
            return [
                ("failed", counts.failed), ("successful", counts.successful),
                ("unknown", counts.unknown),
            ].filter { $0.1 > 0 }.map { result, count in
                (
                    [
                        ("container", container), ("namespace", pod.namespace), ("pod", pod.name),
                        ("pod_uid", uid), ("probe_type", kind), ("result", result),
                    ], "\(count)"
                )
            }
        }
        text.add(
            .counter, "prober_probe_total",
            "[BETA] Cumulative number of a liveness, readiness or startup probe for a container by "
                + "result.", samples)
        return text.text
    }
}
