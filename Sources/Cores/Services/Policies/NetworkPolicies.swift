package import Base

/// What the rules of one node depend on. A copy is cheap, and tells cheaply how it differs from an
/// earlier one; ``PolicyCompiler`` makes the rules.
package struct PolicySources: Sendable {
    /// The interface that leads to this node's Pods.
    var bridge: String = ""
    /// The addresses that this node gives to Pods.
    var podNetwork: IPv4Network?
    var policies: HashTrie<ObjectName, NetworkPolicy> = HashTrie()
    /// The labels of the namespaces.
    var namespaces: HashTrie<String, [String: String]> = HashTrie()
    var pods: HashTrie<IPv4Address, PodPlace> = HashTrie()
    /// See ``PolicyRules/isProvisional``.
    package var isProvisional: Bool = false

    /// Those of a cluster without policies.
    package init() {}

    /// All rules, made from nothing.
    package var rules: PolicyRules {
        var compiler: PolicyCompiler = PolicyCompiler()
        compiler.update(to: self)
        return compiler.rules
    }
}

/// Keeps the ``PolicySources`` of one node. It evaluates no selector and writes no rule, so a
/// change costs the daemon loop the same among any number of policies and Pods.
package struct NetworkPolicies: Sendable {
    package private(set) var sources: PolicySources = PolicySources()
    private var pods: PodDirectory = PodDirectory()

    package init(bridge: String) { sources.bridge = bridge }

    package var isEmpty: Bool { sources.policies.isEmpty }

    // MARK: What the documents say; true when the sources have changed by it

    package mutating func update(_ name: ObjectName, _ policy: NetworkPolicy?) -> Bool {
        guard sources.policies[name] != policy else { return false }
        sources.policies[name] = policy
        return true
    }

    /// - Parameter labels: nil for a namespace that is gone.
    package mutating func update(namespace: String, labels: [String: String]?) -> Bool {
        guard sources.namespaces[namespace] != labels else { return false }
        sources.namespaces[namespace] = labels
        return true
    }

    package mutating func update(podNetwork: IPv4Network?) -> Bool {
        guard sources.podNetwork != podNetwork else { return false }
        sources.podNetwork = podNetwork
        return true
    }

    /// - Parameter place: nil for a Pod that is gone, has ended, has no address yet or has that of
    ///     its machine.
    package mutating func update(_ name: ObjectName, _ place: PodPlace?) -> Bool {
        let addresses: [IPv4Address] = pods.update(name, place)
        for address in addresses { sources.pods[address] = pods.owner(of: address) }
        return !addresses.isEmpty
    }
}
