import APISchema
import Base
import JSON

/// The formats of texts that schemas ask for and that are judged
/// (`kube-openapi/pkg/validation/strfmt`); others are for people to read.
package enum TextFormat: String {
    case byte, cidr, date, ipv4, ipv6, mac, uuid
    case dateTime = "date-time"

    func fits(_ text: String) -> Bool {
        switch self {
        case .byte: Base64.firstInvalidOffset(text) == nil
        case .cidr: AddressBlock(text) != nil
        case .date: text.utf8.count == 10 && TimeText.isValid(text + "T00:00:00Z")
        case .dateTime: TimeText.isValid(text)
        case .ipv4: IPv4Address(text) != nil
        case .ipv6: IPText.isIPv6(text)
        case .mac: Self.isMachineAddress(text)
        case .uuid: Self.isUUID(text)
        }
    }

    private static func isMachineAddress(_ text: String) -> Bool {
        let parts = text.split(omittingEmptySubsequences: false) { $0 == ":" || $0 == "-" }
        return parts.count == 6 && parts.allSatisfy { $0.utf8.count == 2 && isHexadecimal($0) }
            || text.splitBytes(separator: ".").count == 3
    }

    /// The dashes may be left out.
    private static func isUUID(_ text: String) -> Bool {
        let digits = text.filter { $0 != "-" }
        return digits.utf8.count == 32 && isHexadecimal(digits[...])
    }

    private static func isHexadecimal(_ text: Substring) -> Bool {
        text.allSatisfy { $0.isASCII && $0.isHexDigit }
    }
}
