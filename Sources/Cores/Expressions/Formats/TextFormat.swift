import APISchema
import Base

/// The string formats that Kubernetes validates in custom resources, with the quirks of
/// `kube-openapi/pkg/validation/strfmt`. Any other format is only documentation.
package enum TextFormat: String {
    case bsonobjectid, byte, cidr, creditcard, date, datetime, duration, email, hexcolor, hostname
    case ipv4, ipv6, isbn, isbn10, isbn13, k8slongname, k8sshortname, mac, rgbcolor, ssn, uri
    case uuid, uuid3, uuid4, uuid5

    /// A megabyte in these formats would occupy the daemon loop for up to a second.
    private static let costly: [TextFormat] = [.duration, .email]
    private static let costlyBytesMax: Int = 4_096

    /// Dashes in the name of a format do not count.
    package init?(named name: String) {
        self.init(rawValue: name.splitBytes(separator: "-").joined())
    }

    package func fits(_ text: String) -> Bool {
        if text.utf8.count > Self.costlyBytesMax, Self.costly.contains(self) { return false }
        return switch self {
        case .bsonobjectid: FormatPatterns.objectID.matches(text)
        case .byte:
            !text.isEmpty && text.utf8.allSatisfy { $0 > 32 }
                && Base64.firstInvalidOffset(text) == nil
        case .cidr: Self.isCIDR(text)
        case .creditcard: Self.isCardNumber(text)
        case .date: text.utf8.count == 10 && TimeText.isValid(text + "T00:00:00Z")
        case .datetime:
            FormatPatterns.dateTime.matches(text)
                && Self.date.fits(String(decoding: text.utf8.prefix(10), as: UTF8.self))
        case .duration: DurationFormat.parse(text) != nil
        case .email: FormatPatterns.email.matches(text)
        case .hexcolor: FormatPatterns.hexColor.matches(text)
        case .hostname:
            text.utf8.count <= 255 && FormatPatterns.hostname.matches(text)
                && text.splitBytes(separator: ".").allSatisfy { $0.utf8.count <= 63 }
        case .ipv4:
            FormatPatterns.ipv4.matches(text) || text.containsBytes(".") && Self.ipv6.fits(text)
        case .ipv6: IPAddress.isIPv6(text)
        case .isbn: Self.isbn10.fits(text) || Self.isbn13.fits(text)
        case .isbn10: Self.isISBN(text, length: 10)
        case .isbn13: Self.isISBN(text, length: 13)
        case .k8slongname: StringFormat.dnsSubdomain.faults(of: text).isEmpty
        case .k8sshortname: StringFormat.dnsLabel.faults(of: text).isEmpty
        case .mac: FormatPatterns.mac.matches(text)
        case .rgbcolor: FormatPatterns.rgbColor.matches(text)
        case .ssn: FormatPatterns.socialSecurityNumber.matches(text)
        case .uri: WebAddress.isValid(text)
        case .uuid: FormatPatterns.uuid.matches(text)
        case .uuid3, .uuid4, .uuid5: Self.uuid.fits(text) && hasVersion(uuid: text)
        }
    }

    /// Kubernetes does not check the variant of version 3.
    private func hasVersion(uuid: String) -> Bool {
        let digits: [UInt8] = uuid.utf8.filter { $0 != UInt8(ascii: "-") }
        return digits.count == 32 && digits[12] == rawValue.utf8.last
            && (self == .uuid3 || "89abAB".utf8.contains(digits[16]))
    }

    private static func isCIDR(_ text: String) -> Bool {
        let address: String = String(text.prefix(beforeByte: "/"))
        let length: Substring = text.suffix(fromByte: "/").dropFirstBytes()
        guard length.utf8.allSatisfy(isDigit), let bits = Int(length) else { return false }
        return bits <= 32 && ipv4.fits(address) || bits <= 128 && ipv6.fits(address)
    }

    /// The number must be of a known issuer, and pass Luhn's check.
    private static func isCardNumber(_ text: String) -> Bool {
        let digits: [UInt8] = text.utf8.filter(isDigit)
        var sum: Int = 0
        for (index, digit) in digits.reversed().enumerated() {
            let value: Int = Int(digit - 48) << (index % 2)
            sum += value > 9 ? value - 9 : value
        }
        return sum % 10 == 0 && FormatPatterns.card.matches(String(decoding: digits, as: UTF8.self))
    }

    private static func isISBN(_ text: String, length: Int) -> Bool {
        let digits: [UInt8] = text.utf8.filter { !"- \t\n\r\u{C}".utf8.contains($0) }
        guard digits.count == length else { return false }
        var sum: Int = 0
        for (index, digit) in digits.enumerated() {
            let isTen: Bool = length == 10 && index == 9 && digit == UInt8(ascii: "X")
            guard isTen || isDigit(digit) else { return false }
            let weight: Int = length == 10 ? index + 1 : 1 + index % 2 * 2
            sum += weight * (isTen ? 10 : Int(digit - 48))
        }
        return sum.isMultiple(of: length == 10 ? 11 : 10)
    }

    private static func isDigit(_ byte: UInt8) -> Bool { (48...57).contains(byte) }
}
