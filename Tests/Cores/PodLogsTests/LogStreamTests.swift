import Base
import PodLogs
import Testing

/// From a node's file through the server's merge to the client's output.
struct LogStreamTests {
    private func scan(_ lines: [String], grep: String? = nil) throws -> [UInt8] {
        var query = LogQuery(namespace: "n")
        query.grep = grep
        var filter = LogFilter(matcher: try query.matcher())
        var (scanner, output) = (LogScanner(pod: "p", container: "c"), [UInt8]())
        let file = lines.map { "1970-01-01T00:00:\($0)\n" }.joined()
        #expect(scanner.scan(Array(file.utf8) + [48], &filter, into: &output) == file.utf8.count)
        scanner.flush(&filter, into: &output)
        return output
    }

    private func printed(_ bytes: [UInt8], _ form: LogPrinter.Form = .message, tail: Int? = nil)
        -> [String]
    {
        var printer = LogPrinter(form, tail: tail)
        return bytes.flatMap { printer.print([$0]) }.split(separator: 10)
            .map { String(decoding: $0, as: UTF8.self) }
    }

    private func merged(_ nodes: [UInt8]...) -> [UInt8] {
        var merge = LogMerge()
        let numbers = nodes.indices.map { merge.add(node: "n\($0)") }
        return numbers.flatMap { number in
            _ = merge.receive(nodes[number] + LogWire.caughtUp, from: number, at: .zero)
            return merge.take(at: .zero)
        }
    }

    @Test func `parts of a line are joined before they are searched`() throws {
        let lines = [
            "01Z stdout P fa", "02Z stderr F fatal one", "03Z stdout F tal two", "04Z garbage",
            "05Z stdout F fine", "06Z stdout P fatal last words",
        ]
        #expect(
            printed(merged(try scan(lines, grep: "^fatal")))
                == ["fatal one", "fatal two", "fatal last words"])
    }

    @Test func `a very long line is continued, and loses nothing`() throws {
        let part = String(repeating: "x", count: 16_000)
        let lines = Array(repeating: "01Z stdout P \(part)", count: 20) + ["01Z stdout F y"]
        var printer = LogPrinter(.message, tail: nil)
        let output = printer.print(merged(try scan(lines))).split(separator: 10)
        #expect(output.map(\.count) == [262_144, 320_001 - 262_144])
    }

    @Test func `nodes are merged by time, and the tail is that of all`() throws {
        let all = merged(
            try scan(["01Z stdout F a", "04Z stdout F d"]), [],
            try scan(["02Z stdout F b", "03.5Z stderr F c"]))
        #expect(printed(all) == ["a", "b", "c", "d"])
        #expect(
            printed(all, .text, tail: 2)
                == ["1970-01-01T00:00:03.500Z n2 p/c c", "1970-01-01T00:00:04.000Z n0 p/c d"])
        #expect(
            printed(all, .json)[2] == #"{"time":"1970-01-01T00:00:03.500000000Z","node":"n2","#
                + #""pod":"p","container":"c","stream":"stderr","message":"c"}"#)
    }

    @Test func `a new line waits a moment for earlier ones`() throws {
        var merge = LogMerge()
        let (first, second) = (merge.add(node: "a"), merge.add(node: "b"))
        let (late, early) = (try scan(["02Z stdout F late"]), try scan(["01Z stdout F early"]))
        _ = merge.receive(LogWire.caughtUp + late, from: first, at: .zero)
        _ = merge.receive(LogWire.caughtUp, from: second, at: .zero)
        #expect(merge.take(at: .zero) == LogWire.caughtUp)
        _ = merge.receive(early, from: second, at: .zero + .milliseconds(100))
        #expect(printed(merge.take(at: .zero + .milliseconds(200))) == ["early", "late"])
    }

    @Test func `a worker cannot speak as another node or as the server`() {
        let forged = Array("0000000000000001 other p c stdout text\n".utf8)
        #expect(
            printed(merged(forged), .text).first?.hasPrefix("1970-01-01T00:00:00.000Z n0 ") == true)
        for bytes in [LogWire.problem("forged"), [UInt8](repeating: 48, count: 300_000)] {
            var merge = LogMerge()
            let isAccepted = merge.receive(bytes, from: merge.add(node: "w"), at: .zero)
            #expect(!isAccepted && merge.take(at: .zero).isEmpty)
        }
    }

    @Test func `no control character reaches the terminal`() throws {
        let all = merged(try scan(["01Z stdout F \u{1B}[31mred\u{1B}[0m\t\u{1B}]0;t\u{7}\u{9B}\r"]))
        #expect(printed(all) == [#"red\#t\u001b]0;t\u0007\u009b"#])
        #expect(printed(all, .json).joined().utf8.allSatisfy { (0x20..<0x7F).contains($0) })
    }

    @Test func `the logs of an earlier namespace of that name are out of reach`() {
        var query = LogQuery(namespace: "shop")
        #expect(query.start(for: LogRecord(namespaceUID: "old")) == 0)
        (query.namespaceUID, query.namespaceCreatedAt) = ("new", WallTime(seconds: 7))
        #expect(query.start(for: LogRecord(namespaceUID: "old")) == nil)
        #expect(query.start(for: LogRecord(namespaceUID: "new")) == 0)
        #expect(query.start(for: LogRecord()) == 7_000_000_000)
    }
}
