package import Base
import JSON
package import Objects

/// The state of an object, and the chain of objects that leads to its cause.
package struct Finding: Sendable, Codable, Equatable {
    package enum Cause: String, Sendable, Codable {
        case notFound = "NotFound"
        case noPods = "NoPods"
        case wrongPort = "WrongPort"
        case rejected = "Rejected"
        case unschedulable = "Unschedulable"
        case imagePull = "ImagePull"
        case crash = "Crash"
        case outOfMemory = "OutOfMemory"
        case probe = "Probe"
        case nodeDown = "NodeDown"
        case unknown = "Unknown"
    }

    package struct Link: Sendable, Codable, Equatable {
        package let object: String
        package let message: String

        init(_ key: ObjectKey, _ message: String) {
            (object, self.message) = (key.title, Finding.shortened(message))
        }
    }

    /// Where the log lines are that explain it.
    package struct Witness: Sendable, Codable, Hashable {
        package let namespace: String
        package var pod: String?
        package var workload: String?
        package var container: String?
        package var node: String?
        /// Of the container's run, if that is over.
        package var startedAt: WallTime?
        package var endedAt: WallTime?
    }

    package static let logLinesMax: Int = 3
    private static let linksMax: Int = 5
    private static let messageBytesMax: Int = 320

    /// Nil if the object is healthy.
    package let cause: Cause?
    package private(set) var chain: [Link] = []
    package let fix: String?
    package var logs: [String] = []
    package var witness: Witness?
    /// Nothing speaks against it, but it does not run yet.
    package private(set) var isStarting: Bool = false

    package init(_ cause: Cause, _ key: ObjectKey, _ message: String, fix: String) {
        (self.cause, self.fix) = (cause, fix)
        chain = [Link(key, message)]
    }

    init(healthy key: ObjectKey, _ message: String) {
        (cause, fix) = (nil, nil)
        chain = [Link(key, message)]
    }

    init(starting key: ObjectKey, _ message: String, isRecent: Bool) {
        self.init(.unknown, key, message, fix: "wait, or see \(key.command("describe"))")
        isStarting = isRecent
    }

    package var isHealthy: Bool { cause == nil }

    /// How much it explains.
    var rank: Int { isHealthy ? 0 : isStarting ? 1 : cause == .unknown ? 2 : 3 }

    func under(_ key: ObjectKey, _ message: String) -> Finding {
        var result: Finding = self
        result.chain.insert(Link(key, message), at: 0)
        if result.chain.count > Self.linksMax { result.chain.remove(at: 2) }
        return result
    }

    func with(_ witness: Witness) -> Finding {
        var result: Finding = self
        result.witness = witness
        return result
    }

    /// One line of limited length. A long error has its cause at its end.
    package static func shortened(_ text: String) -> String {
        var line: [UInt8] = Array(text.utf8.split { $0 == 0x0A }.joined(separator: [0x20]))
        if line.count > messageBytesMax {
            line.replaceSubrange(
                messageBytesMax / 2..<line.count - messageBytesMax / 2, with: " … ".utf8)
        }
        return String(decoding: line, as: UTF8.self)
    }

    /// At most ten lines.
    package var text: String {
        let verdict: [String] =
            cause.map {
                [
                    $0 == .unknown
                        ? "Cause: Unknown (podmesh cannot tell)" : "Cause: \($0.rawValue)",
                    "Fix: \(fix ?? "")",
                ]
            } ?? ["All is well."]
        return (chain.map { "\($0.object): \($0.message)" } + logs.map { "  | \($0)" } + verdict)
            .map(\.escapedForTerminal).joined(separator: "\n")
    }

    package var jsonText: String {
        let json: JSON = [
            "healthy": .bool(isHealthy), "cause": cause.map { .string($0.rawValue) } ?? .null,
            "chain": .array(
                chain.map { ["object": .string($0.object), "message": .string($0.message)] }),
            "fix": fix.map(JSON.string) ?? .null, "logs": .array(logs.map(JSON.string)),
        ]
        return String(decoding: JSON.indented(json.bytes), as: UTF8.self).linesEscapedForTerminal
    }
}

extension [Finding] {
    /// The first of those that explain most.
    var clearest: Finding? { self.max { $0.rank < $1.rank } }
}
