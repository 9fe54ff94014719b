/// Base64 with padding (RFC 4648 §4), the form of a Secret's `data`.
public enum Base64 {
    private static let alphabet = Array(
        "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/".utf8)

    public static func encode(_ bytes: some Collection<UInt8>) -> String {
        var text: [UInt8] = []
        text.reserveCapacity((bytes.count + 2) / 3 * 4)
        var pending: UInt32 = 0
        var count = 0
        for byte in bytes {
            pending = pending << 8 | UInt32(byte)
            count += 1
            if count == 3 {
                for shift in [18, 12, 6, 0] as [UInt32] {
                    text.append(alphabet[Int(pending >> shift & 63)])
                }
                pending = 0
                count = 0
            }
        }
        if count == 1 {
            text.append(alphabet[Int(pending >> 2 & 63)])
            text.append(alphabet[Int(pending << 4 & 63)])
            text += Array("==".utf8)
        } else if count == 2 {
            text.append(alphabet[Int(pending >> 10 & 63)])
            text.append(alphabet[Int(pending >> 4 & 63)])
            text.append(alphabet[Int(pending << 2 & 63)])
            text += Array("=".utf8)
        }
        return String(decoding: text, as: UTF8.self)
    }

    /// Nil when the text is not Base64; line breaks are passed over.
    public static func decode(_ text: String) -> [UInt8]? {
        var text: String = text
        return text.withUTF8(decode(bytes:))
    }

    /// By byte; negative for one that is no digit.
    private static let values: [Int32] = (0...UInt8.max).map { value(of: $0).map(Int32.init) ?? -1 }

    /// The bytes of the whole groups of four digits with which the text begins.
    private static func decodeGroups(_ text: UnsafeBufferPointer<UInt8>) -> [UInt8] {
        let values: [Int32] = values
        return Array(unsafeUninitializedCapacity: text.count / 4 * 3) { output, count in
            var (read, written): (Int, Int) = (0, 0)
            while read &+ 4 <= text.count {
                let high: Int32 = values[Int(text[read])] << 6 | values[Int(text[read &+ 1])]
                let low: Int32 = values[Int(text[read &+ 2])] << 6 | values[Int(text[read &+ 3])]
                let bits: Int32 = high << 12 | low
                guard bits >= 0 else { break }
                output[written] = UInt8(truncatingIfNeeded: bits >> 16)
                output[written &+ 1] = UInt8(truncatingIfNeeded: bits >> 8)
                output[written &+ 2] = UInt8(truncatingIfNeeded: bits)
                (read, written) = (read &+ 4, written &+ 3)
            }
            count = written
        }
    }

    public static func decode(bytes text: UnsafeBufferPointer<UInt8>) -> [UInt8]? {
        var result: [UInt8] = decodeGroups(text)
        var bits: UInt32 = 0
        var count = 0
        var padding = 0
        for byte in text[(result.count / 3 * 4)...] {
            if byte == 10 || byte == 13 { continue }
            if byte == UInt8(ascii: "=") {
                padding += 1
                continue
            }
            guard padding == 0, let value = value(of: byte) else { return nil }
            bits = bits << 6 | UInt32(value)
            count += 1
            if count % 4 == 0 {
                result.append(UInt8(truncatingIfNeeded: bits >> 16))
                result.append(UInt8(truncatingIfNeeded: bits >> 8))
                result.append(UInt8(truncatingIfNeeded: bits))
                bits = 0
            }
        }
        guard (count + padding) % 4 == 0, padding <= 2 else { return nil }
        switch count % 4 {
        case 2:
            result.append(UInt8(truncatingIfNeeded: bits >> 4))
        case 3:
            result.append(UInt8(truncatingIfNeeded: bits >> 10))
            result.append(UInt8(truncatingIfNeeded: bits >> 2))
        case 1:
            return nil
        default:
            guard padding == 0 else { return nil }
        }
        return result
    }

    /// Where the text stops being base64, or nil when all of it is.
    public static func firstInvalidOffset(_ text: String) -> Int? {
        var digits = 0
        var padding = 0
        var offset = 0
        for byte in text.utf8 {
            switch byte {
            case UInt8(ascii: "A")...UInt8(ascii: "Z"), UInt8(ascii: "a")...UInt8(ascii: "z"),
                UInt8(ascii: "0")...UInt8(ascii: "9"), UInt8(ascii: "+"), UInt8(ascii: "/"):
                if padding > 0 { return offset }
                digits += 1
            case UInt8(ascii: "="):
                padding += 1
                if padding > 2 || digits % 4 < 2 { return offset }
            case UInt8(ascii: "\n"), UInt8(ascii: "\r"):
                break
            default:
                return offset
            }
            offset += 1
        }
        return (digits + padding) % 4 == 0 ? nil : offset
    }

    /// Whether the text is valid, and has no line breaks.
    public static func isCanonical(_ text: String) -> Bool {
        firstInvalidOffset(text) == nil && !text.utf8.contains { $0 < 32 }
    }

    public static func canonical(_ text: String) -> String {
        String(decoding: text.utf8.filter { $0 >= 32 }, as: UTF8.self)
    }

    /// How many bytes the text stands for.
    public static func decodedCount(_ text: String) -> Int {
        var digits = 0
        for byte in text.utf8 where byte > 32 && byte != UInt8(ascii: "=") { digits += 1 }
        return digits * 3 / 4
    }

    /// In the alphabet for URLs, without padding (RFC 4648 §5).
    public static func encodeForURL(_ bytes: [UInt8]) -> String { swapped(encode(bytes)) }

    public static func decodeFromURL(_ text: String) -> [UInt8]? {
        let digits: String = swapped(text)
        return decode(digits + String(repeating: "=", count: -digits.utf8.count & 3))
    }

    /// Exchanges the digits in which the two alphabets differ, and drops the padding.
    private static func swapped(_ text: String) -> String {
        let pairs: [UInt8] = Array("+-/_".utf8)
        let bytes: [UInt8] = text.utf8.filter { $0 != UInt8(ascii: "=") }.map { byte in
            pairs.firstIndex(of: byte).map { pairs[$0 ^ 1] } ?? byte
        }
        return String(decoding: bytes, as: UTF8.self)
    }

    private static func value(of byte: UInt8) -> UInt8? {
        switch byte {
        case UInt8(ascii: "A")...UInt8(ascii: "Z"): byte - UInt8(ascii: "A")
        case UInt8(ascii: "a")...UInt8(ascii: "z"): byte - UInt8(ascii: "a") + 26
        case UInt8(ascii: "0")...UInt8(ascii: "9"): byte - UInt8(ascii: "0") + 52
        case UInt8(ascii: "+"): 62
        case UInt8(ascii: "/"): 63
        default: nil
        }
    }
}
