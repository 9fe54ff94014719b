import GRPCCore
import HostFacts
import HostSystem
import Kubelet
import Objects

extension RuntimeClient {
    /// What the machine, its containers, these folders, control groups and claims use now.
    func statistics(
        podRoot: String, folders: [String], groups: [String: String],
        claims: [ObjectKey: String], _ options: CallOptions
    ) async throws -> RuntimeResponse {
        let answer = try await connection.call(
            "runtime.v1.RuntimeService", "ListContainerStats", WireMessage(), options)
        let imageFolder = await imageFolder(options)
        async let claimed = claimedFileSystems.figures(of: claims)
        var statistics = try await onThreadOfItsOwn {
            self.keptLogs?.tidy()
            var statistics = MachineStatistics.ofThisMachine(
                pods: podRoot, images: imageFolder)
            for folder in folders {
                let usage = DiskUsage(below: folder)
                statistics.folders[folder] = usage.bytes
                statistics.inodes[folder] = usage.inodes
            }
            for (uid, group) in groups {
                statistics.podProcesses[uid] = CgroupReader(group).processes
            }
            for container in answer.messages(1) { statistics.add(container, groups) }
            return statistics
        }
        statistics.claims = await claimed
        return .statistics(statistics)
    }

    /// Where the runtime keeps its images.
    private func imageFolder(_ options: CallOptions) async -> String {
        let answer = try? await connection.call(
            "runtime.v1.ImageService", "ImageFsInfo", WireMessage(), options)
        let path = answer?.message(1).message(2).text(1) ?? ""
        return path.isEmpty ? "/var/lib/containerd" : path
    }
}

extension MachineStatistics {
    /// CRI `ContainerStats`, with what the kernel tells beyond it.
    ///
    /// - Parameter groups: The control groups of Pods, in which each container has its own.
    fileprivate mutating func add(_ message: WireMessage, _ groups: [String: String]) {
        let labels = message.message(1).map(3)
        guard let uid = labels["io.kubernetes.pod.uid"],
            let name = labels["io.kubernetes.container.name"]
        else { return }
        func value(_ part: UInt64, _ field: UInt64) -> UInt64 {
            message.message(part).message(field).number(1)
        }
        var container = ContainerStatistics(
            cpuNanoseconds: value(2, 2), workingSetBytes: Int64(clamping: value(3, 2)),
            writtenBytes: Int64(clamping: value(4, 3)))
        container.memoryBytes = Int64(clamping: value(3, 4))
        container.residentBytes = Int64(clamping: value(3, 5))
        container.swapBytes = Int64(clamping: value(5, 3))
        container.writtenInodes = Int64(clamping: value(4, 4))
        if let podGroup = groups[uid] {
            let group = CgroupReader("\(podGroup)/\(message.message(1).text(1))")
            container.read(group)
            // The containers of a Pod share its network.
            if podInterfaces[uid] == nil, let process = group.anyProcess {
                podInterfaces[uid] = Interface.all(of: process)
            }
        }
        pods[uid, default: [:]][name] = container
    }
}

extension ContainerStatistics {
    /// What only its control group tells, by the names of version 2 or of version 1.
    fileprivate mutating func read(_ group: CgroupReader) {
        diskIO = DiskCounters(read: group.texts).byDevicePath
        let memory = group.numbers(["file", "total_cache"], of: "memory.stat")
        cachedBytes = memory["file"] ?? memory["total_cache"] ?? 0
        let processor = group.numbers(
            ["nr_periods", "nr_throttled", "throttled_usec", "throttled_time"], of: "cpu.stat")
        periods = processor["nr_periods"] ?? 0
        throttledPeriods = processor["nr_throttled"] ?? 0
        let microseconds = processor["throttled_usec"]
        throttledNanoseconds = UInt64(
            clamping: microseconds.map { $0 &* 1_000 } ?? processor["throttled_time"] ?? 0)
    }
}
