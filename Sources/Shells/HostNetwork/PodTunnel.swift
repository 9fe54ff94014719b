import Base
import Objects
import PKI
package import PodRoutes

/// Takes packets to the Pods of machines that stand behind routers, which know nothing of Pods.
///
/// A VXLAN device (RFC 7348) whose neighbours are all told to the kernel, so that it need not ask
/// or learn. What it is told follows from the other machine's address and its range of Pods, and
/// telling it again changes nothing.
package struct PodTunnel {
    /// The machine's own.
    let address: String
    /// The range of this machine's Pods.
    let podCIDR: String

    static let device = "podmesh-tunnel"
    private static let port = PodRoute.tunnelPort

    package init(address: String, podCIDR: String) {
        self.address = address
        self.podCIDR = podCIDR
    }

    /// What `ip` is told to make the device on the interface that has the machine's address.
    package func creation(on interface: String) -> [String] {
        [
            "link", "add", Self.device, "address", Self.hardwareAddress(of: address),
            "type", "vxlan", "id", "1", "dev", interface, "local", address,
            "dstport", "\(Self.port)", "nolearning",
        ]
    }

    /// What `ip` is told of this end of the tunnel and of the routes through it, one a line.
    package func paths(to routes: [PodRoute]) -> [String] {
        let own = [
            "addr replace \(Self.end(of: podCIDR))/32 dev \(Self.device)",
            "link set \(Self.device) up",
        ]
        let trial: String = "addr replace \(Self.trialEnd(of: podCIDR))/32 dev \(Self.device)"
        return own + (routes.contains(where: \.triesTunnel) ? [trial] : [])
            + routes.flatMap { route in
                let end = Self.end(of: route.podCIDR)
                let hardware = Self.hardwareAddress(of: route.gateway)
                let target: String =
                    route.triesTunnel ? Self.trialEnd(of: route.podCIDR) : route.podCIDR
                return [
                    "neigh replace \(end) lladdr \(hardware) dev \(Self.device) nud permanent",
                    "route replace \(target) via \(end) dev \(Self.device) onlink "
                        + "proto \(PodRoute.mark)",
                ]
            }
    }

    /// What `bridge` is told of the machines behind the routes, one a line.
    package static func machines(behind routes: [PodRoute]) -> [String] {
        routes.map {
            "fdb replace \(hardwareAddress(of: $0.gateway)) dev \(device) dst \($0.gateway)"
        }
    }

    /// Rules by which only machines of the cluster are heard: packets come out of the tunnel with
    /// whatever address their sender chose.
    package static func rules(for routes: [PodRoute]) -> String {
        let machines = routes.map(\.gateway).joined(separator: ", ")
        return """
            table ip \(device)
            delete table ip \(device)
            table ip \(device) {
                set machines { type ipv4_addr; elements = { \(machines) } }
                chain input {
                    type filter hook input priority filter - 10;
                    udp dport \(port) ip saddr != @machines drop
                }
            }

            """
    }

    /// The address of a machine's end: the one that its Pods know it by.
    static func end(of podCIDR: String) -> String {
        IPv4Network(podCIDR)?.address(at: PathMonitor.podEnd)?.description ?? ""
    }

    static func trialEnd(of podCIDR: String) -> String {
        IPv4Network(podCIDR)?.address(at: PathMonitor.trialEnd)?.description ?? ""
    }

    /// A local one that ends in the machine's address, so that all others can tell it.
    private static func hardwareAddress(of address: String) -> String {
        let octets = [0x0e, 0x50] + (IPv4Address(address)?.octets ?? [])
        return octets.map { CollectionOfOne($0).hexadecimal }.joined(separator: ":")
    }
}
