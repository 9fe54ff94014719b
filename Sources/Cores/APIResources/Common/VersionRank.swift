/// The order in which clients prefer versions: v2, v1, v1beta1, v1alpha1, and last those with
/// other names (`k8s.io/apimachinery/pkg/version`).
package struct VersionRank: Comparable {
    private enum Stage: Int {
        case stable, beta, alpha, other
    }

    private var stage: Stage = .other
    private var major: Int = 0
    private var minor: Int = 0
    private let name: String

    package init(_ name: String) {
        self.name = name
        guard name.first == "v" else { return }
        let digits: Substring = name.dropFirst().prefix { $0.isASCII && $0.isNumber }
        let rest: Substring = name.dropFirst(1 + digits.count)
        let word: Substring = rest.prefix { $0.isLetter }
        guard let major = Int(digits),
            let stage: Stage = ["": .stable, "beta": .beta, "alpha": .alpha][String(word)]
        else { return }
        let minor: Int? = Int(rest.dropFirst(word.count))
        guard rest.isEmpty || minor != nil else { return }
        self.stage = stage
        self.major = major
        self.minor = minor ?? 0
    }

    package static func < (left: VersionRank, right: VersionRank) -> Bool {
        if left.stage != right.stage { return left.stage.rawValue < right.stage.rawValue }
        if left.stage == .other { return left.name < right.name }
        return (right.major, right.minor) < (left.major, left.minor)
    }
}
