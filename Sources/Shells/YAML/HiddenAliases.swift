import Yams

/// Keeps a document's aliases from Yams, which would unfold them before anybody could count what
/// comes of it: thirty lines of aliases of aliases are more nodes than any memory holds, and as a
/// key of a mapping it would visit each of them. Another character stands for the asterisk.
enum HiddenAliases {
    private static let asterisk: Unicode.Scalar = "*"
    /// For private use, and the last that YAML allows.
    private static let mark: Unicode.Scalar = "\u{10FFFD}"
    /// Only the last characters of Unicode have it.
    private static let firstByteOfMark: UInt8 = 0xF4

    static func hide(in yaml: String) -> String {
        guard yaml.utf8.contains(UInt8(ascii: "&")), yaml.utf8.contains(UInt8(ascii: "*")) else {
            return yaml
        }
        return replace(asterisk, with: mark, in: yaml)
    }

    /// The name of the anchor when the scalar is an alias.
    static func name(of scalar: Node.Scalar) -> String? {
        guard scalar.style == .plain, scalar.string.unicodeScalars.first == mark else { return nil }
        return String(scalar.string.unicodeScalars.dropFirst())
    }

    /// The text as it was written.
    static func text(of scalar: Node.Scalar) -> String {
        guard scalar.string.utf8.contains(firstByteOfMark) else { return scalar.string }
        return replace(mark, with: asterisk, in: scalar.string)
    }

    private static func replace(
        _ old: Unicode.Scalar, with new: Unicode.Scalar, in text: String
    ) -> String {
        var scalars = String.UnicodeScalarView()
        for scalar in text.unicodeScalars { scalars.append(scalar == old ? new : scalar) }
        return String(scalars)
    }
}
