/// Which scalars `(?i)` takes for the same: those of Unicode's simple case folding.
enum CaseFolding {
    /// Scalars that differ in case only, in order of the first member of each pair: `K` stands
    /// beside `k`, and beside the sign for Kelvin.
    private static let pairs: [(scalar: UInt32, other: UInt32)] = {
        // No scalar outside of this range has cases.
        let candidates = (UInt32(0x41)...0x1E943).lazy.compactMap(Unicode.Scalar.init)
            .filter(\.properties.changesWhenCaseMapped)
        let orbits = Dictionary(grouping: candidates, by: folded)
        return orbits.values.flatMap { orbit in
            orbit.flatMap { scalar in
                orbit.filter { $0 != scalar }.map { (scalar.value, $0.value) }
            }
        }.sorted { $0 < $1 }
    }()

    /// Mappings to several scalars do not count, and neither does that of the dotless i.
    private static func folded(_ scalar: Unicode.Scalar) -> Unicode.Scalar {
        guard scalar != "\u{131}" else { return scalar }
        let upper = single(scalar.properties.uppercaseMapping) ?? scalar
        return single(upper.properties.lowercaseMapping) ?? upper
    }

    private static func single(_ text: String) -> Unicode.Scalar? {
        text.unicodeScalars.count == 1 ? text.unicodeScalars.first : nil
    }

    /// What differs from a scalar of the range in case only.
    static func equivalents(of range: ClosedRange<UInt32>) -> ScalarClass.Ranges {
        var (low, high) = (0, pairs.count)
        while low < high {
            let middle = (low + high) / 2
            if pairs[middle].scalar < range.lowerBound { low = middle + 1 } else { high = middle }
        }
        return pairs[low...].prefix { $0.scalar <= range.upperBound }.map { $0.other...$0.other }
    }
}
