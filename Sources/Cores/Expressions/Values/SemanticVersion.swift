import Base

/// A version as semver.org defines it. What was built of it is read and forgotten, because it
/// matters to no comparison (§10).
package struct SemanticVersion: Hashable, Sendable {
    private enum Identifier: Hashable {
        case number(UInt64)
        case text(String)
    }

    /// Major, minor and patch.
    let numbers: [UInt64]
    private let preRelease: [Identifier]

    /// - Parameter isTolerant: allows a `v` in front, zeros in front and fewer than three numbers.
    init?(_ text: String, isTolerant: Bool = false) {
        guard let text = isTolerant ? Self.normalized(text) : text else { return nil }
        let parts = text.splitBytes(separator: "+", maxSplits: 1, omittingEmptySubsequences: false)
        let version = parts[0].splitBytes(
            separator: "-", maxSplits: 1, omittingEmptySubsequences: false)
        let numbers = version[0].splitBytes(separator: ".", omittingEmptySubsequences: false)
            .compactMap(Self.number)
        let dots = version[0].count { $0 == "." }
        guard numbers.count == 3, dots == 2 else { return nil }
        self.numbers = numbers
        var identifiers: [Identifier] = []
        for word in version.dropFirst().flatMap(Self.words) {
            guard Self.isWord(word) else { return nil }
            let isNumber = word.utf8.allSatisfy { (48...57).contains($0) }
            guard isNumber else {
                identifiers.append(.text(String(word)))
                continue
            }
            guard let number = Self.number(word) else { return nil }
            identifiers.append(.number(number))
        }
        preRelease = identifiers
        guard parts.dropFirst().flatMap(Self.words).allSatisfy(Self.isWord) else { return nil }
    }

    private static func words(_ text: Substring) -> [Substring] {
        text.splitBytes(separator: ".", omittingEmptySubsequences: false)
    }

    private static func isWord(_ text: Substring) -> Bool {
        !text.isEmpty
            && text.utf8.allSatisfy {
                Scanner.isDigit($0) || Scanner.isLetter($0) && $0 != 95 || $0 == 45
            }
    }

    /// Without a sign, and without zeros in front.
    private static func number(_ text: Substring) -> UInt64? {
        guard let number = UInt64(text), String(number) == text else { return nil }
        return number
    }

    private static func normalized(_ text: String) -> String? {
        let text = text.hasBytePrefix("v") ? text.dropFirstBytes() : text[...]
        var parts = text.splitBytes(separator: ".", maxSplits: 2, omittingEmptySubsequences: false)
            .map { part in
                let rest = part.drop { $0 == "0" }
                let isShort = part.isEmpty || rest.first.map { $0.isASCII && $0.isNumber } ?? false
                return isShort ? String(rest) : "0" + rest
            }
        guard parts.count == 3 || !text.contains(where: { "+-".contains($0) }) else { return nil }
        while parts.count < 3 { parts.append("0") }
        return parts.joined(separator: ".")
    }

    func order(to other: SemanticVersion) -> ValueOrder {
        for (left, right) in zip(numbers, other.numbers) where left != right {
            return ValueOrder(left, right)
        }
        if preRelease.isEmpty || other.preRelease.isEmpty {
            return ValueOrder(preRelease.isEmpty ? 1 : 0, other.preRelease.isEmpty ? 1 : 0)
        }
        for (left, right) in zip(preRelease, other.preRelease) where left != right {
            return switch (left, right) {
            case (.number(let left), .number(let right)): ValueOrder(left, right)
            case (.text(let left), .text(let right)): ValueOrder(left, right)
            case (.number, .text): .less
            case (.text, .number): .greater
            }
        }
        return ValueOrder(preRelease.count, other.preRelease.count)
    }
}
