import Objects

extension Library {
    mutating func addAddresses() {
        add("isIP") { (text: String) in IPAddress(text) != nil }
        add("ip") { (text: String) throws(ExpressionFault) in try IPAddress.read(text) }
        add("ip.isCanonical") { (text: String) throws(ExpressionFault) in
            try IPAddress.read(text).description == text
        }
        add(".family") { (address: IPAddress) in Int64(address.isIPv6 ? 6 : 4) }
        add(".isUnspecified") { (address: IPAddress) in address.number == 0 }
        add(".isLoopback") { (address: IPAddress) in address.isLoopback }
        add(".isLinkLocalMulticast") { (address: IPAddress) in
            address.isIPv6
                ? address.number >> 112 & 0xFF0F == 0xFF02 : address.number >> 8 == 0xE00000
        }
        add(".isLinkLocalUnicast") { (address: IPAddress) in address.isLinkLocalUnicast }
        add(".isGlobalUnicast") { (address: IPAddress) in
            let isMulticast =
                address.number >> UInt128(address.bits - 8) == 0xFF && address.isIPv6
                || !address.isIPv6 && address.number >> 28 == 0xE
            let isBroadcast = !address.isIPv6 && address.number == 0xFFFF_FFFF
            return address.number != 0 && !isMulticast && !isBroadcast && !address.isLoopback
                && !address.isLinkLocalUnicast
        }
    }

    mutating func addRanges() {
        add("isCIDR") { (text: String) in IPRange(text) != nil }
        add("cidr") { (text: String) throws(ExpressionFault) in try IPRange.read(text) }
        add(".ip") { (range: IPRange) in range.address }
        add(".masked") { (range: IPRange) in range.masked }
        add(".prefixLength") { (range: IPRange) in Int64(range.prefix) }
        add(".containsIP") { (range: IPRange, address: IPAddress) in range.contains(address) }
        add(".containsIP") { (range: IPRange, text: String) throws(ExpressionFault) in
            range.contains(try IPAddress.read(text))
        }
        add(".containsCIDR") { (range: IPRange, other: IPRange) in range.contains(other) }
        add(".containsCIDR") { (range: IPRange, text: String) throws(ExpressionFault) in
            range.contains(try IPRange.read(text))
        }
    }
}

extension IPAddress: Operand {
    init?(_ value: ExpressionValue) {
        guard case .ip(let address) = value else { return nil }
        self = address
    }

    var value: ExpressionValue { .ip(self) }

    fileprivate static func read(_ text: String) throws(ExpressionFault) -> IPAddress {
        guard let address = IPAddress(text) else {
            let quoted = quotedText(text)
            throw ExpressionFault(
                .failed,
                "IP Address \(quoted) parse error during conversion from string: "
                    + "ParseAddr(\(quoted)): unable to parse IP")
        }
        return address
    }

    fileprivate var isLoopback: Bool { isIPv6 ? number == 1 : number >> 24 == 127 }

    fileprivate var isLinkLocalUnicast: Bool {
        isIPv6 ? number >> 118 == 0xFE80 >> 6 : number >> 16 == 0xA9FE
    }
}

extension IPRange: Operand {
    init?(_ value: ExpressionValue) {
        guard case .cidr(let range) = value else { return nil }
        self = range
    }

    var value: ExpressionValue { .cidr(self) }

    fileprivate static func read(_ text: String) throws(ExpressionFault) -> IPRange {
        guard let range = IPRange(text) else {
            throw ExpressionFault(
                .failed,
                "network address parse error during conversion from string: "
                    + "netip.ParsePrefix(\(quotedText(text))): unable to parse prefix")
        }
        return range
    }
}
