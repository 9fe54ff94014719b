import Base
import Glibc
import HostSystem
package import Kubelet

extension MachineStatistics {
    /// What the machine itself tells. A file that is missing leaves its field at zero.
    package static func ofThisMachine(pods: String, images: String) -> MachineStatistics {
        var result = MachineStatistics(time: .now)
        let memory = fields("/proc/meminfo")
        result.memory.capacityBytes = (memory["MemTotal:"]?.first ?? 0) * 1_024
        result.memory.availableBytes = (memory["MemAvailable:"]?.first ?? 0) * 1_024
        result.residentBytes = (memory["AnonPages:"]?.first ?? 0) * 1_024
        result.swap.capacityBytes = (memory["SwapTotal:"]?.first ?? 0) * 1_024
        result.swap.availableBytes = (memory["SwapFree:"]?.first ?? 0) * 1_024
        let system = fields("/proc/stat")
        result.machineStart = system["btime"]?.first.map { WallTime(seconds: $0) }
        // user, nice, system, (idle, iowait,) irq, softirq, steal, in hundredths of a second
        let ticks = system["cpu"] ?? []
        let busy = ticks.enumerated().filter { [0, 1, 2, 5, 6, 7].contains($0.offset) }
        result.cpuNanoseconds = UInt64(max(0, busy.reduce(0) { $0 + $1.element })) * 10_000_000
        result.processesMax = [
            "/proc/sys/kernel/pid_max", "/proc/sys/kernel/threads-max",
        ].compactMap { Int64(words($0).first ?? "") }.min() ?? 0
        let tasks = words("/proc/loadavg").dropFirst(3).first?.splitBytes(separator: "/").last
        result.processes = tasks.flatMap { Int64($0) } ?? 0
        result.nodeFileSystem = FileSystem(of: pods)
        result.imageFileSystem = FileSystem(of: images)
        result.interfaces = Interface.all(of: "self")
        return result
    }

    private static func words(_ path: String) -> [String] {
        let text = (try? SystemFile.text(of: path)) ?? ""
        return text.split { $0 == " " || $0 == "\n" }.map(String.init)
    }

    /// The numbers on each line, by the line's first word.
    package static func fields(_ path: String) -> [String: [Int64]] {
        fields(in: (try? SystemFile.text(of: path)) ?? "")
    }

    package static func fields(in text: String) -> [String: [Int64]] {
        var result: [String: [Int64]] = [:]
        for line in text.splitBytes(separator: "\n") {
            let words = line.splitBytes(separator: " ")
            guard let first = words.first else { continue }
            result[String(first)] = words.dropFirst().compactMap { Int64($0) }
        }
        return result
    }
}

extension MachineStatistics.FileSystem {
    /// The file system of a folder; one that cannot be looked at has no room.
    package init(of path: String) {
        self.init()
        var found = statvfs()
        guard statvfs(path, &found) == 0 else { return }
        let unit = UInt64(found.f_frsize)
        capacityBytes = DiskUsage.bytes(of: UInt64(found.f_blocks), each: unit)
        availableBytes = DiskUsage.bytes(of: UInt64(found.f_bavail), each: unit)
        inodes = Int64(clamping: found.f_files)
        inodesFree = Int64(clamping: found.f_ffree)
    }
}

extension MachineStatistics.Interface {
    /// Those of the network in which a process runs.
    package static func all(of process: Substring) -> [Self] {
        all(in: (try? SystemFile.text(of: "/proc/\(process)/net/dev")) ?? "")
    }

    /// Of `/proc/net/dev`: eight numbers of what came in, then as many of what went out. The
    /// loopback is nobody's traffic, and a Pod's interface has another end on the machine.
    package static func all(in text: String) -> [Self] {
        MachineStatistics.fields(in: text).compactMap { field, numbers in
            guard field.hasByteSuffix(":"), numbers.count >= 12, field != "lo:",
                !field.hasBytePrefix("veth")
            else { return nil }
            var interface = Self(name: String(field.dropLast()))
            interface.received = Traffic(numbers[0..<4])
            interface.sent = Traffic(numbers[8..<12])
            return interface
        }.sorted { $0.name < $1.name }
    }
}

extension MachineStatistics.Interface.Traffic {
    fileprivate init(_ numbers: ArraySlice<Int64>) {
        self.init()
        let first = numbers.startIndex
        bytes = numbers[first]
        packets = numbers[first + 1]
        errors = numbers[first + 2]
        dropped = numbers[first + 3]
    }
}
