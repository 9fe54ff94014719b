import Base
import Glibc
import HostSystem
package import Kubelet
import Synchronization

/// The folders of control groups, in every hierarchy of a version 1, hybrid or version 2 layout.
package enum CgroupFolders {
    struct Hierarchy: Sendable {
        let path: String
        let isUnified: Bool
        /// Of version 1, such as `cpu`.
        let controllers: Set<Substring>

        /// That of a group in this hierarchy.
        func folder(_ group: [String]) -> String { ([path] + group).joined(separator: "/") }
    }

    /// Makes a Pod's group, in which the runtime makes those of its containers, and sets what
    /// they may use together.
    package static func make(_ settings: CgroupSettings) throws {
        let parts = try parts(of: settings.path)
        for hierarchy in try hierarchies() {
            let group = hierarchy.folder(parts)
            if hierarchy.isUnified {
                try makeUnified(group, in: hierarchy.path, parts, settings)
                continue
            }
            for (controller, values) in legacyValues(settings)
            where hierarchy.controllers.contains(controller) && !values.isEmpty {
                try PodFiles.makeDirectories(group, mode: 0o755)
                for (file, value) in values { try write(value, to: "\(group)/\(file)") }
            }
        }
    }

    /// Removes a Pod's group, with those that a runtime which was killed has left in it. A group in
    /// which something runs stays; another sandbox of the Pod may use it.
    ///
    /// - Returns: whether it is gone.
    @discardableResult
    package static func removeIfEmpty(_ group: String) throws -> Bool {
        try folders(of: group).map { removeIdle($0) }.allSatisfy { $0 }
    }

    /// Where a group may be: in each hierarchy, under the name that either cgroup driver gives it.
    /// So the guard and the statistics need not know which driver the runtime uses.
    private static func folders(of group: String) throws -> [String] {
        let names: [[String]] = names(of: group)
        return try hierarchies().flatMap { names.map($0.folder) }
    }

    /// The parts of a group's path with either driver; none for a path that is no group's.
    static func names(of group: String) -> [[String]] {
        (try? parts(of: group)).map { [$0, SystemdSlice(cgroup: group).parts] } ?? []
    }

    static func exists(_ group: String) -> Bool {
        ((try? folders(of: group)) ?? []).contains { access($0, F_OK) == 0 }
    }

    /// The kernel's own files have a dot in their names.
    private static func isGroup(_ name: String) -> Bool {
        !name.containsBytes(".") || name.hasByteSuffix(".scope") || name.hasByteSuffix(".slice")
    }

    @discardableResult
    private static func removeIdle(_ folder: String) -> Bool {
        if rmdir(folder) == 0 || errno == ENOENT { return true }
        // The kernel refuses as long as there are processes or other groups in it.
        guard errno == EBUSY, let names = try? FileTree.entries(of: folder) else { return false }
        for name in names where isGroup(name) { removeIdle("\(folder)/\(name)") }
        return rmdir(folder) == 0
    }

    /// Ends every process in a group and in the groups below it. What cannot be read has none.
    package static func kill(_ group: String) {
        for folder in (try? folders(of: group)) ?? [] { kill(in: folder) }
        // With version 1, a frozen process dies only once it is thawed.
        if let freezer = freezer(of: group) { try? write(freezer.thawed, to: freezer.file) }
    }

    /// The file that freezes a group and those below it, and the values that it takes.
    package struct Freezer: Sendable {
        package let file: String
        package let frozen: String
        package let thawed: String
        fileprivate let state: (file: String, line: String)

        /// Whether all processes have stopped.
        package var isFrozen: Bool {
            (try? SystemFile.text(of: state.file))?.containsBytes(state.line) == true
        }
    }

    /// Nil if there is no such group.
    package static func freezer(of group: String) -> Freezer? {
        let all: [String] = (try? folders(of: group)) ?? []
        // In a hybrid layout, the runtime may leave the groups of version 2 empty.
        let legacy: [Freezer] = all.map { "\($0)/freezer.state" }.map {
            Freezer(file: $0, frozen: "FROZEN", thawed: "THAWED", state: ($0, "FROZEN"))
        }
        let unified: [Freezer] = all.map {
            Freezer(
                file: "\($0)/cgroup.freeze", frozen: "1", thawed: "0",
                state: ("\($0)/cgroup.events", "frozen 1"))
        }
        return (legacy + unified).first { access($0.file, F_OK) == 0 }
    }

    private static func kill(in folder: String) {
        guard let names = try? FileTree.entries(of: folder), !names.isEmpty else { return }
        // Version 2 ends all at once, also what forks meanwhile.
        if names.contains("cgroup.kill"), (try? write("1", to: "\(folder)/cgroup.kill")) != nil {
            return
        }
        let processes = (try? SystemFile.text(of: "\(folder)/cgroup.procs")) ?? ""
        for line in processes.splitBytes(separator: "\n") {
            // Zero stands for a process that is not in this PID namespace.
            if let process = pid_t(line), process > 1 { Glibc.kill(process, SIGKILL) }
        }
        for name in names where isGroup(name) { kill(in: "\(folder)/\(name)") }
    }

    private static func parts(of group: String) throws -> [String] {
        guard let parts = try? RelativePath(fromRoot: group).components, !parts.isEmpty else {
            throw SystemError("use cgroup \(group)", errno: EINVAL)
        }
        return parts
    }

    private static func legacyValues(
        _ settings: CgroupSettings
    ) -> [(controller: Substring, values: [(file: String, value: String)])] {
        [
            (
                "cpu",
                [
                    ("cpu.shares", "\(settings.cpuShares)"),
                    ("cpu.cfs_period_us", "\(settings.cpuPeriod)"),
                    ("cpu.cfs_quota_us", "\(settings.cpuQuota ?? -1)"),
                ]
            ),
            ("memory", [("memory.limit_in_bytes", "\(settings.memoryLimitBytes ?? -1)")]),
            ("pids", [("pids.max", settings.processesMax.map { "\($0)" } ?? "max")]),
            ("hugetlb", hugePageValues(settings, suffix: "limit_in_bytes")),
        ]
    }

    /// Pages that are only reserved count, too; else a Pod could keep all of them from the others.
    private static func hugePageValues(
        _ settings: CgroupSettings, suffix: String
    ) -> [(file: String, value: String)] {
        settings.hugePageLimits.flatMap { limit in
            ["", "rsvd."].map { ("hugetlb.\(limit.kernelName).\($0)\(suffix)", "\(limit.bytes)") }
        }
    }

    private static func makeUnified(
        _ group: String, in root: String, _ parts: [String], _ settings: CgroupSettings
    ) throws {
        // A hybrid layout's version 2 has only the controllers that version 1 has left.
        let offered = try SystemFile.text(of: "\(root)/cgroup.controllers")
        let controllers = Set(offered.split { $0 == " " || $0 == "\n" })
        let hugePages = hugePageValues(settings, suffix: "max")
        let wanted = (["cpu", "memory", "pids"] + (hugePages.isEmpty ? [] : ["hugetlb"]))
            .filter { controllers.contains($0[...]) }
        guard !wanted.isEmpty else { return }
        try PodFiles.makeDirectories(group, mode: 0o755)
        var above = root
        for part in parts {
            try write(
                wanted.map { "+\($0)" }.joined(separator: " "),
                to: "\(above)/cgroup.subtree_control")
            above += "/\(part)"
        }
        let quota = settings.cpuQuota.map { "\($0)" } ?? "max"
        var values = [
            ("cpu", "cpu.weight", "\(settings.cpuWeight)"),
            ("cpu", "cpu.max", "\(quota) \(settings.cpuPeriod)"),
            ("memory", "memory.max", settings.memoryLimitBytes.map { "\($0)" } ?? "max"),
            ("pids", "pids.max", settings.processesMax.map { "\($0)" } ?? "max"),
        ]
        values += hugePages.map { ("hugetlb", $0.file, $0.value) }
        for (controller, file, value) in values where wanted.contains(controller) {
            try write(value, to: "\(group)/\(file)")
        }
    }

    /// The kernel takes or refuses a value whole.
    private static func write(_ value: String, to path: String) throws {
        let file = open(path, O_WRONLY | O_CLOEXEC)
        guard file >= 0 else { throw SystemError("open \(path)") }
        defer { close(file) }
        let bytes = Array(value.utf8)
        guard Glibc.write(file, bytes, bytes.count) == bytes.count else {
            throw SystemError("write \(value) to \(path)")
        }
    }

    /// They stay where they are while the machine runs, and the table of mounts grows with every
    /// container, so it is read once.
    static func hierarchies() throws -> [Hierarchy] {
        if let known = known.withLock({ $0 }) { return known }
        let found = try mountedHierarchies()
        known.withLock { $0 = found }
        return found
    }

    private static let known = Mutex<[Hierarchy]?>(nil)

    private static func mountedHierarchies() throws -> [Hierarchy] {
        let table = try SystemFile.text(of: "/proc/self/mounts")
        return table.splitBytes(separator: "\n").compactMap { line in
            let fields = line.splitBytes(separator: " ")
            guard fields.count > 3, fields[2] == "cgroup" || fields[2] == "cgroup2" else {
                return nil
            }
            return Hierarchy(
                path: String(fields[1]), isUnified: fields[2] == "cgroup2",
                controllers: Set(fields[3].splitBytes(separator: ",")))
        }
    }
}
