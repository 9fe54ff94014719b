/// The names that cluster DNS resolves by the setting `dns.hosts`.
public struct FixedNames: Sendable, Equatable {
    public enum Target: Sendable, Equatable {
        case addresses([IPv4Address])
        case alias(String)
    }

    /// Of the text, which every node holds.
    public static let bytesMax: Int = 65_536
    /// Aliases in a row; DNS gives up on a longer chain.
    public static let aliasesMax: Int = 8

    private var targets: [String: Target] = [:]
    /// The rule that an entry breaks, by its name. Such an entry is ignored.
    public private(set) var problems: [String: String] = [:]

    /// Each line has a name and then its addresses, or one other name, separated by spaces.
    public init(_ text: String) {
        for line in text.splitBytes(separator: "\n") {
            let words: [String] = line.splitBytes(separator: " ").map(Self.normalized)
            if let name = words.first { add(name, Array(words.dropFirst())) }
        }
        for name in targets.keys.filter({ isEndless($0) }) {
            problems[name] = "must not lead into a loop, or through over \(Self.aliasesMax) aliases"
        }
        for name in problems.keys { targets[name] = nil }
    }

    /// In lower case, and without a final dot.
    public static func normalized(_ name: Substring) -> String {
        (name.hasByteSuffix(".") ? name.dropLastBytes() : name).lowercased()
    }

    /// A wildcard stands for one label, as in an Ingress. With more, `*.lan` would capture
    /// `example.com.lan`, which a Pod tries first if its node searches `lan`.
    public subscript(name: String) -> Target? {
        guard !targets.isEmpty else { return nil }
        let name: String = name.lowercased()
        return targets[name]
            ?? targets["*\(name.dropFirstBytes(name.prefix(beforeByte: ".").utf8.count))"]
    }

    private mutating func add(_ name: String, _ values: [String]) {
        let addresses: [IPv4Address] = values.compactMap { IPv4Address($0) }
        if !Self.isHostname(name.hasBytePrefix("*.") ? String(name.dropFirstBytes(2)) : name) {
            problems[name] = "must be a DNS name, which may start with \"*.\""
        } else if targets[name] != nil {
            problems[name] = "must be listed only once"
        } else if !values.isEmpty, addresses.count == values.count {
            targets[name] = .addresses(Set(addresses).sorted())
        } else if values.count == 1, Self.isHostname(values[0]) {
            targets[name] = .alias(values[0])
        } else {
            problems[name] = "must have IPv4 addresses, or one DNS name, as its value"
        }
    }

    /// A numeric last label is a mistyped address.
    private static func isHostname(_ text: String) -> Bool {
        let labels: [Substring] = text.splitBytes(separator: ".")
        return DNSName.isSubdomain(text) && labels.allSatisfy { $0.utf8.count <= 63 }
            && Int(labels.last ?? "") == nil
    }

    private func isEndless(_ name: String) -> Bool {
        var current: String = name
        for _ in 0...Self.aliasesMax {
            guard case .alias(let next) = self[current] else { return false }
            current = next
        }
        return true
    }
}
