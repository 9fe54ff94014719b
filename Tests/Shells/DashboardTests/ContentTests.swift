import Dashboard
import Foundation
import JSON
import Testing
import UserClient

/// What reaches the browser.
@Suite struct ContentTests {
    @Test func `every file of the page is embedded as it is`() throws {
        let directory: URL = URL(filePath: #filePath).deletingLastPathComponent()
            .appending(path: "../../../Sources/Shells/CDashboardPage/Page")
        let names: [String] = try FileManager.default.contentsOfDirectory(atPath: directory.path)
        #expect(names.contains("index.html"))
        for name in names {
            let bytes: [UInt8] = Array(try Data(contentsOf: directory.appending(path: name)))
            #expect(PageFile(named: name)?.bytes.elementsEqual(bytes) == true, "\(name)")
        }
        #expect(PageFile(named: "missing.js") == nil)
    }

    @Test func `a Pod loses its environment, its arguments and their applied copy`() {
        let container: JSON = [
            "name": "main", "env": [["name": "PASSWORD", "value": "hunter2"]], "args": ["hunter2"],
        ]
        let annotations: JSON = [
            "kubectl.kubernetes.io/last-applied-configuration": "hunter2", "note": "kept",
        ]
        let pod: JSON = [
            "kind": "Pod", "metadata": ["annotations": annotations],
            "spec": ["nodeName": "a", "containers": [container], "initContainers": [container]],
        ]
        let trimmed: JSON = [
            "kind": "Pod", "metadata": ["annotations": ["note": "kept"]],
            "spec": [
                "nodeName": "a", "containers": [["name": "main"]],
                "initContainers": [["name": "main"]],
            ],
        ]
        #expect(ObjectTrimmer.trim(pod) == trimmed)
    }

    @Test(arguments: 1...20)
    func `lines are the same wherever the chunks end`(_ chunkBytes: Int) {
        let bytes: [UInt8] = Array("ab\n\nfour\noverlong!\nend".utf8)
        var splitter: LineSplitter = LineSplitter(lineBytesMax: 4)
        let lines: [[UInt8]] = stride(from: 0, to: bytes.count, by: chunkBytes).flatMap {
            splitter.lines(in: Array(bytes[$0...].prefix(chunkBytes)))
        }
        let texts: [String] = (lines + [splitter.rest]).map { String(decoding: $0, as: UTF8.self) }
        #expect(texts == ["ab", "", "four", "over", "long", "!", "end"])
    }
}
