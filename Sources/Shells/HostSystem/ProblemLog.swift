package import Logging
import NIOConcurrencyHelpers

/// Warns of what a poll finds: once, and again only if the problem was gone in between.
package final class ProblemLog: Sendable {
    private let logger: Logger
    private let known: NIOLockedValueBox<Set<String>> = NIOLockedValueBox([])

    package init(_ logger: Logger) { self.logger = logger }

    /// Takes all problems that there are now, and returns those that it logged.
    @discardableResult
    package func report(_ problems: [String]) -> [String] {
        let new: [String] = known.withLockedValue { known in
            defer { known = Set(problems) }
            return problems.filter { !known.contains($0) }
        }
        for problem in new { logger.warning("\(problem)") }
        return new
    }
}
