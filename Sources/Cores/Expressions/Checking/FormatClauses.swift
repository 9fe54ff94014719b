/// Checks a literal format string against a literal list of arguments (cel-go's
/// `ext/formatting.go`).
enum FormatClauses {
    /// Nil when each clause has an argument of a type that it can format, and none is left over.
    static func fault(in form: String, for arguments: [ExpressionType]) -> String? {
        var rest: ArraySlice<Unicode.Scalar> = Array(form.unicodeScalars)[...]
        var count: Int = 0
        while let scalar = rest.popFirst() {
            guard scalar == "%" else { continue }
            if rest.first == "." { rest = rest.dropFirst().drop { ("0"..."9").contains($0) } }
            guard let letter = rest.popFirst() else { return "unexpected end of string" }
            guard letter != "%" else { continue }
            guard count < arguments.count else { return "index \(count) out of range" }
            guard let names = typeNames(of: letter) else {
                return "could not parse formatting clause: "
                    + "unrecognized formatting clause \"\(letter)\""
            }
            let type: ExpressionType = arguments[count]
            guard type.isOpen || names.contains(type.name) else {
                return "error during formatting: %\(letter) cannot be used on \(type)"
            }
            count += 1
        }
        guard count < arguments.count else { return nil }
        return "too many arguments supplied to string.format "
            + "(expected \(count), got \(arguments.count))"
    }

    private static func typeNames(of letter: Unicode.Scalar) -> [String]? {
        switch letter {
        case "d", "o": ["int", "uint"]
        case "b": ["int", "uint", "bool"]
        case "x", "X": ["int", "uint", "string", "bytes"]
        case "e", "f": ["double", "string"]
        case "s":
            [
                "int", "uint", "double", "bool", "string", "bytes", "timestamp", "duration", "list",
                "map", "type", "null",
            ]
        default: nil
        }
    }
}
