import Base
import ClusterAdmin
package import HostSystem
import JSON

/// The outcome of each check of `podmesh doctor`.
package struct DoctorReport: Sendable {
    var checks: [(name: String, problems: [HostProblem])]
    /// Facts that a check shows whatever its outcome.
    var notes: [String: [String]] = [:]

    package init(checks: [(name: String, problems: [HostProblem])]) { self.checks = checks }

    mutating func add(_ problems: [HostProblem], to name: String) {
        guard let index = checks.firstIndex(where: { $0.name == name }) else {
            return checks.append((name, problems))
        }
        checks[index].problems += problems
    }

    package var problems: [HostProblem] { checks.flatMap(\.problems) }
    package var hasErrors: Bool { problems.contains(where: \.isError) }

    package var text: String { lines(includingPassed: true) }
    var problemsText: String { lines(includingPassed: false) }

    /// A list with an object for each problem, or for a check that found none.
    package var json: String {
        let entries: [JSON] = checks.flatMap { name, problems -> [JSON] in
            guard !problems.isEmpty else { return [["check": .string(name), "status": "ok"]] }
            return problems.map {
                [
                    "check": .string(name), "status": $0.isError ? "error" : "warning",
                    "message": .string($0.message), "fix": .string($0.fix),
                ]
            }
        }
        return ClusterAdministration.indented(.array(entries))
    }

    private func lines(includingPassed: Bool) -> String {
        checks.flatMap { name, problems -> [String] in
            let found: [String] = problems.flatMap {
                [
                    "\($0.isError ? "error  " : "warning")  \(name): \($0.message)",
                    "         fix: \($0.fix)",
                ]
            }
            guard includingPassed else { return found }
            return (found.isEmpty ? ["ok       \(name)"] : found)
                + (notes[name] ?? []).map { "         \($0)" }
        }.map(\.escapedForTerminal).joined(separator: "\n")
    }
}
