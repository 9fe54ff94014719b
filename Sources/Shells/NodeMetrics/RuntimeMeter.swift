package import Base
package import Kubelet

/// Times the kubelet's calls to the runtime and to CSI drivers, under Kubernetes' metric names.
package struct RuntimeMeter: Sendable {
    private enum Family: String, CaseIterable {
        case runtime = "kubelet_runtime_operations"
        case cgroups = "kubelet_cgroup_manager"
        case storage = "storage_operation"
    }

    private struct Series {
        var durations: Histogram = Histogram(boundsSeconds: bounds)
        var errors: Int = 0
    }

    private static let bounds: [Double] = [
        0.005, 0.025, 0.1, 0.25, 0.5, 1, 2.5, 5, 10, 30, 120, 600,
    ]

    private var series: [Family: [String: Series]] = [:]
    private var listIntervals: Histogram = Histogram(boundsSeconds: bounds)
    private var lastList: Instant?
    private var podStarts: Histogram = Histogram(boundsSeconds: bounds)
    /// By ID, the sandboxes in which nothing has started yet.
    private var starting: [String: (since: Instant, container: String?)] = [:]

    package init() {}

    package mutating func note(
        _ request: RuntimeRequest, _ response: RuntimeResponse?, from start: Instant,
        to end: Instant
    ) {
        if let (family, name) = Self.operation(of: request) {
            series[family, default: [:]][name, default: Series()].durations.note(end - start)
            if response == nil { series[family]?[name]?.errors += 1 }
        }
        switch (request, response) {
        case (.listState, _):
            if let lastList { listIntervals.note(start - lastList) }
            lastList = start
        case (.runSandbox, .sandbox(let sandbox)): starting[sandbox.id] = (start, nil)
        case (.createContainer(let sandbox, _, _), .container(let id)):
            starting[sandbox]?.container = id
        case (.startContainer(let id, _), .done):
            guard let index = starting.firstIndex(where: { $0.value.container == id }) else {
                break
            }
            podStarts.note(end - starting.remove(at: index).value.since)
        case (.stopSandbox(let id), _): starting[id] = nil
        default: break
        }
    }

    package var text: String {
        var text: MetricsText = MetricsText()
        for family in Family.allCases {
            let label: String = family == .storage ? "operation_name" : "operation_type"
            let all: [(MetricsText.Labels, Series)] = series[family, default: [:]]
                .sorted { $0.key < $1.key }.map { ([(label, $0.key)], $0.value) }
            let name: String = family.rawValue
            text.add(
                "\(name)_duration_seconds", "Time of operations.", all.map { ($0, $1.durations) })
            text.add(
                .counter, "\(name)_errors_total", "Failed operations.",
                all.map { ($0, "\($1.errors)") })
            guard family == .runtime else { continue }
            text.add(
                .counter, "\(name)_total", "Operations.", all.map { ($0, "\($1.durations.count)") })
        }
        text.add(
            "kubelet_pleg_relist_duration_seconds", "Time to list the containers.",
            (series[.runtime]?["list_containers"] ?? Series()).durations)
        text.add("kubelet_pleg_relist_interval_seconds", "Time between lists.", listIntervals)
        text.add(
            "kubelet_pod_start_duration_seconds",
            "Time from the request for a sandbox to a running container.", podStarts)
        return text.text
    }

    private static func operation(of request: RuntimeRequest) -> (Family, String)? {
        switch request {
        case .runSandbox: (.runtime, "run_podsandbox")
        case .stopSandbox: (.runtime, "stop_podsandbox")
        case .removeSandbox: (.runtime, "remove_podsandbox")
        case .createContainer: (.runtime, "create_container")
        case .startContainer: (.runtime, "start_container")
        case .stopContainer: (.runtime, "stop_container")
        case .removeContainer: (.runtime, "remove_container")
        case .containerStatus: (.runtime, "container_status")
        case .listState: (.runtime, "list_containers")
        case .execSync: (.runtime, "exec_sync")
        case .imageStatus: (.runtime, "image_status")
        case .pullImage: (.runtime, "pull_image")
        case .configureCgroups: (.cgroups, "update")
        case .prepare, .csi(.stage), .csi(.publish): (.storage, "volume_mount")
        case .removePodDirectory, .csi(.unstage), .csi(.unpublish): (.storage, "volume_unmount")
        default: nil
        }
    }
}

extension Histogram {
    fileprivate mutating func note(_ time: Span) { note(seconds: Double(time.nanoseconds) / 1e9) }
}
