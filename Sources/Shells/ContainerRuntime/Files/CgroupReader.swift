import Base
import HostSystem

/// Reads the statistics of one control group. Each container is read every few seconds, so it opens
/// only files that can exist.
struct CgroupReader {
    private let hierarchies: [CgroupFolders.Hierarchy]
    /// Below a hierarchy, as either cgroup driver names the group.
    private let paths: [String]

    init(_ group: String) {
        hierarchies = (try? CgroupFolders.hierarchies()) ?? []
        paths = CgroupFolders.names(of: group).map { $0.joined(separator: "/") }
    }

    /// Processes and threads in the group and in those below it; zero when nobody counts them.
    var processes: Int64 {
        texts(of: "pids.current").compactMap { Int64($0.prefix(beforeByte: "\n")) }.max() ?? 0
    }

    /// One of its processes, as `/proc` calls it; nil when there is none.
    var anyProcess: Substring? {
        for hierarchy in hierarchies {
            let first: Substring? = text(of: "cgroup.procs", in: hierarchy)?.prefix(
                beforeByte: "\n")
            // Zero stands for a process that is not in this PID namespace.
            if let first, !first.isEmpty, first != "0" { return first }
        }
        return nil
    }

    /// Some numbers of a file such as `cpu.stat`, by their names.
    func numbers(_ names: [Substring], of file: String) -> [Substring: Int64] {
        var numbers: [Substring: Int64] = [:]
        for line in texts(of: file).flatMap({ $0.splitBytes(separator: "\n") }) {
            guard let name = names.first(where: { line.utf8.starts(with: $0.utf8) }),
                case let words = line.splitBytes(separator: " "), words.count == 2,
                words[0] == name, let number = Int64(words[1])
            else { continue }
            numbers[name] = max(number, numbers[name] ?? 0)
        }
        return numbers
    }

    /// A controller's file, from each hierarchy that has it.
    func texts(of file: String) -> [String] {
        let controller: Substring = file.prefix(beforeByte: ".")
        return hierarchies.filter { $0.isUnified || $0.controllers.contains(controller) }
            .compactMap { text(of: file, in: $0) }
    }

    private func text(of file: String, in hierarchy: CgroupFolders.Hierarchy) -> String? {
        for path in paths {
            if let text = try? SystemFile.text(of: "\(hierarchy.path)/\(path)/\(file)") {
                return text
            }
        }
        return nil
    }
}
