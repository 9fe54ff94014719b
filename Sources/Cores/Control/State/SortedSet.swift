/// A set that iterates in order, so that a reader neither sorts it nor visits more than it needs.
package struct SortedSet<Element: Comparable & Sendable>: Sendable {
    /// An insertion moves at most this many elements.
    private static var runMax: Int { 128 }

    /// Each is sorted, is not empty, and precedes the next.
    private var runs: [[Element]] = []
    package private(set) var count: Int = 0

    package init() {}

    package var isEmpty: Bool { runs.isEmpty }

    var first: Element? { runs.first?.first }

    package mutating func insert(_ element: Element) {
        guard !isEmpty else {
            (runs, count) = ([[element]], 1)
            return
        }
        let (run, place, isFound): (Int, Int, Bool) = locate(element)
        guard !isFound else { return }
        runs[run].insert(element, at: place)
        count += 1
        guard runs[run].count > Self.runMax else { return }
        let half: Int = Self.runMax / 2
        runs.insert(Array(runs[run][half...]), at: run + 1)
        runs[run] = Array(runs[run][..<half])
    }

    package mutating func remove(_ element: Element) {
        guard !isEmpty, case (let run, let place, true) = locate(element) else { return }
        runs[run].remove(at: place)
        count -= 1
        if runs[run].isEmpty { runs.remove(at: run) }
    }

    /// The elements that follow one, which need not be in the set.
    package func elements(after element: Element?) -> some Sequence<Element> {
        var (run, place): (Int, Int) = (0, 0)
        if let element, !isEmpty, case let found = locate(element) {
            (run, place) = (found.run, found.place + (found.isFound ? 1 : 0))
        }
        return runs[run...].joined().dropFirst(place)
    }

    /// Where the element is, or belongs. The set must not be empty.
    private func locate(_ element: Element) -> (run: Int, place: Int, isFound: Bool) {
        let run: Int = Self.search(below: runs.count - 1) { element < runs[$0 + 1][0] }
        let place: Int = Self.search(below: runs[run].count) { !(runs[run][$0] < element) }
        return (run, place, place < runs[run].count && runs[run][place] == element)
    }

    /// The first number from which on the condition holds, or `end`.
    private static func search(below end: Int, where holds: (Int) -> Bool) -> Int {
        var (low, high): (Int, Int) = (0, end)
        while low < high {
            let middle: Int = (low + high) / 2
            if holds(middle) { high = middle } else { low = middle + 1 }
        }
        return low
    }
}

extension SortedSet: Sequence {
    package var underestimatedCount: Int { count }

    package func makeIterator() -> FlattenSequence<[[Element]]>.Iterator {
        runs.joined().makeIterator()
    }
}
