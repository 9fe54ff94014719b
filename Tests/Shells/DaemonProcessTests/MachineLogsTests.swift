import DaemonProcess
import Foundation
import TestSupport
import Testing

@Suite struct MachineLogsTests {
    private let folder: TestFolder
    private let logs: MachineLogs

    init() throws {
        folder = try TestFolder()
        let root = folder.path + "/log"
        let files = FileManager.default
        try files.createDirectory(atPath: root + "/apt", withIntermediateDirectories: true)
        for (path, text) in [("log/apt/a b.log", "a"), ("log/x<y", "b"), ("secret", "c")] {
            try Data(text.utf8).write(to: URL(fileURLWithPath: "\(folder.path)/\(path)"))
        }
        try files.createSymbolicLink(
            atPath: root + "/way-out", withDestinationPath: folder.path + "/secret")
        logs = MachineLogs(root: root)
    }

    @Test func `a folder is a page of links`() {
        guard case .page(let text) = logs.answer("/") else {
            Issue.record("no page")
            return
        }
        #expect(text.contains("<a href=\"apt/\">apt/</a>\n"))
        #expect(text.contains("<a href=\"x%3Cy\">x&lt;y</a>\n"))
        #expect(logs.answer("/apt") == .slashIsMissing)
    }

    @Test func `a file is found by its encoded path`() {
        guard case .file(let path) = logs.answer("/apt/a%20b.log") else {
            Issue.record("no file")
            return
        }
        #expect(path.hasSuffix("/log/apt/a b.log"))
    }

    @Test(arguments: ["/../secret", "/%2e%2e/secret", "/way-out", "/nothing", "/a%00b", "/%zz"])
    func `nothing beside the logs is shown`(_ path: String) {
        #expect(logs.answer(path) == .nothing)
    }
}
