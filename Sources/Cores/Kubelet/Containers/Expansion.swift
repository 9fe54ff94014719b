/// The `$(NAME)` references of the commands, arguments and variables of one container.
///
/// Variables may refer to variables, so a few lines could become more text than a machine holds.
/// What the kernel would not take of a process anyway (`execve(2)`) is refused here.
struct Expansion {
    private var bytesLeft = 6 * 1_024 * 1_024

    /// Replaces `$(NAME)` by the value of a known name and leaves an unknown one as it stands;
    /// `$$` is one dollar sign (`third_party/forked/golang/expansion`). A value may be no text.
    mutating func expand(
        _ text: String, bytes value: (String) -> [UInt8]?
    ) throws(ConfigurationError) -> [UInt8] {
        let bytes = Array(text.utf8)
        // None is looked for behind the last one, however many brackets are open.
        let lastClosing = bytes.lastIndex(of: Self.closing) ?? 0
        var result: [UInt8] = []
        var position = 0
        while position < bytes.count, result.count <= bytesLeft {
            let byte = bytes[position]
            position += 1
            guard byte == Self.dollar, position < bytes.count else {
                result.append(byte)
                continue
            }
            let next = bytes[position]
            if next == Self.dollar {
                result.append(next)
                position += 1
            } else if next == Self.opening, position < lastClosing,
                let end = bytes[position...].firstIndex(of: Self.closing)
            {
                let name = String(decoding: bytes[position + 1..<end], as: UTF8.self)
                result.append(contentsOf: value(name) ?? Array("$(\(name))".utf8))
                position = end + 1
            } else {
                result.append(byte)
            }
        }
        return try admit(result)
    }

    mutating func expand(
        _ text: String, _ value: (String) -> String?
    ) throws(ConfigurationError) -> String {
        let bytes = try expand(text, bytes: { name in value(name).map { Array($0.utf8) } })
        return String(decoding: bytes, as: UTF8.self)
    }

    /// Counts a value that is taken as it stands.
    mutating func admit(_ bytes: [UInt8]) throws(ConfigurationError) -> [UInt8] {
        bytesLeft -= bytes.count
        guard bytesLeft >= 0 else { throw ConfigurationError("argument list too long") }
        return bytes
    }

    mutating func expand(
        _ texts: [String], _ value: (String) -> String?
    ) throws(ConfigurationError) -> [String] {
        var result: [String] = []
        for text in texts { result.append(try expand(text, value)) }
        return result
    }

    private static let dollar = UInt8(ascii: "$")
    private static let opening = UInt8(ascii: "(")
    private static let closing = UInt8(ascii: ")")
}
