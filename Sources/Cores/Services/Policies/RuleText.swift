import Base
import Gossip

/// One direction of connections, as the Pods of this machine see it.
enum PolicyDirection: String, CaseIterable {
    case ingress, egress

    /// The field with the address of the other side.
    var peerField: String { self == .ingress ? "ip saddr" : "ip daddr" }
    /// The field with the address of the Pod that is judged.
    var ownField: String { self == .ingress ? "ip daddr" : "ip saddr" }

    func rules(of policy: NetworkPolicy) -> [NetworkPolicy.Rule]? {
        self == .ingress ? policy.ingress : policy.egress
    }
}

/// Writes what a rule of a policy allows, as rules of the kernel that let a packet pass. However
/// many peers and ports it names, there are a few lines, with sets.
struct RuleText {
    var direction: PolicyDirection
    /// The Pod that is judged.
    var pod: PodTraits

    /// - Parameter sets: those that the lines refer to are added.
    func lines(_ rule: NetworkPolicy.Rule, _ sets: inout Set<AddressSet>) -> [String] {
        let ports = portMatches(rule.ports, &sets)
        guard !ports.isEmpty else { return [] }
        return peerMatches(rule.peers, &sets).flatMap { peer in
            ports.map { port in
                [peer, port, "return"].filter { !$0.isEmpty }.joined(separator: " ")
            }
        }
    }

    /// Conditions of which one must hold; an empty one always does.
    private func peerMatches(
        _ peers: [NetworkPolicy.Peer], _ sets: inout Set<AddressSet>
    ) -> [String] {
        guard !peers.isEmpty else { return [""] }
        var selections: [PodSelection] = []
        var blocks: [ClosedRange<UInt32>] = []
        for peer in peers {
            switch peer {
            case .pods(let selection): selections.append(selection)
            case .block(let network, let except):
                blocks += NumberRanges.subtracting(except.map(\.numbers), from: network.numbers)
            case .nobody: break
            }
        }
        let addresses = NumberRanges(blocks)
        guard addresses.ranges != [0...UInt32.max] else { return [""] }
        var matches: [String] = []
        if !selections.isEmpty {
            matches.append("\(direction.peerField) @\(Self.insert(.pods(selections), &sets))")
        }
        if !addresses.ranges.isEmpty {
            let text = addresses.text { IPv4Address(number: $0).description }
            matches.append("\(direction.peerField) \(text)")
        }
        return matches
    }

    private func portMatches(
        _ ports: [NetworkPolicy.Port], _ sets: inout Set<AddressSet>
    ) -> [String] {
        guard !ports.isEmpty else { return [""] }
        var named: [AddressSet.NamedPort] = []
        var ranges: [AssignmentProtocol: [ClosedRange<UInt32>]] = [:]
        for port in ports {
            switch port.number {
            case .any: ranges[port.protocol, default: []].append(0...UInt32(UInt16.max))
            case .range(let range):
                ranges[port.protocol, default: []]
                    .append(UInt32(range.lowerBound)...UInt32(range.upperBound))
            case .named(let name):
                let port = AddressSet.NamedPort(name: name, protocol: port.protocol)
                guard direction == .ingress else {
                    named.append(port)
                    continue
                }
                guard let number = pod.number(of: port) else { continue }
                ranges[port.protocol, default: []].append(UInt32(number)...UInt32(number))
            }
        }
        var matches = AssignmentProtocol.allCases.compactMap { transport -> String? in
            guard let given = ranges[transport] else { return nil }
            let numbers = NumberRanges(given)
            let name = transport.text.lowercased()
            return numbers.ranges == [0...UInt32(UInt16.max)]
                ? "meta l4proto \(name)" : "\(name) dport \(numbers.text { "\($0)" })"
        }
        if !named.isEmpty {
            let name = Self.insert(.ports(named), &sets)
            matches.append("ip daddr . meta l4proto . th dport @\(name)")
        }
        return matches
    }

    private static func insert(_ set: AddressSet, _ sets: inout Set<AddressSet>) -> String {
        sets.insert(set)
        return set.name
    }
}

extension IPv4Network {
    fileprivate var numbers: ClosedRange<UInt32> {
        base.number...(base.number + UInt32(size - 1))
    }
}
