import Base
import Glibc
import HostSystem
import TestSupport
import Testing

@Suite(.enabled(if: getuid() == 0)) struct MountsTests {
    @Test(arguments: ["plain", "a b", "a \u{301}", "a\tb", "a\nb", #"a\040b"#], [false, true])
    func `a directory's source is what the kernel lists for its bind mount`(
        name: String, isLinked: Bool
    ) throws {
        let folder = try TestFolder()
        let script = """
            cd "$0"; mkdir "$1"; ln -s "$1" link; mount --bind "$1" /mnt
            grep ' /mnt ' /proc/self/mountinfo | tail -n 1 | cut -d ' ' -f 3,4 >listed
            """
        try SystemCommand.run("unshare", ["--mount", "sh", "-ec", script, folder.path, name])
        let source = try #require(Mounts.source(of: "\(folder.path)/\(isLinked ? "link" : name)"))
        let listed = try SystemFile.text(of: "\(folder.path)/listed")
        #expect(listed == "\(source.device) /\(source.root.joined(separator: "/"))\n")
    }
}
