import Base
import HostFacts
import HostSystem
import JSON
import Kubelet
import NodeMetrics
import Objects
import Testing

@Suite struct KubeletMetricsTests {
    /// `/proc/net/dev` of a Pod.
    private static let devices = """
        Inter-|   Receive                                                |  Transmit
         face |bytes    packets errs drop fifo frame compressed multicast|bytes    packets errs \
        drop fifo colls carrier compressed
            lo:    1234      12    0    0    0     0          0         0     1234      12    0    \
        0    0     0       0          0
          eth0:    5000      50    1    2    0     0          0         0     7000      70    3    \
        4    0     0       0          0
        """

    private var metrics: KubeletMetrics {
        var statistics = MachineStatistics(time: WallTime(seconds: 1_700_000_000))
        statistics.cpuNanoseconds = 5_500_000_000
        statistics.memory.capacityBytes = 1_000
        statistics.memory.availableBytes = 400
        statistics.pods = [
            "uid-a": [
                "c": ContainerStatistics(
                    cpuNanoseconds: 2_000_000_000, workingSetBytes: 30, writtenBytes: 20),
                "d": ContainerStatistics(
                    cpuNanoseconds: 500_000_000, workingSetBytes: 12, writtenBytes: 0),
            ]
        ]
        statistics.pods["uid-a"]?["c"]?.residentBytes = 25
        statistics.pods["uid-a"]?["c"]?.periods = 9
        statistics.pods["uid-a"]?["c"]?.throttledPeriods = 4
        statistics.pods["uid-a"]?["c"]?.throttledNanoseconds = 250_000_000
        statistics.podInterfaces["uid-a"] = MachineStatistics.Interface.all(in: Self.devices)
        statistics.swap.capacityBytes = 100
        statistics.swap.availableBytes = 90
        let claim = ObjectKey(.persistentVolumeClaims, namespace: "default", name: "data")
        statistics.claims[claim] = MachineStatistics.FileSystem()
        statistics.claims[claim]?.capacityBytes = 100
        statistics.claims[claim]?.availableBytes = 70
        let pod = Pod([
            "metadata": ["name": "a", "namespace": "default", "uid": "uid-a"],
            "spec": [
                "containers": [["name": "c", "resources": ["limits": ["memory": "1Ki"]]]]
            ],
            "status": [
                "phase": "Running",
                "containerStatuses": [
                    [
                        "name": "c", "image": "busybox", "containerID": "containerd://12ab",
                        "state": ["running": ["startedAt": "2023-11-14T22:13:10Z"]],
                    ]
                ]
            ],
        ])
        return KubeletMetrics(
            node: "machine-1", statistics: statistics, pods: [pod],
            cgroups: ["uid-a": "/kubepods/poduid-a"],
            counts: [("uid-a", "c", "Liveness", ProbeCounts(successful: 7, failed: 1, unknown: 0))],
            terminations: TerminationCounts([
                .init(containerType: "container", exitCode: 139, reason: "Error"): 2
            ]))
    }

    @Test func `what the metrics server reads`() {
        let lines = metrics.resources.split(separator: "\n")
        let time = "1700000000000"
        let ofC = #"{container="c",namespace="default",pod="a"}"#
        let ofPod = #"{namespace="default",pod="a"}"#
        for line in [
            "container_cpu_usage_seconds_total\(ofC) 2.0 \(time)",
            "container_memory_working_set_bytes\(ofC) 30 \(time)",
            "container_start_time_seconds\(ofC) 1699999990",
            "pod_cpu_usage_seconds_total\(ofPod) 2.5 \(time)",
            "pod_memory_working_set_bytes\(ofPod) 42 \(time)",
            "node_cpu_usage_seconds_total 5.5 \(time)",
            "node_memory_working_set_bytes 600 \(time)",
            "node_swap_usage_bytes 10 \(time)",
            "resource_scrape_error 0",
        ] {
            #expect(lines.contains(Substring(line)), "\(line)")
        }
    }

