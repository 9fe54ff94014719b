package import Base
package import Gossip

/// What a NetworkPolicy says (`networking.k8s.io/v1`).
package struct NetworkPolicy: Hashable, Sendable {
    /// Connections that are allowed.
    package struct Rule: Hashable, Sendable {
        /// Who is on the other side; anybody when empty.
        package var peers: [Peer]
        /// Where connections go; anywhere when empty.
        package var ports: [Port]

        package init(peers: [Peer] = [], ports: [Port] = []) {
            self.peers = peers
            self.ports = ports
        }
    }

    package enum Peer: Hashable, Sendable {
        case pods(PodSelection)
        case block(IPv4Network, except: [IPv4Network])
        /// Somebody whom no packet here can come from, such as an IPv6 address.
        case nobody
    }

    package struct Port: Hashable, Sendable {
        package enum Number: Hashable, Sendable {
            case any
            case range(ClosedRange<UInt16>)
            /// A container port of the Pod that the connection goes to.
            case named(String)
        }

        package var `protocol`: AssignmentProtocol
        package var number: Number

        package init(_ protocol: AssignmentProtocol, _ number: Number) {
            self.protocol = `protocol`
            self.number = number
        }
    }

    /// The Pods of the policy's namespace that it is about.
    package var pods: LabelMatcher
    /// What may come in; nil when the policy is not about that.
    package var ingress: [Rule]?
    /// What may go out; nil when the policy is not about that.
    package var egress: [Rule]?

    package init(pods: LabelMatcher, ingress: [Rule]? = nil, egress: [Rule]? = nil) {
        self.pods = pods
        self.ingress = ingress
        self.egress = egress
    }
}

/// Pods by their labels and namespaces.
package struct PodSelection: Hashable, Sendable, CustomStringConvertible {
    package enum Namespaces: Hashable, Sendable {
        case named(String)
        case labelled(LabelMatcher)
    }

    package var namespaces: Namespaces
    package var pods: LabelMatcher

    package init(_ namespaces: Namespaces, _ pods: LabelMatcher) {
        self.namespaces = namespaces
        self.pods = pods
    }

    package var description: String {
        switch namespaces {
        case .named(let name): "\(pods) of \(name.debugDescription)"
        case .labelled(let labels): "\(pods) of \(labels)"
        }
    }
}
