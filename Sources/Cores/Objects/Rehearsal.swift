package import Base

/// A cluster that was restored beside its original, and must not act as that one.
///
/// Its ``ClusterSettings`` say so from its first start, and every node follows them.
package struct Rehearsal: Sendable, Equatable {
    /// A way out that the administrator has opened.
    package enum Allowance: Sendable, Equatable, CustomStringConvertible {
        case network(IPv4Network)
        case hostNetwork
        /// The addresses of `loadBalancer.addresses`.
        case loadBalancer
        case nfs(server: String)
        case csi(driver: String)
        case webhook(host: String)

        package static let forms: String =
            "an IPv4 address or network, hostNetwork, loadBalancer, nfs:SERVER, csi:DRIVER or "
            + "webhook:HOST"

        package init?(_ text: String) {
            let name: String = String(text.suffix(fromByte: ":").dropFirstBytes())
            // Commas separate them in the settings.
            let isName: Bool =
                !name.isEmpty && name.utf8.allSatisfy { $0 > 0x20 && $0 < 0x7F && $0 != 0x2C }
            let named: [Allowance] = [.nfs(server: name), .csi(driver: name), .webhook(host: name)]
            let known: [Allowance] = [.hostNetwork, .loadBalancer] + (isName ? named : [])
            let network: IPv4Network? = IPv4Network(text) ?? IPv4Network("\(text)/32")
            guard
                let found = network.map(Allowance.network)
                    ?? known.first(where: { $0.description.isExactly(text) })
            else { return nil }
            self = found
        }

        package var description: String {
            switch self {
            case .network(let network): network.description
            case .hostNetwork: "hostNetwork"
            case .loadBalancer: "loadBalancer"
            case .nfs(let server): "nfs:\(server)"
            case .csi(let driver): "csi:\(driver)"
            case .webhook(let host): "webhook:\(host)"
            }
        }
    }

    package private(set) var allowances: [Allowance] = []

    package init(allowing allowances: [Allowance]) { allow(allowances) }

    /// Nil for any other cluster.
    package init?(_ settings: ClusterSettings) {
        guard settings[.rehearsal] != nil else { return nil }
        allowances = settings.list(.rehearsalAllows).compactMap(Allowance.init)
    }

    /// As the ``ClusterSettings`` hold it.
    package var fields: [(field: ClusterSettings.Field, value: String)] {
        [
            (.rehearsal, "true"),
            (.rehearsalAllows, allowances.map(\.description).joined(separator: ",")),
        ]
    }

    package mutating func allow(_ more: [Allowance]) {
        for allowance in more where !allows(allowance) { allowances.append(allowance) }
    }

    package func allows(_ allowance: Allowance) -> Bool { allowances.contains(allowance) }

    /// The networks outside that may be reached.
    package var networks: [IPv4Network] {
        allowances.compactMap { if case .network(let network) = $0 { network } else { nil } }
    }

    /// What to tell a user who needs the allowance; nil if it is given.
    package func refusal(of allowance: Allowance) -> String? {
        guard !allows(allowance) else { return nil }
        return "this cluster is a rehearsal, and must not reach production; if this is safe, run: "
            + "podmesh backup allow \(shellWord(allowance.description))"
    }

    /// The original's Nodes have lost their addresses, so those that have one are the rehearsal's.
    package func refusal(ofWebhookAt host: String, nodes: [Node]) -> String? {
        let own: [IPv4Network] = nodes.flatMap { node in
            node.internalAddress.map { ["\($0)/32", node.podCIDR ?? ""] } ?? []
        }.compactMap { IPv4Network($0) }
        if let address = IPv4Address(host),
            (own + networks).contains(where: { $0.contains(address) })
        {
            return nil
        }
        return refusal(of: .webhook(host: host))
    }
}

/// Users' text as one word of a command that a message suggests.
package func shellWord(_ text: String) -> String {
    let isPlain: Bool = text.unicodeScalars.allSatisfy {
        $0.isASCII && ($0.properties.isAlphabetic || "0123456789-_./:".unicodeScalars.contains($0))
    }
    guard !isPlain || text.isEmpty else { return text }
    // A terminal would obey control characters.
    let parts: [String] = text.unicodeScalars.map {
        $0 == "'" ? "'\\''" : $0.properties.generalCategory == .control ? "?" : String($0)
    }
    return "'\(parts.joined())'"
}
