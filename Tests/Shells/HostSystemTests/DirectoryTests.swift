import Base
import Glibc
import HostSystem
import TestSupport
import Testing

/// Directories whose contents a container has chosen.
@Suite struct DirectoryTests {
    private let folder: TestFolder

    init() throws { folder = try TestFolder() }

    private func run(_ script: String) throws {
        try SystemCommand.run("bash", ["-ec", "cd \(folder.path); \(script)"])
    }

    @Test(arguments: ["..", "../marker", "link", "link/marker", "/etc/hostname"])
    func `no name leads out`(name: String) throws {
        try run("mkdir v; touch marker; ln -s .. v/link")
        let directory = try Directory(path: "\(folder.path)/v")
        #expect(throws: SystemError.self) { try directory.open(FileName(name.utf8), O_RDONLY) }
    }

    @Test(arguments: [
        #"name=$(printf '\377'); mkdir $name; cd $name"#,
        "name=$(printf %0200d 0); for _ in $(seq 30); do mkdir $name; cd $name; done",
    ])
    func `neither a name nor a depth hides a file from counting and removal`(script: String) throws
    {
        try run("mkdir v kept; touch kept/marker; cd v; ln -s ../kept link")
        try run("cd v; \(script); head -c 1M /dev/urandom >file")
        #expect(DiskUsage(below: "\(folder.path)/v").bytes >= 1 << 20)
        try FileTree.remove("\(folder.path)/v")
        #expect(try FileTree.files(below: folder.path) == ["kept/marker"])
    }

    @Test func `a walk ends when its directory is moved`() throws {
        try run("mkdir -p v/a/b; touch v/a/b/file")
        #expect(throws: SystemError.self) {
            try Directory(path: "\(folder.path)/v").walk { _, name, _ in
                if name.description == "file" { try run("mv v/a/b v") }
                return true
            }
        }
    }

    @Test func `no program gets an argument that a NUL would cut`() {
        #expect(throws: ShellError.self) { try SystemCommand.run("true", ["a\0b"]) }
    }
}
