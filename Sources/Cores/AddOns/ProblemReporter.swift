import Base
import Control
import JSON
import Objects

/// Turns problems that last into a log line and Warning Events.
struct ProblemReporter: Sendable {
    struct Problem: Hashable, Sendable {
        let subject: ObjectKey
        let message: String
        var uid: String = ""
        var reason: String = "AddOnFailed"
    }

    private struct Report: Sendable {
        var dueAt: Instant
        var isLogged: Bool = false
    }

    private var reports: [Problem: Report] = [:]

    /// A CRD takes a moment to be established, and a file to be copied to every node.
    private static let patience: Span = .seconds(5)
    /// Events expire after an hour.
    private static let periodSeconds: Int64 = 1_800
    private static let retryDelay: Span = .seconds(10)
    private static let messageBytesMax: Int = 1_024

    /// Takes all problems that there are now, and returns those that need an Event.
    mutating func due(
        of problems: [Problem], at now: Instant, into out: inout Outbox<AddOnEffect>
    ) -> [Problem] {
        let earlier: [Problem: Report] = reports
        var counts: [ObjectKey: Int] = [:]
        var due: [Problem] = []
        reports = [:]
        for problem in problems where reports[problem] == nil {
            counts[problem.subject, default: 0] += 1
            guard counts[problem.subject, default: 0] <= AddOnLimits.problemsMax else { continue }
            var report: Report = earlier[problem] ?? Report(dueAt: now + Self.patience)
            if now >= report.dueAt {
                if !report.isLogged { out.append(.warn(problem.message)) }
                report = Report(dueAt: now + Self.retryDelay, isLogged: true)
                due.append(problem)
            }
            reports[problem] = report
        }
        return due
    }

    mutating func onRecorded(_ problem: Problem, at now: Instant) {
        reports[problem]?.dueAt = now + .seconds(Self.periodSeconds)
    }

    /// Nodes that have the same problem choose the same name, so that there is one Event.
    static func event(of problem: Problem, at wall: WallTime) -> JSON {
        let message: [UInt8] = Array(problem.message.utf8.prefix(messageBytesMax))
        let suffix: String = hexDigest(message + "\(wall.seconds / periodSeconds)".utf8)
        return EventDraft(
            about: problem.subject, uid: problem.uid, isWarning: true, reason: problem.reason,
            message: String(decoding: message, as: UTF8.self), component: "podmesh-addons"
        ).json(name: "\(problem.subject.name).\(suffix)", wall: wall)
    }

    /// Why a request failed. The API and webhooks quote the values that they reject, so of a
    /// Secret only the reason and the fields are told.
    static func failure(code: Int, body: [UInt8], isSecret: Bool) -> String {
        guard code != 0 else { return "no response: \(String(decoding: body, as: UTF8.self))" }
        let status: JSON = (try? JSON(parsing: body)) ?? [:]
        let isNamespaceMissing: Bool = code == 404 && status["details"]?["kind"] == "namespaces"
        guard isSecret, !isNamespaceMissing else {
            return status["message"]?.string ?? "HTTP status \(code)"
        }
        let fields: [String] = (status["details"]?["causes"]?.array ?? []).compactMap {
            $0["field"]?.string
        }
        return (["rejected with HTTP status \(code)"] + fields).joined(separator: ", ")
            + "; \"kubectl apply --server-side --dry-run=server\" shows why"
    }
}
