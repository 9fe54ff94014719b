package import Base
package import Objects

/// What a machine and its Pods use at one moment.
package struct MachineStatistics: Sendable, Equatable {
    package struct Memory: Sendable, Equatable {
        package var capacityBytes: Int64 = 0
        package var availableBytes: Int64 = 0

        package init() {}
    }

    package struct FileSystem: Sendable, Equatable {
        package var capacityBytes: Int64 = 0
        package var availableBytes: Int64 = 0
        package var inodes: Int64 = 0
        package var inodesFree: Int64 = 0
        /// What a CSI driver says is used, which need not be all that is unavailable.
        package var reportedUsedBytes: Int64?

        package var usedBytes: Int64 { reportedUsedBytes ?? max(0, capacityBytes - availableBytes) }
        package var inodesUsed: Int64 { max(0, inodes - inodesFree) }

        package init() {}
    }

    /// What went through an interface of a network.
    package struct Interface: Sendable, Equatable {
        package struct Traffic: Sendable, Equatable {
            package var bytes: Int64 = 0
            package var packets: Int64 = 0
            package var errors: Int64 = 0
            package var dropped: Int64 = 0

            package init() {}
        }

        package var name: String
        package var received = Traffic()
        package var sent = Traffic()

        package init(name: String) { self.name = name }
    }

    /// When it was read.
    package var time: WallTime
    package var machineStart: WallTime?
    /// Processor time of the whole machine since its start.
    package var cpuNanoseconds: UInt64 = 0
    package var memory = Memory()
    /// What processes have of the memory that belongs to no file.
    package var residentBytes: Int64 = 0
    package var swap = Memory()
    /// The file system of Pods' folders and logs.
    package var nodeFileSystem = FileSystem()
    /// The file system of images and of what containers write.
    package var imageFileSystem = FileSystem()
    package var processesMax: Int64 = 0
    package var processes: Int64 = 0
    /// By Pod UID, then by container name.
    package var pods: [String: [String: ContainerStatistics]] = [:]
    /// Bytes below each folder that was asked for.
    package var folders: [String: Int64] = [:]
    /// Files and folders below each of these, with itself.
    package var inodes: [String: Int64] = [:]
    /// The file systems of volumes, by the claims that were named.
    package var claims: [ObjectKey: FileSystem] = [:]
    /// Processes and threads of each Pod whose control group was named, by its UID.
    package var podProcesses: [String: Int64] = [:]
    /// The machine's own, but for those that lead to Pods.
    package var interfaces: [Interface] = []
    /// Of the network in which each of those Pods runs, by its UID.
    package var podInterfaces: [String: [Interface]] = [:]

    package init(time: WallTime) { self.time = time }
}

/// What one container uses.
package struct ContainerStatistics: Sendable, Equatable {
    /// Processor time since the container's start.
    package var cpuNanoseconds: UInt64
    /// Memory that cannot be taken back without harm.
    package var workingSetBytes: Int64
    /// All memory that it has, with what is kept of files.
    package var memoryBytes: Int64 = 0
    /// What of that belongs to no file.
    package var residentBytes: Int64 = 0
    /// What of that is kept of files.
    package var cachedBytes: Int64 = 0
    package var swapBytes: Int64 = 0
    /// What it has written over its image.
    package var writtenBytes: Int64
    package var writtenInodes: Int64 = 0
    /// The scheduler's periods in which it ran under a limit, and those in which that stopped it.
    package var periods: Int64 = 0
    package var throttledPeriods: Int64 = 0
    package var throttledNanoseconds: UInt64 = 0
    /// By device, the counters `rios`, `wios`, `rbytes` and `wbytes` of `io.stat`.
    package var diskIO: [String: [String: Int64]] = [:]

    package init(cpuNanoseconds: UInt64, workingSetBytes: Int64, writtenBytes: Int64) {
        self.cpuNanoseconds = cpuNanoseconds
        self.workingSetBytes = workingSetBytes
        self.writtenBytes = writtenBytes
    }
}

extension Sequence<Int64> {
    /// Their sum; no more than half of the greatest number there is, so that it can be added to. A
    /// runtime may tell anything of its containers, and Pods may ask for anything.
    var total: Int64 {
        let most = Int64.max / 2
        return reduce(0) { Swift.min($0 + Swift.min(Swift.max(0, $1), most), most) }
    }
}
