import Base

/// One part of a history, walked from its first call to its last answer.
struct LinearizabilityWalk {
    private struct Event {
        var operation: Int
        var isEnd: Bool
        var position: Int
    }

    private let operations: [RecordedOperation]
    private let limits: Linearizability.Limits
    private var events: [Event] = []

    init(_ operations: [RecordedOperation], limits: Linearizability.Limits) {
        self.operations = operations
        self.limits = limits
        for (number, operation) in operations.enumerated() {
            events.append(Event(operation: number, isEnd: false, position: operation.begin))
            if let end = operation.end {
                events.append(Event(operation: number, isEnd: true, position: end))
            }
        }
        events.sort { $0.position < $1.position }
    }

    /// Whether a thrifty search comes to the end. When it does not, there may be an order still.
    func findsOrder(allowing allowance: Int) -> Bool {
        var search = LinearizabilitySearch(operations, limits: limits, allowance: allowance)
        for event in events {
            if !event.isEnd {
                search.begin(event.operation)
            } else if !search.end(event.operation) {
                return false
            }
            if search.isUndecided { return false }
        }
        return true
    }

    func run() -> LinearizabilityVerdict {
        var search = LinearizabilitySearch(operations, limits: limits)
        // Where no answer is outstanding, what comes later needs nothing that came before
        // but the states that are possible there.
        var quiet = 0
        for (number, event) in events.enumerated() {
            if event.isEnd {
                guard search.end(event.operation) else {
                    let start = possibilities(before: quiet)
                    return .violation(excerpt(quiet...number, from: start, event.operation))
                }
                if search.isQuiet { quiet = number + 1 }
            } else {
                search.begin(event.operation)
            }
            if search.isUndecided { return .undecided(1) }
        }
        return .linearizable
    }

    /// What was possible before an event: looked for anew, as to keep it would copy it.
    private func possibilities(before event: Int) -> LinearizabilitySearch {
        var search = LinearizabilitySearch(operations, limits: limits)
        for event in events[..<event] {
            if event.isEnd {
                _ = search.end(event.operation)
            } else {
                search.begin(event.operation)
            }
        }
        return search
    }

    // MARK: For a person to read

    /// The possible states before, the operations that matter, and the answer that none of them
    /// explains.
    private func excerpt(
        _ range: ClosedRange<Int>, from start: LinearizabilitySearch, _ failed: Int
    ) -> [String] {
        var isLeftOut: Set<Int> = []
        var shown = start.openOperations
        for event in events[range] where !event.isEnd { shown.append(event.operation) }
        // Without an operation that writes nothing there is only more freedom, so what still
        // cannot be explained without it never could.
        for number in shown where number != failed && start.isReading(number) {
            let without = isLeftOut.union([number])
            if firstFailure(range, from: start, without: without) == failed {
                isLeftOut = without
            }
        }
        var lines = ["no order explains the last answer; possible before:"]
        lines += start.statesInWords.prefix(4).map { "  " + $0 }
        let kept = shown.filter { !isLeftOut.contains($0) && $0 != failed }
        lines += kept.map { "  " + operations[$0].words }
        return lines + ["  " + operations[failed].words]
    }

    private func firstFailure(
        _ range: ClosedRange<Int>, from start: LinearizabilitySearch, without: Set<Int>
    ) -> Int? {
        var search = start
        for event in events[range] where !without.contains(event.operation) {
            if event.isEnd {
                if !search.end(event.operation) { return event.operation }
            } else {
                search.begin(event.operation)
            }
            if search.isUndecided { return nil }
        }
        return nil
    }
}
