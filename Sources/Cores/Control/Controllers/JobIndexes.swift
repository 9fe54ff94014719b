import Base

/// Numbers as a Job's status writes them: `1,3-5`. A few letters can name two thousand million of
/// them, and anybody may write a status, so no more than the runs is kept.
struct JobIndexes {
    /// They rise, with a gap between any two.
    private(set) var runs: [ClosedRange<Int>] = []

    /// What is no number below `bound` is passed over.
    init(_ text: String, below bound: Int) {
        self.init(
            text.splitBytes(separator: ",").compactMap { part in
                let ends = part.splitBytes(separator: "-").compactMap { Int($0) }
                guard let first = ends.first, let last = ends.last, first >= 0, first < bound,
                    first <= last
                else { return nil }
                return first...min(last, bound - 1)
            })
    }

    /// - Parameter parts: in any order; they may overlap.
    init(_ parts: [ClosedRange<Int>]) {
        for part in parts.sorted(by: { $0.lowerBound < $1.lowerBound }) {
            if let last = runs.last, part.lowerBound <= last.upperBound + 1 {
                runs[runs.count - 1] = last.lowerBound...max(last.upperBound, part.upperBound)
            } else {
                runs.append(part)
            }
        }
    }

    var count: Int { runs.reduce(0) { $0 + $1.count } }

    /// How many of the numbers are among the others.
    func count(in others: JobIndexes) -> Int {
        var count = 0
        var left = others.runs[...]
        for run in runs {
            left = left.drop { $0.upperBound < run.lowerBound }
            for other in left.prefix(while: { $0.lowerBound <= run.upperBound }) {
                count += other.clamped(to: run).count
            }
        }
        return count
    }

    func contains(_ number: Int) -> Bool {
        let position = position(of: number)
        return position < runs.count && runs[position].contains(number)
    }

    mutating func insert(_ number: Int) {
        guard !contains(number) else { return }
        let position = position(of: number)
        var run = number...number
        var replaced = position..<position
        if position < runs.count, runs[position].lowerBound == number + 1 {
            run = number...runs[position].upperBound
            replaced = position..<position + 1
        }
        if position > 0, runs[position - 1].upperBound == number - 1 {
            run = runs[position - 1].lowerBound...run.upperBound
            replaced = position - 1..<replaced.upperBound
        }
        runs.replaceSubrange(replaced, with: [run])
    }

    /// That of the first run that does not end before the number.
    private func position(of number: Int) -> Int {
        var (low, high) = (0, runs.count)
        while low < high {
            let middle = (low + high) / 2
            if runs[middle].upperBound < number { low = middle + 1 } else { high = middle }
        }
        return low
    }

    /// The first numbers that are not here, all of these being below `bound`.
    func missing(below bound: Int, atMost limit: Int) -> [Int] {
        var missing: [Int] = []
        var next = 0
        for run in runs + [bound...bound] where missing.count < limit {
            missing += (next..<run.lowerBound).prefix(limit - missing.count)
            next = run.upperBound + 1
        }
        return missing
    }

    var text: String {
        runs.map { run in
            switch run.count {
            case 1: "\(run.lowerBound)"
            case 2: "\(run.lowerBound),\(run.upperBound)"
            default: "\(run.lowerBound)-\(run.upperBound)"
            }
        }.joined(separator: ",")
    }
}
