/// The grammars of those ``TextFormat``s that are regular. Each is compiled when first used.
enum FormatPatterns {
    private static let hex: String = "[0-9a-fA-F]"
    private static let octet: String = #"([1-9]?\d|1\d\d|2[0-4]\d|25[0-5])"#

    private static func whole(_ alternatives: String...) -> TextPattern {
        TextPattern("^(" + alternatives.joined(separator: "|") + ")$")
    }

    static let objectID: TextPattern = whole("\(hex){24}")
    static let uuid: TextPattern = whole("\(hex){8}(-?\(hex){4}){3}-?\(hex){12}")
    static let hexColor: TextPattern = whole("#?(\(hex){3}){1,2}")
    static let rgbColor: TextPattern = whole(#"rgb\((\s*\#(octet)\s*,){2}\s*\#(octet)\s*\)"#)
    static let socialSecurityNumber: TextPattern = whole(#"\d{3}[ -]\d\d[ -]\d{4}"#)
    /// Kubernetes still allows leading zeros here.
    static let ipv4: TextPattern = whole(#"(0*\#(octet)\.){3}0*\#(octet)"#)
    static let dateTime: TextPattern = whole(
        #".{10}[Tt]([01]\d|2[0-3])(:[0-5]\d){2}(.\d+)?([Zz]|[+-]\d\d:\d\d)"#)

    /// The issuers' prefixes for numbers of 13, 14, 15 and 16 digits.
    static let card: TextPattern = whole(
        #"4\d{12}"#, #"(30[0-5]|3[68]\d)\d{11}"#, #"(3[47]\d\d|1800|2131)\d{11}"#,
        #"((4\d|5[1-5]|[36]5)\d\d|6011)\d{12}"#)

    /// An address has 6, 8 or 20 bytes, as for Go's `net.ParseMAC`.
    static let mac: TextPattern = {
        let forms: [String] = [6, 8, 20].flatMap { (bytes: Int) -> [String] in
            [":", "-", ""].map { "\(hex){2}(\($0)\(hex){2}){\(bytes - 1)}" }
                + ["\(hex){4}([.]\(hex){4}){\(bytes / 2 - 1)}"]
        }
        return whole(forms.joined(separator: "|"))
    }()

    /// In a name without dots, Kubernetes allows a dash only as the second character.
    static let hostname: TextPattern = {
        let symbol: String = #"[\d\p{L}\p{S}]"#
        return whole("\(symbol)-?\(symbol)*", #"(\#(symbol)(-*\#(symbol))*\.)+\p{L}{2,}"#)
    }()

    /// One mailbox of RFC 5322, which may have a display name, as for Go's `mail.ParseAddress`.
    static let email: TextPattern = {
        let letter: String = #"[^\x00-\x20\x7f()<>\[\]:;@\\,".]"#
        let atoms: String = #"\#(letter)+(\.\#(letter)+)*"#
        let quoted: String = #""([^\x00-\x08\x0a-\x1f\x7f"\\]|\\.)+""#
        let blank: String = #"([ \t]|\(.*\))*"#
        let address: String = #"[ \t]*(\#(atoms)|\#(quoted))@[ \t]*(\#(atoms)|\[(\#(hex)|[:.])+\])"#
        let name: String = #"[ \t]*((\#(letter)|\.|""|\#(quoted))\#(blank))"#
        let mailbox: String = "(\(address)|\(name)*<\(address)>)\(blank)"
        return whole(mailbox, "\(name)+:\(mailbox);\(blank)")
    }()
}
