import Objects

extension Library {
    mutating func addWebAddresses() {
        add("isURL") { (text: String) in WebAddress.isValid(text) }
        add("url") { (text: String) throws(ExpressionFault) in
            guard let address = WebAddress(text) else {
                throw ExpressionFault(
                    .failed,
                    "URL parse error during conversion from string: \(WebAddress.fault(of: text))")
            }
            return address
        }
        add(".getScheme") { (address: WebAddress) in address.scheme }
        add(".getHost") { (address: WebAddress) in address.host }
        add(".getHostname") { (address: WebAddress) in address.hostname }
        add(".getPort") { (address: WebAddress) in address.port }
        add(".getEscapedPath") { (address: WebAddress) in address.escapedPath }
        add(".getQuery") { (address: WebAddress) in
            var map = ExpressionMap()
            for (name, values) in address.parameters {
                map.set(.string(name), .list(ExpressionList(values.map { .string($0) })))
            }
            return map
        }
    }
}

extension WebAddress: Operand {
    init?(_ value: ExpressionValue) {
        guard case .url(let address) = value else { return nil }
        self = address
    }

    var value: ExpressionValue { .url(self) }

    /// What Go says of a text that is none.
    static func fault(of text: String) -> String {
        "parse \(quotedText(text)): invalid URI for request"
    }
}
