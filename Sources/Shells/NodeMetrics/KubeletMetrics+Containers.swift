import APISchema
import Base
import Glibc
import JSON
import Kubelet
import Objects

/// `/metrics/cadvisor`, with those of cAdvisor's families that dashboards and alert rules ask for.
extension KubeletMetrics {
    package var containers: String {
        var text = MetricsText()
        let readings = readings
        addProcessors(of: readings, to: &text)
        text.add(
            .gauge, "container_fs_usage_bytes",
            "Number of bytes that are consumed by the container on this filesystem.",
            readings.map { sample($0, "\($0.use.writtenBytes)") })
        text.add(
            .gauge, "container_last_seen",
            "Last time a container was seen by the exporter",
            readings.compactMap { reading in
                statistics.map { sample(reading, "\($0.time.seconds)") }
            })
        addMemory(of: readings, to: &text)
        addDisks(of: readings, to: &text)
        addNetworks(to: &text)
        text.add(
            .gauge, "container_start_time_seconds",
            "Start time of the container since unix epoch in seconds.",
            readings.compactMap { reading in reading.startSeconds.map { sample(reading, $0) } })
        text.add(
            .gauge, "machine_cpu_cores", "Number of logical CPU cores.",
            sysconf(Int32(_SC_NPROCESSORS_ONLN)))
        if let statistics {
            text.add(
                .gauge, "machine_memory_bytes", "Amount of memory installed on the machine.",
                statistics.memory.capacityBytes)
        }
        return text.text
    }

    private func sample(
        _ reading: Reading, _ value: String, more: MetricsText.Labels = []
    ) -> Sample {
        let id = reading.status["containerID"]?.string?.splitBytes(separator: "/").last ?? ""
        return (
            [("container", reading.name)] + more + [
                ("id", "\(cgroups[reading.pod.uid] ?? "")/\(id)"),
                ("image", reading.status["image"]?.string ?? ""), ("name", String(id)),
                ("namespace", reading.pod.namespace), ("pod", reading.pod.name),
            ], timed(value)
        )
    }

    /// The machine as a whole, which is the control group above all others.
    private func ofMachine(
        more: MetricsText.Labels = [], _ value: (MachineStatistics) -> String
    ) -> [Sample] {
        guard let statistics else { return [] }
        return [(more + [("id", "/")], timed(value(statistics)))]
    }

    private func addProcessors(of readings: [Reading], to text: inout MetricsText) {
        let limited = readings.filter { $0.use.periods > 0 }
        text.add(
            .counter, "container_cpu_cfs_periods_total",
            "Number of elapsed enforcement period intervals.",
            limited.map { sample($0, "\($0.use.periods)") })
        text.add(
            .counter, "container_cpu_cfs_throttled_periods_total",
            "Number of throttled period intervals.",
            limited.map { sample($0, "\($0.use.throttledPeriods)") })
        text.add(
            .counter, "container_cpu_cfs_throttled_seconds_total",
            "Total time duration the container has been throttled.",
            limited.map { sample($0, Self.seconds($0.use.throttledNanoseconds)) })
        let total: MetricsText.Labels = [("cpu", "total")]
        text.add(
            .counter, "container_cpu_usage_seconds_total",
            "Cumulative cpu time consumed in seconds.",
            ofMachine(more: total) { Self.seconds($0.cpuNanoseconds) }
                + readings.map { sample($0, Self.seconds($0.use.cpuNanoseconds), more: total) })
    }

    private func addMemory(of readings: [Reading], to text: inout MetricsText) {
        func add(_ name: String, _ help: String, _ value: (Reading) -> Int64) {
            text.add(
                .gauge, "container_\(name)", help, readings.map { sample($0, "\(value($0))") })
        }
        add("memory_cache", "Number of bytes of page cache memory.") { $0.use.cachedBytes }
        add("memory_rss", "Size of RSS in bytes.") { $0.use.residentBytes }
        add("memory_swap", "Container swap usage in bytes.") { $0.use.swapBytes }
        add(
            "memory_usage_bytes",
            "Current memory usage in bytes, including all memory regardless of when it was "
                + "accessed."
        ) { $0.use.memoryBytes }
        text.add(
            .gauge, "container_memory_working_set_bytes", "Current working set in bytes.",
            ofMachine { "\($0.memory.capacityBytes - $0.memory.availableBytes)" }
                + readings.map { sample($0, "\($0.use.workingSetBytes)") })
        add("spec_memory_limit_bytes", "Memory limit for the container.") { reading in
            let containers = reading.pod.containers + reading.pod.initContainers
            let container = containers.first { $0.name == reading.name }
            return container?.limits["memory"]?.value ?? 0
        }
    }

    private func addDisks(of readings: [Reading], to text: inout MetricsText) {
        for (name, counter, help) in [
            ("reads", "rios", "Completed reads."), ("reads_bytes", "rbytes", "Bytes read."),
            ("writes", "wios", "Completed writes."), ("writes_bytes", "wbytes", "Bytes written."),
        ] {
            let samples: [Sample] = readings.flatMap { reading in
                reading.use.diskIO.sorted { $0.key < $1.key }.map {
                    sample(reading, "\($0.value[counter] ?? 0)", more: [("device", $0.key)])
                }
            }
            text.add(.counter, "container_fs_\(name)_total", help, samples)
        }
    }

    /// A Pod in the machine's own network has no traffic that could be told from the machine's.
    private func addNetworks(to text: inout MetricsText) {
        guard let statistics else { return }
        var interfaces: [(labels: MetricsText.Labels, MachineStatistics.Interface)] = []
        for interface in statistics.interfaces { interfaces.append(([("id", "/")], interface)) }
        for pod in pods where !pod.usesHostNetwork {
            let labels: MetricsText.Labels = [
                ("id", cgroups[pod.uid] ?? ""), ("namespace", pod.namespace), ("pod", pod.name),
            ]
            for interface in statistics.podInterfaces[pod.uid] ?? [] {
                interfaces.append((labels, interface))
            }
        }
        func add(
            _ name: String, _ help: String, _ value: (MachineStatistics.Interface) -> Int64
        ) {
            text.add(
                .counter, "container_network_\(name)_total", "Cumulative count of \(help)",
                interfaces.map { labels, interface -> Sample in
                    (labels + [("interface", interface.name)], timed("\(value(interface))"))
                })
        }
        add("receive_bytes", "bytes received") { $0.received.bytes }
        add("receive_errors", "errors encountered while receiving") { $0.received.errors }
        add("receive_packets", "packets received") { $0.received.packets }
        add("receive_packets_dropped", "packets dropped while receiving") { $0.received.dropped }
        add("transmit_bytes", "bytes transmitted") { $0.sent.bytes }
        add("transmit_errors", "errors encountered while transmitting") { $0.sent.errors }
        add("transmit_packets", "packets transmitted") { $0.sent.packets }
        add("transmit_packets_dropped", "packets dropped while transmitting") { $0.sent.dropped }
    }
}
