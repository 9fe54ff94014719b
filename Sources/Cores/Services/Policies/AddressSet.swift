import Base
import Gossip

/// Who belongs to a set of addresses that the kernel holds.
enum AddressSet: Hashable {
    /// The addresses of Pods that any of these select.
    case pods([PodSelection])
    /// The addresses of all Pods that have any of these ports, each with the port.
    case ports([NamedPort])

    struct NamedPort: Hashable {
        var name: String
        var `protocol`: AssignmentProtocol
    }

    /// A name of its own for each other meaning, the same on every machine: rules that refer to a
    /// set stay as they are while others come and go. Users choose the labels, so the digest must
    /// be one that nobody finds two texts for.
    var name: String {
        switch self {
        case .pods(let selections): "pods-\(contentName("\(selections)"))"
        case .ports(let ports):
            "ports-\(contentName("\(ports.map { "\($0.protocol.text) \($0.name)" })"))"
        }
    }

    var content: PolicySet.Content {
        switch self {
        case .pods: .addresses
        case .ports: .ports
        }
    }

    /// Whether Pods of this namespace can be in the set.
    func reaches(_ namespace: String, labels: [String: String]) -> Bool {
        guard case .pods(let selections) = self else { return true }
        return selections.contains { $0.namespaces.includes(namespace, labels: labels) }
    }

    /// Whether it matters to the set which of these labels a namespace has.
    func distinguishes(_ some: [String: String], _ others: [String: String]) -> Bool {
        guard case .pods(let selections) = self else { return false }
        return selections.contains { selection in
            guard case .labelled(let matcher) = selection.namespaces else { return false }
            return matcher.matches(some) != matcher.matches(others)
        }
    }

    /// What a Pod adds to the set.
    func elements(
        of place: PodTraits, _ address: IPv4Address, namespaces: [String: [String: String]]
    ) -> [PolicySet.Element] {
        switch self {
        case .pods(let selections):
            let isSelected = selections.contains { $0.selects(place, namespaces: namespaces) }
            return isSelected ? [PolicySet.Element(address: address)] : []
        case .ports(let ports):
            return ports.compactMap { port in
                place.number(of: port).map {
                    PolicySet.Element(address: address, port: $0, protocol: port.protocol)
                }
            }
        }
    }
}

extension PodSelection {
    func selects(_ pod: PodTraits, namespaces all: [String: [String: String]]) -> Bool {
        pods.matches(pod.labels)
            && namespaces.includes(pod.namespace, labels: all[pod.namespace] ?? [:])
    }
}

extension PodSelection.Namespaces {
    fileprivate func includes(_ namespace: String, labels: [String: String]) -> Bool {
        switch self {
        case .named(let name): name == namespace
        case .labelled(let matcher): matcher.matches(labels)
        }
    }
}

extension PodTraits {
    func number(of port: AddressSet.NamedPort) -> UInt16? {
        ports.first { $0.name == port.name && $0.protocol == port.protocol }?.number
    }
}

/// The digest of a text, short enough for a name in the kernel.
func contentName(_ text: String) -> String {
    SHA2.digest256(Array(text.utf8)).prefix(16).map { byte in
        (byte < 16 ? "0" : "") + String(byte, radix: 16)
    }.joined()
}