    @Test func `what no Pod can use is told too`() {
        let container = ContainerStatistics(
            cpuNanoseconds: .max, workingSetBytes: .max, writtenBytes: .max)
        var statistics = MachineStatistics(time: WallTime(seconds: 1_700_000_000))
        statistics.pods = ["uid-a": ["c": container, "d": container]]
        let pod = Pod(["metadata": ["name": "a", "namespace": "default", "uid": "uid-a"]])
        let metrics = KubeletMetrics(
            node: "m", statistics: statistics, pods: [pod], cgroups: [:], counts: [])
        #expect(metrics.resources.contains("\npod_memory_working_set_bytes{"))
    }

    @Test func `before the first measurement only the failure is told`() {
        let text = KubeletMetrics(node: "a", statistics: nil, pods: [], cgroups: [:], counts: [])
            .resources
        #expect(text.hasSuffix("\nresource_scrape_error 1\n"))
        #expect(!text.contains("node_"))
    }

    @Test func `containers under the labels of cAdvisor`() {
        let labels =
            #"{container="c",id="/kubepods/poduid-a/12ab",image="busybox",name="12ab","#
            + #"namespace="default",pod="a"}"#
        let lines = metrics.containers.split(separator: "\n")
        for line in [
            "container_memory_working_set_bytes\(labels) 30 1700000000000",
            "container_memory_rss\(labels) 25 1700000000000",
            "container_start_time_seconds\(labels) 1699999990 1700000000000",
            "container_spec_memory_limit_bytes\(labels) 1024 1700000000000",
            "container_cpu_cfs_periods_total\(labels) 9 1700000000000",
            "container_cpu_cfs_throttled_periods_total\(labels) 4 1700000000000",
            "container_cpu_cfs_throttled_seconds_total\(labels) 0.25 1700000000000",
            #"container_cpu_usage_seconds_total{cpu="total",id="/"} 5.5 1700000000000"#,
        ] {
            #expect(lines.contains(Substring(line)), "\(line)")
        }
    }

    @Test func `the traffic of a Pod is told by its interfaces`() {
        let labels = #"{id="/kubepods/poduid-a",namespace="default",pod="a",interface="eth0"}"#
        let lines = metrics.containers.split(separator: "\n")
        for line in [
            "container_network_receive_bytes_total\(labels) 5000 1700000000000",
            "container_network_receive_packets_dropped_total\(labels) 2 1700000000000",
            "container_network_transmit_bytes_total\(labels) 7000 1700000000000",
            "container_network_transmit_errors_total\(labels) 3 1700000000000",
        ] {
            #expect(lines.contains(Substring(line)), "\(line)")
        }
        #expect(!metrics.containers.contains(#"interface="lo""#))
    }

    @Test func `what a kubelet says of itself`() {
        let lines = metrics.kubelet.split(separator: "\n")
        let end = #"{container_type="container",exit_code="139",reason="Error"}"#
        for line in [
            #"kubelet_node_name{node="machine-1"} 1"#, "kubelet_running_pods 1",
            #"kubelet_running_containers{container_state="running"} 1"#,
            #"kubelet_running_containers{container_state="exited"} 0"#,
            "kubelet_terminated_containers_total\(end) 2",
        ] {
            #expect(lines.contains(Substring(line)), "\(line)")
        }
    }

    @Test func `how full the volumes of claims are`() {
        let labels = #"{namespace="default",persistentvolumeclaim="data"}"#
        #expect(metrics.kubelet.contains("\nkubelet_volume_stats_used_bytes\(labels) 30\n"))
    }

    @Test func `probes are counted by their result`() {
        let labels = #"container="c",namespace="default",pod="a",pod_uid="uid-a","#
        let text = metrics.probes
        #expect(
            text.contains(
                #"prober_probe_total{\#(labels)probe_type="Liveness",result="failed"} 1"#))
        #expect(
            text.contains(
                #"prober_probe_total{\#(labels)probe_type="Liveness",result="successful"} 7"#))
        #expect(!text.contains("unknown"))
    }
}
