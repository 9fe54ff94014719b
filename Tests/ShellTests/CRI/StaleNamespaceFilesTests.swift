import Foundation
import Shell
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
        StaleNamespaceFiles.remove(in: directory.path)
        let left = try files.contentsOfDirectory(atPath: directory.path)
        #expect(left.sorted() == ["cni-new", "other"])
    }
}
