import Base

/// A format that Kubernetes has a name for, and what is wrong with a text that does not have it.
package enum NamedFormat: String, CaseIterable, Sendable {
    case dns1123Label, dns1123Subdomain, dns1035Label, qualifiedName, dns1123LabelPrefix
    case dns1123SubdomainPrefix, dns1035LabelPrefix, labelValue, uri, uuid, byte, date, datetime

    /// What is wrong with a text; empty when it has the format.
    func faults(in text: String) -> [String] {
        switch self {
        case .dns1123Label: Self.faults(ofLabel: text)
        case .dns1123LabelPrefix: Self.faults(ofLabel: Self.completed(text))
        case .dns1123Subdomain: Self.faults(ofSubdomain: text)
        case .dns1123SubdomainPrefix: Self.faults(ofSubdomain: Self.completed(text))
        case .dns1035Label: Self.faults(ofLetterLabel: text)
        case .dns1035LabelPrefix: Self.faults(ofLetterLabel: Self.completed(text))
        case .qualifiedName: Self.faults(ofQualifiedName: text)
        case .labelValue:
            Self.faults(
                text, max: 63, isRight: text.isEmpty || Self.isName(text),
                "a valid label must be an empty string or consist of alphanumeric characters, "
                    + "'-', '_' or '.', and must start and end with an alphanumeric character",
                examples: ["MyValue", "my_value", "12345"], "(\(Self.name))?")
        case .uri: WebAddress.isValid(text) ? [] : [WebAddress.fault(of: text)]
        case .uuid: TextFormat.uuid.fits(text) ? [] : ["does not match the UUID format"]
        case .byte: TextFormat.byte.fits(text) ? [] : ["invalid base64"]
        case .date: TextFormat.date.fits(text) ? [] : ["invalid date"]
        case .datetime: TextFormat.datetime.fits(text) ? [] : ["invalid datetime"]
        }
    }

    // MARK: - Names

    private static let label = "[a-z0-9]([-a-z0-9]*[a-z0-9])?"
    private static let name = "([A-Za-z0-9][-A-Za-z0-9_.]*)?[A-Za-z0-9]"

    /// Kubernetes writes two spaces between examples.
    private static func faults(
        _ text: String, max: Int, isRight: Bool, _ reason: String, examples: [String],
        _ pattern: String
    ) -> [String] {
        let list = examples.map { "'\($0)', " }.joined(separator: " or ")
        return (text.utf8.count > max ? ["must be no more than \(max) bytes"] : [])
            + (isRight
                ? [] : ["\(reason) (e.g. \(list)regex used for validation is '\(pattern)')"])
    }

    private static func faults(ofLabel text: String) -> [String] {
        // What is a subdomain and no label has dots.
        let hasDots = !isLabel(text[...]) && isSubdomain(text)
        let faults = faults(
            text, max: 63, isRight: isLabel(text[...]) || hasDots,
            "a lowercase RFC 1123 label must consist of lower case alphanumeric characters or '-', "
                + "and must start and end with an alphanumeric character",
            examples: ["my-name", "123-abc"], label)
        return hasDots ? faults + ["must not contain dots"] : faults
    }

    private static func faults(ofSubdomain text: String) -> [String] {
        faults(
            text, max: 253, isRight: isSubdomain(text),
            "a lowercase RFC 1123 subdomain must consist of lower case alphanumeric characters, "
                + "'-' or '.', and must start and end with an alphanumeric character",
            examples: ["example.com"], "\(label)(\\.\(label))*")
    }

    private static func faults(ofLetterLabel text: String) -> [String] {
        faults(
            text, max: 63,
            isRight: isLabel(text[...]) && !(text.utf8.first.map(Scanner.isDigit) ?? true),
            "a DNS-1035 label must consist of lower case alphanumeric characters or '-', start "
                + "with an alphabetic character, and end with an alphanumeric character",
            examples: ["my-name", "abc-123"], "[a-z]([-a-z0-9]*[a-z0-9])?")
    }

    private static func faults(ofQualifiedName text: String) -> [String] {
        let parts = text.splitBytes(separator: "/", omittingEmptySubsequences: false).map(
            String.init)
        let name = parts.count > 2 ? "" : parts[parts.count - 1]
        var faults = faults(
            name, max: 63, isRight: isName(name),
            "must consist of alphanumeric characters, '-', '_' or '.', and must start and end with "
                + "an alphanumeric character",
            examples: ["MyName", "my.name", "123-abc"], Self.name)
        guard parts.count <= 2 else {
            return faults.map {
                "a qualified name \($0) with an optional DNS subdomain prefix and '/' "
                    + "(e.g. 'example.com/MyName')"
            }
        }
        if name.isEmpty { faults.insert("must be non-empty", at: 0) }
        faults = faults.map { "name part " + $0 }
        guard parts.count == 2 else { return faults }
        let ofPrefix = parts[0].isEmpty ? ["must be non-empty"] : Self.faults(ofSubdomain: parts[0])
        return ofPrefix.map { "prefix part " + $0 } + faults
    }

    // MARK: - Shapes

    /// A prefix may end with what stands inside a name only.
    private static func completed(_ text: String) -> String {
        text.utf8.count > 1 && text.hasByteSuffix("-") ? text.dropLastBytes(2) + "a" : text
    }

    private static func isLabel(_ text: Substring) -> Bool {
        let bytes = text.utf8
        return !bytes.isEmpty && bytes.first != 45 && bytes.last != 45
            && bytes.allSatisfy { (97...122).contains($0) || Scanner.isDigit($0) || $0 == 45 }
    }

    private static func isSubdomain(_ text: String) -> Bool {
        text.splitBytes(separator: ".", omittingEmptySubsequences: false).allSatisfy(isLabel)
    }

    private static func isName(_ text: String) -> Bool {
        func isInner(_ byte: UInt8) -> Bool {
            Scanner.isLetter(byte) || Scanner.isDigit(byte) || byte == 45 || byte == 46
        }
        func isOuter(_ byte: UInt8) -> Bool { isInner(byte) && ![45, 46, 95].contains(byte) }
        let bytes = text.utf8
        guard let first = bytes.first, let last = bytes.last else { return false }
        return isOuter(first) && isOuter(last) && bytes.allSatisfy(isInner)
    }
}
