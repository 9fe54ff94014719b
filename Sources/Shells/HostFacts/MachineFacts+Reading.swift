import Base
import Glibc
import HostSystem
package import Kubelet

extension MachineFacts {
    /// Reads what the Node object tells of the machine. A file that is missing leaves its
    /// field empty.
    ///
    /// - Parameters:
    ///   - disk: a folder on the disk that holds Pods' files and images.
    ///   - runtime: name and version, as ``RuntimeClient/version()`` gives them.
    package static func ofThisMachine(disk: String, runtime: String) -> MachineFacts {
        var facts = MachineFacts(
            cpuMilli: Int64(max(1, sysconf(Int32(_SC_NPROCESSORS_ONLN)))) * 1_000,
            memoryBytes: Int64(sysconf(Int32(_SC_PHYS_PAGES)) * sysconf(Int32(_SC_PAGESIZE))),
            ephemeralStorageBytes: MachineStatistics.FileSystem(of: disk).capacityBytes)
        facts.containerRuntimeVersion = runtime
        facts.osImage = osImage(file("/etc/os-release") ?? "")
        facts.machineID = line("/etc/machine-id")
        facts.bootID = line("/proc/sys/kernel/random/boot_id")
        facts.hasAppArmor = line("/sys/module/apparmor/parameters/enabled") == "Y"
        // In a mixed layout the hierarchies are folders below.
        facts.hasUnifiedCgroups = !line("/sys/fs/cgroup/cgroup.controllers").isEmpty
        // The group above all others never has the file, so this process's own one tells.
        let ownGroup = line("/proc/self/cgroup").dropFirstBytes("0::".utf8.count)
        facts.hasSwapLimits = facts.hasUnifiedCgroups
            && file("/sys/fs/cgroup\(ownGroup)/memory.swap.max") != nil
        facts.swapBytes = (MachineStatistics.fields("/proc/meminfo")["SwapTotal:"]?.first ?? 0)
            * 1_024
        facts.hugePages = hugePages(in: "/sys/kernel/mm/hugepages")
        facts.thermalThrottlePaths = thermalThrottlePaths(in: "/sys/devices/system/cpu")
        facts.resolver = DNSConfiguration.machine()
        facts.hostsFile = file("/etc/hosts") ?? ""
        let product = line("/sys/class/dmi/id/product_uuid")
        facts.systemUUID = product.isEmpty ? facts.machineID : product
        var system = utsname()
        if uname(&system) == 0 {
            facts.kernelVersion = text(&system.release)
        }
        facts.architecture = hostArchitecture
        return facts
    }

    /// By Go's name.
    package static var hostArchitecture: String {
        var system: utsname = utsname()
        uname(&system)
        return goArchitecture(text(&system.machine))
    }

    /// The folder has one like `hugepages-2048kB` for each size.
    package static func hugePages(in folder: String) -> [HugePages] {
        ((try? FileTree.entries(of: folder)) ?? []).compactMap { name in
            guard let kibibytes = Int64(name.filter(\.isNumber)),
                let count = Int64(line("\(folder)/\(name)/nr_hugepages"))
            else { return nil }
            return HugePages(pageBytes: kibibytes << 10, bytes: count * (kibibytes << 10))
        }
    }

    /// Only some processors have them.
    package static func thermalThrottlePaths(in directory: String) -> [String] {
        ((try? FileTree.entries(of: directory)) ?? [])
            .map { "\(directory)/\($0)/thermal_throttle" }.filter { access($0, F_OK) == 0 }
    }

    /// The value of PRETTY_NAME (os-release(5)).
    static func osImage(_ release: String) -> String {
        for line in release.splitBytes(separator: "\n") where line.hasBytePrefix("PRETTY_NAME=") {
            let value = line.dropFirstBytes("PRETTY_NAME=".utf8.count)
            return value.filter { $0 != "\"" && $0 != "'" }
        }
        return "Linux"
    }

    static func goArchitecture(_ machine: String) -> String {
        switch machine {
        case "x86_64": "amd64"
        case "aarch64": "arm64"
        default: machine
        }
    }

    private static func file(_ path: String) -> String? { try? SystemFile.text(of: path) }

    private static func line(_ path: String) -> String {
        file(path)?.splitBytes(separator: "\n").first.map(String.init) ?? ""
    }

    /// The text in a fixed field of a C structure.
    private static func text<Field>(_ field: inout Field) -> String {
        withUnsafeBytes(of: &field) { bytes in
            String(decoding: bytes.prefix { $0 != 0 }, as: UTF8.self)
        }
    }
}
