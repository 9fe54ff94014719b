import Objects

extension Library {
    mutating func addVersions() {
        add("isSemver") { (text: String) in SemanticVersion(text) != nil }
        add("isSemver") { (text: String, isTolerant: Bool) in
            SemanticVersion(text, isTolerant: isTolerant) != nil
        }
        add("semver") { (text: String) throws(ExpressionFault) in
            try SemanticVersion.read(text, isTolerant: false)
        }
        add("semver") { (text: String, isTolerant: Bool) throws(ExpressionFault) in
            try SemanticVersion.read(text, isTolerant: isTolerant)
        }
        for (position, name) in [".major", ".minor", ".patch"].enumerated() {
            add(name) { (version: SemanticVersion) in
                Int64(truncatingIfNeeded: version.numbers[position])
            }
        }
        add(".isGreaterThan") { (left: SemanticVersion, right: SemanticVersion) in
            left.order(to: right) == .greater
        }
        add(".isLessThan") { (left: SemanticVersion, right: SemanticVersion) in
            left.order(to: right) == .less
        }
        add(".compareTo") { (left: SemanticVersion, right: SemanticVersion) in
            let order = left.order(to: right)
            return Int64(order == .less ? -1 : order == .greater ? 1 : 0)
        }
    }
}

extension SemanticVersion: Operand {
    init?(_ value: ExpressionValue) {
        guard case .semver(let version) = value else { return nil }
        self = version
    }

    var value: ExpressionValue { .semver(self) }

    fileprivate static func read(
        _ text: String, isTolerant: Bool
    ) throws(ExpressionFault) -> SemanticVersion {
        guard let version = SemanticVersion(text, isTolerant: isTolerant) else {
            throw ExpressionFault(.failed, "invalid semantic version \(quotedText(text))")
        }
        return version
    }
}
