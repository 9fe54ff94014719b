import Base
import Glibc
import HostSystem

/// Puts the package's script `drain-output` in front of the OCI runtimes, where containerd would
/// lose the last lines of a container's log.
package enum DrainingRuntimes {
    package static func areNeeded(byContainerd version: [Int]) -> Bool {
        version.lexicographicallyPrecedes(version.starts(with: [1, 7]) ? [1, 7, 3] : [1, 6, 22])
    }

    /// Returns the program to call in place of this one. It is a copy, because running containers
    /// keep its path through any change of the package.
    private static func install(_ script: String, for program: String, in directory: String) throws
        -> String
    {
        let name: String = program.splitBytes(separator: "/").last.map(String.init) ?? program
        let (copy, link): (String, String) = ("\(directory)/\(name)", "\(directory)/real/\(name)")
        for path in [directory, "\(directory)/real"] { try Folder.make(path) }
        if FileTree.target(of: link) != program {
            try Folder.remove("\(link).tmp")
            guard symlink(program, "\(link).tmp") == 0 else {
                throw ShellError.system("create \(link)")
            }
            try Folder.commit("\(link).tmp", to: link)
        }
        // An unchanged file is left alone, so that a full disk does not matter.
        let text: String = try SystemFile.text(of: script)
        if (try? SystemFile.text(of: copy)) != text {
            try Folder.replace(name, in: directory, with: [Array(text.utf8)])
        }
        // On a file system that is mounted with noexec, it is `access` that fails.
        guard chmod(copy, 0o700) == 0, access(copy, X_OK) == 0 else {
            throw ShellError.system("make \(copy) executable")
        }
        return copy
    }

    /// The runtimes as containerd is to call them. Pods must run even if the script cannot.
    static func wrapping(
        _ runtimes: [(handler: String, program: String)], dataDirectory: String,
        warn: (String) -> Void
    ) -> [(handler: String, program: String)] {
        guard areNeeded(byContainerd: Programs.version(of: "containerd")) else { return runtimes }
        let script: String = "\(Installation.imageDirectory)/../drain-output"
        // The rest of the data directory may be set aside while containers run.
        let root: String = "\(dataDirectory)/containerd"
        return runtimes.map { handler, program in
            do {
                for path in [dataDirectory, root] { try Folder.make(path) }
                return (handler, try install(script, for: program, in: "\(root)/podmesh"))
            } catch {
                warn("\(error); a container's last log lines may be lost with \(handler)")
                return (handler, program)
            }
        }
    }
}
