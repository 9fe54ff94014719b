package import APIServer
package import Base
import NIOConcurrencyHelpers

/// Counts the requests of clients, which any thread answers.
package final class RequestMeter: Sendable {
    /// A request that is under way.
    package struct Visit: Sendable {
        fileprivate let meter: RequestMeter
        fileprivate let method: APIRequest.Method
        fileprivate let kind: RequestKind
        fileprivate let since: Instant

        /// - Parameter code: nil when the client left before it had an answer.
        package func end(code: Int?, at now: Instant) { meter.end(self, code: code, at: now) }
    }

    package struct Answer: Hashable, Comparable {
        package let method: String
        package let code: Int

        package static func < (left: Answer, right: Answer) -> Bool {
            (left.method, left.code) < (right.method, right.code)
        }
    }

    /// The answers to requests of one kind.
    struct Tally: Sendable {
        private static let boundsSeconds = [
            0.005, 0.025, 0.05, 0.1, 0.2, 0.4, 0.6, 0.8, 1, 1.25, 1.5, 2, 3, 4, 5, 6, 8, 10, 15, 20,
            30, 45, 60,
        ]

        /// By status code; a kind has one or two.
        private(set) var codes: [(code: Int, count: UInt64)] = []
        private(set) var durations = Histogram(boundsSeconds: Self.boundsSeconds)

        fileprivate mutating func note(code: Int, seconds: Double) {
            durations.note(seconds: seconds)
            if let index = codes.firstIndex(where: { $0.code == code }) {
                codes[index].count += 1
            } else {
                codes.append((code, 1))
            }
        }
    }

    package struct Counts: Sendable {
        /// Requests answered, by method and status code.
        package fileprivate(set) var answers: [Answer: UInt64] = [:]
        /// From a request's arrival to its answer; watches and streams are not in it.
        package fileprivate(set) var durations = Histogram()
        fileprivate(set) var tallies: [RequestKind: Tally] = [:]
        /// Watches and streams under way.
        fileprivate(set) var longRunning: [RequestKind: Int] = [:]
    }

    let kinds = RequestKinds()
    private let box = NIOLockedValueBox(Counts())

    package init() {}

    package var counts: Counts { box.withLockedValue { $0 } }

    /// Counts a request from its arrival; whoever answers it ends the visit.
    package func begin(_ request: APIRequest, at now: Instant) -> Visit {
        let kind = kinds.kind(of: request)
        if kind.isLongRunning {
            box.withLockedValue { $0.longRunning[kind, default: 0] += 1 }
        }
        return Visit(meter: self, method: request.method, kind: kind, since: now)
    }

    private func end(_ visit: Visit, code: Int?, at now: Instant) {
        let seconds = (now - visit.since).seconds
        box.withLockedValue { counts in
            if visit.kind.isLongRunning {
                let rest = counts.longRunning[visit.kind, default: 1] - 1
                counts.longRunning[visit.kind] = rest == 0 ? nil : rest
            }
            guard let code else { return }
            counts.answers[Answer(method: visit.method.rawValue, code: code), default: 0] += 1
            if !visit.kind.isLongRunning { counts.durations.note(seconds: seconds) }
            // Who may do nothing must not be able to fill the list of kinds, so only what is served
            // makes one.
            let isKnown = code < 400 || counts.tallies[visit.kind] != nil
            let kind = isKnown ? visit.kind : visit.kind.withoutSubject
            counts.tallies[kind, default: Tally()].note(code: code, seconds: seconds)
        }
    }
}
