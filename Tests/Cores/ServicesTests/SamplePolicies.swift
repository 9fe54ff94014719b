import Base
import Gossip
import Services

/// The policies of a machine with the Pods 10.244.1.0/24, fed with values.
struct SamplePolicies {
    var policies = NetworkPolicies(bridge: "pods")
    private(set) var compiler = PolicyCompiler()

    init() {
        for (name, stage) in [("shop", "live"), ("lab", "test")] {
            _ = policies.update(namespace: name, labels: ["stage": stage])
        }
        _ = policies.update(podNetwork: IPv4Network("10.244.1.0/24"))
    }

    /// Adds a Pod with a label `app`; it runs here when its address is one of this machine's.
    @discardableResult
    mutating func pod(
        _ namespace: String, _ app: String, _ address: String, ports: [AssignmentPort] = []
    ) -> Bool {
        guard let address = IPv4Address(address) else { preconditionFailure("a legal address") }
        let isLocal = IPv4Network("10.244.1.0/24")?.contains(address) ?? false
        let traits = PodTraits(namespace: namespace, labels: ["app": app], ports: ports)
        _ = policies.update(
            ObjectName(namespace, "\(app)-\(address)"),
            PodPlace(traits, address: address, isLocal: isLocal))
        return compile()
    }

    @discardableResult
    mutating func removePod(_ namespace: String, _ app: String, _ address: String) -> Bool {
        _ = policies.update(ObjectName(namespace, "\(app)-\(address)"), nil as PodPlace?)
        return compile()
    }

    /// Returns whether the rules have changed.
    @discardableResult
    mutating func compile() -> Bool { compiler.update(to: policies.sources) }

    mutating func makeRules() -> PolicyRules {
        compile()
        return compiler.rules
    }

    mutating func policy(
        _ name: String, of app: String?, ingress: [NetworkPolicy.Rule]? = nil,
        egress: [NetworkPolicy.Rule]? = nil
    ) {
        _ = policies.update(
            ObjectName("shop", name),
            NetworkPolicy(pods: Self.app(app), ingress: ingress, egress: egress))
    }

    /// - Parameter name: nil for every Pod.
    static func app(_ name: String?) -> LabelMatcher {
        LabelMatcher(name.map { [.init("app", .isOneOf([$0]))] } ?? [])
    }

    static func block(_ text: String, except: String...) -> NetworkPolicy.Peer {
        guard let network = IPv4Network(text) else { preconditionFailure("a legal network") }
        return .block(network, except: except.compactMap(IPv4Network.init))
    }

    private static func elements(of set: Substring, _ rules: PolicyRules) -> String {
        let lines = rules.script(replacing: nil).split(separator: "\n")
        guard let start = lines.firstIndex(of: "  set \(set) {"), lines.count > start + 2 else {
            return "?"
        }
        return lines[start + 2].split(separator: " ").dropFirst(2).joined()
    }

    /// The chain that judges a Pod's connections, each set under its elements in place of its name.
    mutating func chain(_ direction: String, of address: String) -> [String]? {
        let rules = makeRules()
        let field = direction == "ingress" ? "ip daddr vmap " : "ip saddr vmap "
        guard let ways = rules.forward.first(where: { $0.hasPrefix(field) }),
            let way = ways.dropFirst(field.count).split(whereSeparator: { ",{}".contains($0) })
                .first(where: { $0.contains(" \(address) : ") }),
            let chain = way.split(separator: " ").last.flatMap({ rules.chains[String($0)] })
        else { return nil }
        return chain.map { line in
            line.split(separator: " ").map { word in
                guard word.hasPrefix("@") else { return String(word) }
                return Self.elements(of: word.dropFirst(), rules)
            }.joined(separator: " ")
        }
    }
}
