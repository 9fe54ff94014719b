import Base

/// A line of `/proc/PID/mountinfo`. Its paths keep the kernel's octal escapes.
package struct ProcessMount: Sendable {
    package let id: Int64
    package let device: String
    /// What is mounted, as a path within its file system.
    package let root: String
    package let point: String

    /// Empty for a process that has ended.
    package static func all(of process: String) -> [ProcessMount] {
        let text: String = (try? SystemFile.text(of: "/proc/\(process)/mountinfo")) ?? ""
        return text.splitBytes(separator: "\n").compactMap { line in
            let words: [String] = line.splitBytes(separator: " ").prefix(5).map(String.init)
            guard words.count == 5, let id = Int64(words[0]) else { return nil }
            return ProcessMount(id: id, device: words[2], root: words[3], point: words[4])
        }
    }
}
