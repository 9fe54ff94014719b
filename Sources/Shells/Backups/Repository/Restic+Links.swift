import Glibc
import HostSystem

extension ResticProcess {
    /// The path of a symbolic link below `path` that this restic saves wrongly. Before version
    /// 0.16, it replaces the bytes of a target that are not UTF-8. It blocks.
    func alteredLink(below path: String) throws -> String? {
        guard try !isAtLeast([0, 16]) else { return nil }
        var (above, found, steps): ([String], String?, Int64) = ([], nil, 0)
        var target: [CChar] = Array(repeating: 0, count: Int(PATH_MAX))
        do {
            try Directory(path: path).walk { directory, name, status in
                steps += 1
                try supervisor(steps << 10, 0)
                guard found == nil else { return false }
                if status.kind == S_IFDIR { above.append(name.description) }
                guard status.kind == S_IFLNK else { return true }
                let count: Int = readlinkat(
                    directory.descriptor, name.cString, &target, Int(PATH_MAX))
                if String(validating: target.prefix(max(0, count)), as: UTF8.self) == nil {
                    found = (above + [name.description]).joined(separator: "/")
                }
                return true
            } leave: { _, _ in
                above.removeLast()
            }
        } catch let error as SystemError where [ESTALE, ENOENT].contains(error.errno) {
            // The tree has changed meanwhile, so the backup is not sound in any case.
        }
        return found
    }
}
