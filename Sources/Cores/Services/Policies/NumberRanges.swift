/// Numbers as ranges that neither overlap nor touch, in their order: the kernel takes no others.
struct NumberRanges: Hashable {
    private(set) var ranges: [ClosedRange<UInt32>] = []

    init(_ given: [ClosedRange<UInt32>]) {
        for range in given.sorted(by: { $0.lowerBound < $1.lowerBound }) {
            guard let last = ranges.last, UInt64(range.lowerBound) <= UInt64(last.upperBound) + 1
            else {
                ranges.append(range)
                continue
            }
            ranges[ranges.count - 1] =
                last.lowerBound...max(last.upperBound, range.upperBound)
        }
    }

    /// What is left of a range without others.
    static func subtracting(
        _ others: [ClosedRange<UInt32>], from range: ClosedRange<UInt32>
    ) -> [ClosedRange<UInt32>] {
        var left: [ClosedRange<UInt32>] = []
        var next = range.lowerBound
        for other in NumberRanges(others).ranges where other.overlaps(range) {
            if other.lowerBound > next { left.append(next...(other.lowerBound - 1)) }
            guard other.upperBound < range.upperBound else { return left }
            next = other.upperBound + 1
        }
        return left + [next...range.upperBound]
    }

    /// As elements of a set of `nft`.
    func text(_ number: (UInt32) -> String) -> String {
        let parts = ranges.map { range in
            range.count == 1
                ? number(range.lowerBound)
                : "\(number(range.lowerBound))-\(number(range.upperBound))"
        }
        return "{ " + parts.joined(separator: ", ") + " }"
    }
}
