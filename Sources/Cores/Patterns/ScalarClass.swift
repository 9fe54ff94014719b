/// A set of Unicode scalars, such as `[a-z\pL]`.
struct ScalarClass: Sendable {
    typealias Ranges = [ClosedRange<UInt32>]

    /// One bit for each ASCII character.
    struct ASCII: Sendable {
        fileprivate var low: UInt64 = 0
        fileprivate var high: UInt64 = 0

        func contains(_ character: UInt32) -> Bool {
            (character < 64 ? low : high) >> (character & 63) & 1 != 0
        }
    }

    static let last: UInt32 = 0x10FFFF

    /// Those of its scalars that most texts have.
    private(set) var ascii = ASCII()
    /// In order, with gaps between them.
    private let ranges: Ranges
    private let categories: Set<Unicode.GeneralCategory>
    private let isNegated: Bool

    init(
        _ ranges: Ranges, categories: Set<Unicode.GeneralCategory> = [], isNegated: Bool = false
    ) {
        self.ranges = Self.merged(ranges)
        self.categories = categories
        self.isNegated = isNegated
        for scalar in UInt32(0)..<64 {
            if contains(scalar) { ascii.low |= 1 << scalar }
            if contains(scalar + 64) { ascii.high |= 1 << scalar }
        }
    }

    /// False for what is no scalar.
    func contains(_ value: UInt32) -> Bool {
        guard let scalar = Unicode.Scalar(value) else { return false }
        return isNegated != (isInRanges(value) || isInCategories(scalar))
    }

    private func isInCategories(_ scalar: Unicode.Scalar) -> Bool {
        !categories.isEmpty && categories.contains(scalar.properties.generalCategory)
    }

    private func isInRanges(_ scalar: UInt32) -> Bool {
        var (low, high) = (0, ranges.count)
        while low < high {
            let middle = (low + high) / 2
            if ranges[middle].upperBound < scalar { low = middle + 1 } else { high = middle }
        }
        return low < ranges.count && ranges[low].contains(scalar)
    }

    // MARK: - Ranges

    /// In order, and as few as possible.
    static func merged(_ ranges: Ranges) -> Ranges {
        var merged: Ranges = []
        for range in ranges.sorted(by: { $0.lowerBound < $1.lowerBound }) {
            if let previous = merged.last, range.lowerBound <= previous.upperBound + 1 {
                let end = max(previous.upperBound, range.upperBound)
                merged[merged.count - 1] = previous.lowerBound...end
            } else {
                merged.append(range)
            }
        }
        return merged
    }

    /// What lies between ranges that are in order.
    static func gaps(between ranges: Ranges) -> Ranges {
        var gaps: Ranges = []
        var start: UInt32 = 0
        for range in ranges {
            if start < range.lowerBound { gaps.append(start...range.lowerBound - 1) }
            start = range.upperBound + 1
        }
        if start <= last { gaps.append(start...last) }
        return gaps
    }
}
