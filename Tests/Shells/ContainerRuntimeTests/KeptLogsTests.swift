import Base
import ContainerRuntime
import Foundation
import HostSystem
import PodLogs
import TestSupport
import Testing

/// Keeps and searches logs in a real directory.
struct KeptLogsTests {
    private struct Enough: Error {}

    private let folder: TestFolder
    private let logs: KeptLogs
    private let start = WallTime.now + .seconds(-100_000)

    init() throws {
        folder = try TestFolder()
        logs = KeptLogs(root: folder.path, retention: LogRetention(days: 7, megabytes: 4)) {
            LogRecord(namespaceUID: "n", labels: ["app": $0.pod], workloads: ["Job/\($0.pod)"])
        }
    }

    private func directory(_ pod: String, in namespace: String = "ns") -> String {
        "\(folder.path)/\(namespace)_\(pod)_uid"
    }

    /// Each line has its second as its text.
    @discardableResult
    private func write(
        _ seconds: some Sequence<Int>, to pod: String, in namespace: String = "ns",
        file: String = "0.log"
    ) throws -> String {
        let parent = "\(directory(pod, in: namespace))/c"
        try FileManager.default.createDirectory(atPath: parent, withIntermediateDirectories: true)
        let text = seconds.map { "\((start + .seconds(Int64($0))).rfc3339Nano) stdout F \($0)\n" }
        try File(opening: "\(parent)/\(file)", O_WRONLY | O_CREAT | O_APPEND)
            .write(Array(text.joined().utf8))
        return "\(parent)/\(file)"
    }

    private func remove(_ pod: String, in namespace: String = "ns") throws {
        logs.keep(podDirectory: directory(pod, in: namespace))
        try FileTree.remove(directory(pod, in: namespace))
    }

    /// - Parameter meanwhile: gets the lines so far, and whether the search has caught up.
    private func search(
        _ change: (inout LogQuery) -> Void = { _ in },
        meanwhile: @escaping ([Int], Bool) throws -> Void = { _, _ in }
    ) throws -> [Int] {
        var query = LogQuery(namespace: "ns")
        change(&query)
        var (found, isCaughtUp) = ([Int](), false)
        var search = try LogSearch(query, in: logs) { _ in
            true
        } send: { bytes in
            isCaughtUp = isCaughtUp || bytes == LogWire.caughtUp
            found += bytes.split(separator: 10).compactMap {
                Int(String(decoding: $0.split(separator: 32).last ?? [], as: UTF8.self))
            }
            try meanwhile(found, isCaughtUp)
        }
        do { try search.run() } catch is Enough {}
        return found
    }

    @Test func `running, rotated and kept files are merged`() throws {
        try write(stride(from: 0, to: 9_000, by: 3), to: "a", file: "0.log.20270101-000000")
        try write(stride(from: 9_000, to: 18_000, by: 3), to: "a")
        logs.keep(log: try write(stride(from: 1, to: 6_000, by: 3), to: "b"))
        try write(stride(from: 6_001, to: 18_000, by: 3), to: "b", file: "1.log")
        try write(stride(from: 2, to: 18_000, by: 3), to: "gone")
        try remove("gone")
        try write([5], to: "a", in: "other")
        #expect(try search() == Array(0..<18_000))
        #expect(try search { $0.tail = 5 } == Array(17_995..<18_000))
        #expect(try search { ($0.tail, $0.grep) = (2, "^1.$") } == [18, 19])
        #expect(
            try search { $0.from = (start + .seconds(12_345)).logTime } == Array(12_345..<18_000))
        #expect(try search { ($0.workloads, $0.grep) = (["Job/gone"], "^.$") } == [2, 5, 8])
        #expect(try search { $0.namespaceUID = "another" }.isEmpty)
    }

    @Test func `a file that moves during a search is still read`() throws {
        try write(0..<5, to: "a")
        let path = try write(5..<9, to: "b")
        try write(9..<12, to: "c")
        var hasMoved = false
        let found = try search(meanwhile: { found, _ in
            guard !found.isEmpty, !exchange(&hasMoved, with: true) else { return }
            _ = try LogFiles(path).setAside(at: .now)
            try write([], to: "b")
            try remove("c")
        })
        #expect(found == Array(0..<12))
    }

    @Test func `following loses and repeats no line of Pods that rotate, end and begin`() throws {
        let path = try write(0..<3, to: "a")
        let steps: [Int: () throws -> Void] = [
            2: {
                try write([3], to: "a")
                _ = try LogFiles(path).setAside(at: .now)
                try write([4], to: "a")
            },
            4: {
                try write([5], to: "a")
                try remove("a")
                try write([6], to: "brief")
                try remove("brief")
            }, 6: { try write([7], to: "a") }, 7: { throw Enough() },
        ]
        var done: Set<Int> = []
        let found = try search {
            ($0.follows, $0.tail) = (true, 1)
        } meanwhile: { found, isCaughtUp in
            if isCaughtUp, let last = found.last, done.insert(last).inserted { try steps[last]?() }
        }
        #expect(found == Array(2...7))
    }

    @Test(arguments: [false, true])
    func `a line that a rotation has torn is whole`(follows: Bool) throws {
        let path = try write([1], to: "a")
        try File(opening: path, O_WRONLY | O_APPEND)
            .write(Array("\((start + .seconds(2)).rfc3339Nano) stdout P 7\n".utf8))
        _ = try LogFiles(path).setAside(at: .now)
        try write([3, 4], to: "a")
        for _ in 1...2 {
            var pulses = 0
            let found = try search {
                $0.follows = follows
            } meanwhile: { _, isCaughtUp in
                if isCaughtUp { pulses += 1 }
                if pulses > 12 { throw Enough() }
            }
            #expect(found == [1, 73, 4])
            try remove("a")
        }
    }

    @Test func `what a power cut leaves hides no other line`() throws {
        let path = try write([1], to: "a")
        try File(opening: path, O_WRONLY | O_APPEND).write([UInt8](repeating: 0, count: 100_000))
        try write([2], to: "b")
        // Half of a Pod's files have been moved, and the record is empty.
        logs.keep(log: try write([3], to: "c"))
        try write([4], to: "c", file: "1.log")
        _ = try File(opening: "\(directory("c"))/pod.json", O_WRONLY | O_TRUNC)
        #expect(try search() == [1, 2, 3, 4])
        try remove("c")
        #expect(try search { $0.workloads = ["Job/c"] } == [3, 4])
    }

    @Test func `the limit holds, and spares a quiet namespace`() throws {
        logs.tidy()
        try write([1], to: "quiet")
        try remove("quiet")
        for number in 0..<200 {
            try write([number], to: "p\(number)", in: "loud")
            try remove("p\(number)", in: "loud")
        }
        let kept = try FileTree.entries(of: "\(folder.path)/.kept")
        #expect((100...128).contains(kept.count) && logs.bytes <= 4 << 20)
        #expect(try search() == [1])
    }

    @Test func `files outside the log directory are not kept`() throws {
        let other = try TestFolder()
        try File(opening: "\(other.path)/0", O_WRONLY | O_CREAT).write([1])
        logs.keep(log: "\(other.path)/0")
        #expect(try FileTree.entries(of: folder.path).isEmpty)
    }
}
