extension JSON {
    /// Deeper lines stand no further in: a document of many deep ones would grow beyond measure.
    private static let indentedLevelsMax = 50

    /// A document's text over several lines, as people read it: two spaces for each level. One that
    /// would be many times as long stays as it is.
    public static func indented(_ text: [UInt8]) -> [UInt8] {
        var output: [UInt8] = []
        output.reserveCapacity(text.count * 2)
        var depth = 0
        var isString = false
        var isEscaped = false
        func beginLine() {
            output.append(UInt8(ascii: "\n"))
            let count = min(depth, indentedLevelsMax) * 2
            output.append(contentsOf: repeatElement(UInt8(ascii: " "), count: count))
        }
        let countMax = 65_536 + 8 * text.count
        for byte in text {
            guard output.count < countMax else { return text }
            if isString {
                output.append(byte)
                isString = isEscaped || byte != UInt8(ascii: "\"")
                isEscaped = !isEscaped && byte == UInt8(ascii: "\\")
                continue
            }
            switch byte {
            case UInt8(ascii: " "), UInt8(ascii: "\n"), UInt8(ascii: "\r"), UInt8(ascii: "\t"):
                continue
            case UInt8(ascii: "}"), UInt8(ascii: "]"):
                depth = max(0, depth - 1)
                // What is empty stays on its line.
                if output.last != UInt8(ascii: "{"), output.last != UInt8(ascii: "[") {
                    beginLine()
                }
            default:
                if output.last == UInt8(ascii: "{") || output.last == UInt8(ascii: "[") {
                    beginLine()
                }
            }
            output.append(byte)
            switch byte {
            case UInt8(ascii: "\""): isString = true
            case UInt8(ascii: "{"), UInt8(ascii: "["): depth += 1
            case UInt8(ascii: ","): beginLine()
            case UInt8(ascii: ":"): output.append(UInt8(ascii: " "))
            default: break
            }
        }
        return output
    }
}
