import Base
import Glibc
import HostFacts
import HostSystem
import Kubelet

/// What this process uses, under the names that all programs have for Prometheus.
package struct ProcessMetrics {
    /// Read once: it changes when the clock is set, and the process would seem to be a new one.
    private static let bootSeconds = MachineStatistics.fields("/proc/stat")["btime"]?.first

    package init() {}

    package var text: String {
        let fields = Self.fields
        guard fields.count > 21 else { return "" }
        var text = MetricsText()
        let ticksPerSecond = Double(sysconf(Int32(_SC_CLK_TCK)))
        text.add(
            .counter, "process_cpu_seconds_total",
            "Total user and system CPU time spent in seconds.",
            seconds: (fields[11] + fields[12]) / ticksPerSecond)
        if let files = try? Folder.list("/proc/self/fd") {
            text.add(
                .gauge, "process_open_fds", "Number of open file descriptors.", files.count)
        }
        text.add(
            .gauge, "process_resident_memory_bytes", "Resident memory size in bytes.",
            Int(fields[21]) * Int(sysconf(Int32(_SC_PAGESIZE))))
        text.add(
            .gauge, "process_virtual_memory_bytes", "Virtual memory size in bytes.",
            Int(fields[20]))
        if let boot = Self.bootSeconds {
            text.add(
                .gauge, "process_start_time_seconds",
                "Start time of the process since unix epoch in seconds.",
                seconds: Double(boot) + fields[19] / ticksPerSecond)
        }
        return text.text
    }

    /// The numbers of `/proc/self/stat` behind the program's name; the first is field 3 of
    /// `proc_pid_stat(5)`, the state, which is none.
    private static var fields: [Double] {
        guard let text = try? SystemFile.text(of: "/proc/self/stat"),
            let end = text.lastByteIndex(of: ")")
        else { return [] }
        return text[text.index(after: end)...].splitBytes(separator: " ").map { Double($0) ?? 0 }
    }
}
