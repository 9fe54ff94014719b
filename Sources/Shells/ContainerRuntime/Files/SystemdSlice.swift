import Base
import HostSystem
import Kubelet

/// A cgroup as the systemd driver has it: `/kubepods/burstable` is the unit
/// `kubepods-burstable.slice` below `kubepods.slice`.
///
/// systemd rewrites the files of a slice from its own properties, so limits must be set there.
package struct SystemdSlice: Sendable {
    /// The directories from the root of a hierarchy.
    let parts: [String]

    package init(cgroup: String) {
        // A dash in a unit's name means nesting.
        let names: [String] = cgroup.splitBytes(separator: "/").map {
            $0.splitBytes(separator: "-", omittingEmptySubsequences: false).joined(separator: "_")
        }
        parts = names.indices.map { names[...$0].joined(separator: "-") + ".slice" }
    }

    package var path: String { "/" + parts.joined(separator: "/") }

    /// Creates the slice, or changes its limits.
    func apply(_ settings: CgroupSettings) throws(ShellError) {
        let limits: [(name: String, value: UInt64)] = [
            ("CPUWeight", UInt64(clamping: settings.cpuWeight)),
            // systemd keeps whole percents.
            (
                "CPUQuotaPerSecUSec",
                settings.cpuQuota.map { quota in
                    let percent: Double = Double(quota) * 100 / Double(settings.cpuPeriod)
                    return UInt64(min(max(percent, 1), 1e9).rounded(.up)) * 10_000
                } ?? .max
            ),
            ("MemoryMax", settings.memoryLimitBytes.map { UInt64(clamping: $0) } ?? .max),
            ("TasksMax", settings.processesMax.map { UInt64(clamping: $0) } ?? .max),
        ]
        let properties: [String] =
            ["\(limits.count)"] + limits.flatMap { [$0.name, "t", "\($0.value)"] }
        do {
            try call("StartTransientUnit", "ssa(sv)a(sa(sv))", ["replace"] + properties + ["0"])
        } catch {
            try call("SetUnitProperties", "sba(sv)", ["true"] + properties)
        }
    }

    /// Also ends whatever runs in it.
    func stop() throws(ShellError) { try call("StopUnit", "ss", ["replace"]) }

    private func call(_ method: String, _ signature: String, _ rest: [String]) throws(ShellError) {
        let manager: [String] = [
            "org.freedesktop.systemd1", "/org/freedesktop/systemd1",
            "org.freedesktop.systemd1.Manager",
        ]
        try SystemCommand.run(
            "busctl", ["call"] + manager + [method, signature] + parts.suffix(1) + rest)
    }
}

extension CgroupSettings {
    /// Shares from 2 to 262,144 become weights from 1 to 10,000.
    var cpuWeight: Int64 { 1 + (max(2, cpuShares) - 2) * 9_999 / 262_142 }
}
