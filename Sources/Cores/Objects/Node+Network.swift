import Base
import JSON

/// A port number with its protocol, written as `80/TCP`.
package struct TransportPort: Hashable, Sendable, CustomStringConvertible {
    package var number: UInt16
    package var transport: String

    package init(_ number: UInt16, _ transport: String) {
        self.number = number
        self.transport = transport
    }

    package init?(_ text: Substring) {
        let parts: [Substring] = text.splitBytes(separator: "/")
        guard parts.count == 2, let number = UInt16(parts[0]) else { return nil }
        self.init(number, String(parts[1]))
    }

    package var description: String { "\(number)/\(transport)" }
}

/// How other nodes reach a node through WireGuard, written as `KEY:PORT`.
package struct WireGuardEndpoint: Hashable, Sendable, CustomStringConvertible {
    /// 32 bytes in Base64.
    package let publicKey: String
    package let port: UInt16

    /// Accepts nothing but a key and a port, since both go into WireGuard's configuration.
    package init?(_ text: String) {
        let parts: [Substring] = text.splitBytes(separator: ":")
        guard parts.count == 2, let port = UInt16(parts[1]), port > 0,
            let bytes = Base64.decode(String(parts[0])), bytes.count == 32
        else { return nil }
        publicKey = Base64.encode(bytes)
        self.port = port
    }

    package var description: String { "\(publicKey):\(port)" }
}

extension Node {
    package static let listeningPortsAnnotation: String = "podmesh.io/listening-ports"
    package static let wireGuardAnnotation: String = "podmesh.io/wireguard"

    /// The ports that host processes use on the node's address; nil until the node has reported
    /// them.
    package var listeningPorts: Set<TransportPort>? {
        annotation(Self.listeningPortsAnnotation).map {
            Set($0.splitBytes(separator: ",").compactMap(TransportPort.init))
        }
    }

    /// Nil unless the node encrypts Pod traffic.
    package var wireGuard: WireGuardEndpoint? {
        annotation(Self.wireGuardAnnotation).flatMap(WireGuardEndpoint.init)
    }

    package var isExcludedFromLoadBalancers: Bool {
        let labels: JSON? = json["metadata"]?["labels"]
        return labels?["node.kubernetes.io/exclude-from-external-load-balancers"] != nil
            || (isWorker && labels?[Self.loadBalancerLabel]?.string != "true")
    }

    private func annotation(_ name: String) -> String? {
        json["metadata"]?["annotations"]?[name]?.string
    }
}
