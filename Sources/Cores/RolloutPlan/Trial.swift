package import Base

/// Decides whether a new daemon may stay: it must be ready within the timeout, and remain so.
package struct Trial: Sendable {
    package enum Observation: Sendable, Equatable {
        case exited
        /// It has not responded.
        case silent
        case unready(String)
        case ready
    }

    package enum Verdict: Sendable, Equatable {
        case passed
        case failed(String)
    }

    /// It leaves the old daemon the time to return before the node's Pods are fenced.
    package static let defaultTimeoutSeconds: Int = 15
    private static let steadyTime: Span = .seconds(5)

    private let start: Instant
    private let timeout: Span
    private var heardAt: Instant?
    private var readySince: Instant?
    private var problem: String = "it did not respond"

    package init(start: Instant, timeout: Span) { (self.start, self.timeout) = (start, timeout) }

    /// Nil while the trial goes on.
    package mutating func note(_ observation: Observation, at now: Instant) -> Verdict? {
        switch observation {
        case .exited:
            return .failed("the new daemon exited after \(Int((now - start).seconds)) s")
        case .silent:
            // Other nodes take it for failed by now, so it does not get the whole timeout.
            if let heardAt, now - heardAt >= timeout / 3 {
                return .failed("the new daemon stopped responding")
            }
            if readySince != nil { return nil }
        case .unready(let cause): (heardAt, readySince, problem) = (now, nil, cause)
        case .ready:
            let since: Instant = readySince ?? now
            (heardAt, readySince) = (now, since)
            return now - since >= Self.steadyTime ? .passed : nil
        }
        guard now - start >= timeout else { return nil }
        return .failed("the new daemon was not ready within \(Int(timeout.seconds)) s: \(problem)")
    }
}
