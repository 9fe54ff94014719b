extension String {
    /// With JSON's escapes in place of what a terminal would act on: control characters, and those
    /// that change the direction of text. Workers and tenants choose much of what commands print.
    package var escapedForTerminal: String {
        var result: String = ""
        for scalar in unicodeScalars {
            switch scalar.value {
            case ..<0x20, 0x7F...0x9F, 0x2028...0x202E, 0x2066...0x2069:
                let digits: String = String(scalar.value, radix: 16)
                result += "\\u" + String(repeating: "0", count: 4 - digits.utf8.count) + digits
            default: result.unicodeScalars.append(scalar)
            }
        }
        return result
    }

    /// The same for each line. Indented JSON keeps its meaning.
    package var linesEscapedForTerminal: String {
        splitBytes(separator: "\n", omittingEmptySubsequences: false)
            .map { String($0).escapedForTerminal }.joined(separator: "\n")
    }
}
