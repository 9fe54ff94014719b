import ContainerRuntime
import Foundation
import Testing

struct StaleNamespaceFilesTests {
    @Test func `only old unused files of containerd are removed`() throws {
        let files = FileManager.default
        let directory = files.temporaryDirectory.appending(path: "podmesh-\(UUID())")
        try files.createDirectory(at: directory, withIntermediateDirectories: false)
        defer { try? files.removeItem(at: directory) }
        for (name, age) in [("cni-old", 60.0), ("cni-new", 0), ("other", 60)] {
            let file = directory.appending(path: name)
            try Data().write(to: file)
            try files.setAttributes([.modificationDate: Date() - age], ofItemAtPath: file.path)
        }
        StaleNamespaceFiles.remove(in: directory.path, createdUntil: time(nil) - 30)
        let left = try files.contentsOfDirectory(atPath: directory.path)
        #expect(left.sorted() == ["cni-new", "other"])
    }

    @Test func `a mounted namespace is removed when no process uses it`() async throws {
        let files = FileManager.default
        let directory = files.temporaryDirectory.appending(path: "podmesh-\(UUID())")
        try files.createDirectory(at: directory, withIntermediateDirectories: false)
        defer { try? files.removeItem(at: directory) }
        let file = directory.appending(path: "cni-sandbox")
        try Data().write(to: file)
        let (input, output) = (Pipe(), Pipe())
        let user = Process()
        user.executableURL = URL(filePath: "/usr/bin/unshare")
        user.arguments = ["--net=\(file.path)", "sh", "-c", "echo ready; read -r line"]
        (user.standardInput, user.standardOutput) = (input, output)
        try user.run()
        try #require(!output.fileHandleForReading.availableData.isEmpty)

        StaleNamespaceFiles.remove(in: directory.path, createdUntil: .max)
        #expect(files.fileExists(atPath: file.path))

        try input.fileHandleForWriting.write(contentsOf: Data("\n".utf8))
        while user.isRunning { try await Task.sleep(for: .milliseconds(10)) }
        StaleNamespaceFiles.remove(in: directory.path, createdUntil: .max)
        #expect(!files.fileExists(atPath: file.path))
    }
}
