import Base
import HostSystem

/// The disk I/O of a cgroup, by device number and by the names of version 2.
package struct DiskCounters {
    package private(set) var values: [String: [String: Int64]] = [:]

    /// - Parameter read: one of the cgroup's files, from each hierarchy that has it.
    package init(read: (String) -> [String]) {
        func lines(_ file: String) -> [[String]] {
            read(file).joined(separator: "\n").split(whereSeparator: \.isNewline)
                .map { $0.split { $0 == " " || $0 == "=" }.map(String.init) }
        }
        for words in lines("io.stat") {
            for (name, number) in zip(words, words.dropFirst()) {
                if let count = Int64(number) { values[words[0], default: [:]][name] = count }
            }
        }
        for (file, unit) in [("io_serviced", "ios"), ("io_service_bytes", "bytes")] {
            for words in lines("blkio.throttle.\(file)") where words.count == 3 {
                guard let prefix = ["Read": "r", "Write": "w"][words[1]] else { continue }
                values[words[0], default: [:]][prefix + unit] = Int64(words[2])
            }
        }
    }

    /// By paths such as `/dev/sda`.
    var byDevicePath: [String: [String: Int64]] {
        values.reduce(into: [:]) { result, device in
            let link: String? = FileTree.target(of: "/sys/dev/block/\(device.key)")
            if let name = link?.splitBytes(separator: "/").last {
                result["/dev/\(name)"] = device.value
            }
        }
    }
}
