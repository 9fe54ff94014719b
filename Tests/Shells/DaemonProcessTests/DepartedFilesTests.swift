import DaemonProcess
import Foundation
import TestSupport
import Testing

@Suite("files that leave a folder")
struct DepartedFilesTests {
    private static func write(_ path: String, atomically: Bool = false) throws {
        try "text".write(toFile: path, atomically: atomically, encoding: .utf8)
    }

    @Test("a file that was put back has left, one that was written anew has not")
    func names() throws {
        let folder = try TestFolder()
        for name in ["a", "b", "c"] { try Self.write("\(folder.path)/\(name)") }
        let departed = DepartedFiles(of: folder.path)
        #expect(departed.take().isEmpty)
        try FileManager.default.removeItem(atPath: "\(folder.path)/a")
        try Self.write("\(folder.path)/a")
        try Self.write("\(folder.path)/b")
        try Self.write("\(folder.path)/c", atomically: true)
        let gone = departed.take()
        #expect(gone.contains("a"))
        #expect(gone.isDisjoint(with: ["b", "c"]))
        #expect(departed.take().isEmpty)
    }

    @Test("a folder may come later")
    func lateFolder() throws {
        let parent = try TestFolder()
        let path = "\(parent.path)/manifests"
        let departed = DepartedFiles(of: path)
        #expect(departed.take().isEmpty)
        try FileManager.default.createDirectory(
            atPath: path, withIntermediateDirectories: false)
        try Self.write("\(path)/a")
        #expect(departed.take().isEmpty)
        try FileManager.default.removeItem(atPath: "\(path)/a")
        try Self.write("\(path)/a")
        #expect(departed.take() == ["a"])
    }
}
