import Base
import Gossip
package import JSON
package import Objects
package import Services

/// What documents of the API say to the policies.
extension NetworkPolicies {
    /// Takes a document as it is now; true when the rules of the machine may have changed by it.
    ///
    /// - Parameters:
    ///   - machine: the name of this machine's Node.
    ///   - address: that of a Pod where it is known better than by its status.
    package mutating func update(
        _ key: ObjectKey, _ json: JSON?, on machine: String, address: String? = nil
    ) -> Bool {
        switch key.resource {
        case .networkPolicies:
            return update(
                ObjectName(key.namespace, key.name),
                json.map { NetworkPolicy($0["spec"] ?? [:], namespace: key.namespace) })
        case .namespaces:
            return update(
                namespace: key.name, labels: json.map { ObjectMeta($0["metadata"] ?? [:]).labels })
        case .nodes:
            guard key.name == machine else { return false }
            return update(podNetwork: json.flatMap { Node($0).podCIDR }.flatMap(IPv4Network.init))
        case .pods:
            return update(
                ObjectName(key.namespace, key.name),
                json.flatMap { PodPlace(Pod($0), key, on: machine, address: address) })
        default: return false
        }
    }
}

extension PodPlace {
    /// Nil for a Pod that no policy is about and that no rule means: one that has ended, has no
    /// address yet, or has the machine's own.
    fileprivate init?(_ pod: Pod, _ key: ObjectKey, on machine: String, address: String?) {
        guard let node = pod.nodeName, !pod.isFinished, !pod.usesHostNetwork,
            let address = (address ?? pod.podIP).flatMap(IPv4Address.init)
        else { return nil }
        self.init(
            PodTraits(
                namespace: key.namespace, labels: pod.metadata.labels,
                ports: AssignmentPublisher.namedPorts(of: pod)),
            address: address, isLocal: node == machine)
    }
}

extension NetworkPolicy {
    /// Reads `spec`, whose defaults the API has filled in.
    fileprivate init(_ spec: JSON, namespace: String) {
        func rules(_ type: String, _ member: String, peers: String) -> [Rule]? {
            guard spec["policyTypes"].strings.contains(type) else { return nil }
            return (spec[member]?.array ?? []).compactMap { rule in
                let given = rule["ports"]?.array ?? []
                let ports = given.compactMap(Port.init)
                // No ports at all would mean every port.
                guard given.isEmpty || !ports.isEmpty else { return nil }
                return Rule(
                    peers: (rule[peers]?.array ?? []).map { Peer($0, namespace: namespace) },
                    ports: ports)
            }
        }
        self.init(
            pods: LabelMatcher(spec["podSelector"] ?? [:]),
            ingress: rules("Ingress", "ingress", peers: "from"),
            egress: rules("Egress", "egress", peers: "to"))
    }
}

extension NetworkPolicy.Peer {
    fileprivate init(_ json: JSON, namespace: String) {
        if let block = json["ipBlock"] {
            // Pods have no IPv6 addresses.
            guard let network = IPv4Network(block["cidr"]?.string ?? "") else {
                self = .nobody
                return
            }
            self = .block(network, except: block["except"].strings.compactMap(IPv4Network.init))
            return
        }
        var namespaces = PodSelection.Namespaces.named(namespace)
        if let selector = json["namespaceSelector"] {
            namespaces = .labelled(LabelMatcher(selector))
        }
        self = .pods(PodSelection(namespaces, LabelMatcher(json["podSelector"] ?? [:])))
    }
}

extension NetworkPolicy.Port {
    /// Nil for what the API lets nobody write.
    fileprivate init?(_ json: JSON) {
        guard let transport = AssignmentProtocol(text: json["protocol"]?.string ?? "TCP") else {
            return nil
        }
        if let name = json["port"]?.string {
            self.init(transport, .named(name))
        } else if let port = json["port"] {
            guard let first = port.integer.flatMap(UInt16.init(exactly:)) else { return nil }
            let last = json["endPort"]?.integer.flatMap(UInt16.init(exactly:)) ?? first
            guard last >= first else { return nil }
            self.init(transport, .range(first...last))
        } else {
            self.init(transport, .any)
        }
    }
}

extension LabelMatcher {
    /// Reads a `metav1.LabelSelector`.
    fileprivate init(_ selector: JSON) {
        var requirements = selector["matchLabels"].stringMap.sorted { $0.key < $1.key }.map {
            Requirement($0.key, .isOneOf([$0.value]))
        }
        for expression in selector["matchExpressions"]?.array ?? [] {
            let values = expression["values"].strings
            let condition: Condition =
                switch expression["operator"]?.string {
                case "In": .isOneOf(values)
                case "NotIn": .isNoneOf(values)
                case "Exists": .exists
                case "DoesNotExist": .isAbsent
                default: .isOneOf([])
                }
            requirements.append(Requirement(expression["key"]?.string ?? "", condition))
        }
        self.init(requirements)
    }
}
