package import Base
package import JSON

/// Which TCP connections of a failed node's Pods the leader has given up: the Node annotation
/// `podmesh.io/given-up`. Each other node resets its own ends of them.
package struct ConnectionVerdict: Sendable, Equatable {
    package static let annotation: String = "podmesh.io/given-up"
    /// The limit of each list of ports. Connections on higher ports are not reset.
    package static let portsMax: Int = 1_024

    /// Connections to these Pod addresses are given up.
    package var servers: Set<IPv4Address> = []
    /// So are the connections that these Pod addresses have opened.
    package var clients: Set<IPv4Address> = []
    /// So are connections to these ports of the node's own address.
    package var serverPorts: Set<UInt16> = []
    /// So are connections from the node's own address to these ports of other nodes.
    package var clientPorts: Set<UInt16> = []
    package var hasLeaseEnded: Bool = false

    package init() {}

    /// Returns nil if the Node has no verdict. Addresses outside of its Pod CIDR are ignored.
    package init?(of node: Node) {
        guard let text = node.metadata.annotations[Self.annotation],
            let fields = try? JSON(parsing: Array(text.utf8))
        else { return nil }
        let own: Set<IPv4Address> = Self.podAddresses(in: node.podCIDR.flatMap(IPv4Network.init))
        func list(_ field: Field) -> [String] { fields[field.rawValue].strings }
        servers = own.intersection(AddressPool(list(.servers))?.addresses ?? [])
        clients = own.intersection(AddressPool(list(.clients))?.addresses ?? [])
        serverPorts = Set(list(.serverPorts).prefix(Self.portsMax).compactMap { UInt16($0) })
        clientPorts = Set(list(.clientPorts).prefix(Self.portsMax).compactMap { UInt16($0) })
        hasLeaseEnded = fields[Field.leaseEnded.rawValue]?.bool ?? false
    }

    /// Returns the addresses that Pods can have. The first two and the last are the node's.
    package static func podAddresses(in podCIDR: IPv4Network?) -> Set<IPv4Address> {
        guard let podCIDR, podCIDR.size > 2 else { return [] }
        let end: UInt64 = min(podCIDR.size - 1, UInt64(AddressPool.sizeMax))
        return Set((2..<end).compactMap(podCIDR.address(at:)))
    }

    /// Returns the patch that gives the Node this verdict, or nil if the Node has it already.
    package func patch(of node: Node) -> JSON? {
        let wanted: String? = self == ConnectionVerdict() ? nil : text
        guard wanted != node.metadata.annotations[Self.annotation] else { return .none }
        let value: JSON = wanted.map(JSON.string) ?? .null
        return ["metadata": ["annotations": [Self.annotation: value]]]
    }

    private enum Field: String {
        case servers, clients, serverPorts, clientPorts, leaseEnded
    }

    private var text: String {
        let lists: [(Field, [String])] = [
            (.servers, Self.ranges(of: servers)), (.clients, Self.ranges(of: clients)),
            (.serverPorts, serverPorts.sorted().prefix(Self.portsMax).map(\.description)),
            (.clientPorts, clientPorts.sorted().prefix(Self.portsMax).map(\.description)),
        ]
        var fields: JSON = [Field.leaseEnded.rawValue: .bool(hasLeaseEnded)]
        for (field, list) in lists where !list.isEmpty {
            fields[field.rawValue] = .array(list.map(JSON.string))
        }
        return fields.text
    }

    private static func ranges(of addresses: Set<IPv4Address>) -> [String] {
        var ranges: [(first: IPv4Address, last: IPv4Address)] = []
        for address in addresses.sorted() {
            if let last = ranges.last?.last, last.number + 1 == address.number {
                ranges[ranges.count - 1].last = address
            } else {
                ranges.append((address, address))
            }
        }
        return ranges.map { $0.first == $0.last ? "\($0.first)" : "\($0.first)-\($0.last)" }
    }
}
