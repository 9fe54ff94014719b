/// A path that stays below the directory in which it starts, unless a symbolic link leads out.
/// Paths from API objects reach the file system only as this type.
public struct RelativePath: Hashable, Sendable, CustomStringConvertible {
    public enum Fault: String, Error, Sendable {
        case absolute = "must be a relative path"
        case parent = "must not contain '..'"
        case nul = "must not contain a NUL character"
        case tooLong = "must be no more than 4096 bytes"
    }

    private let text: ExactText

    /// Empty components and `.` are dropped. No component at all names the directory itself.
    public init(validating path: String) throws(Fault) {
        guard !path.hasBytePrefix("/") else { throw .absolute }
        guard !path.containsNUL else { throw .nul }
        guard path.utf8.count <= 4_096 else { throw .tooLong }
        let components: [Substring] = path.splitBytes(separator: "/").filter { $0 != "." }
        guard !components.contains("..") else { throw .parent }
        text = ExactText(components.joined(separator: "/"))
    }

    /// An absolute path, as one below the root directory.
    public init(fromRoot path: String) throws(Fault) {
        try self.init(validating: "./" + path)
    }

    public var description: String { text.text }
    public var isEmpty: Bool { description.isEmpty }
    public var components: [String] { description.splitBytes(separator: "/").map(String.init) }

    /// Whether a file of a ConfigMap, Secret or projected volume may have it. Names that start with
    /// two dots are the kubelet's own.
    public var isForVolumeFile: Bool { !isEmpty && !description.hasBytePrefix("..") }
}

extension RelativePath: ExpressibleByStringLiteral {
    public init(stringLiteral literal: StaticString) {
        guard let path = try? RelativePath(validating: literal.description) else {
            preconditionFailure("not a relative path: \(literal)")
        }
        self = path
    }
}
