package import Base
import Glibc

/// An Ethernet interface of the machine that is up.
package struct HostInterface: Sendable {
    let name: String
    let index: Int32
    let hardwareAddress: [UInt8]
    package var subnets: [IPv4Network] = []

    /// Those that have an IPv4 subnet.
    package static var all: [HostInterface] {
        var first: UnsafeMutablePointer<ifaddrs>?
        guard getifaddrs(&first) == 0, let first else { return [] }
        defer { freeifaddrs(first) }
        var links: [String: HostInterface] = [:]
        var subnets: [String: [IPv4Network]] = [:]
        for entry in sequence(first: first, next: { $0.pointee.ifa_next }).map(\.pointee) {
            guard let address = entry.ifa_addr, entry.ifa_flags & UInt32(IFF_UP) != 0 else {
                continue
            }
            // An address with a label is listed as "eth0:label".
            let name: String = String(String(cString: entry.ifa_name).prefix(beforeByte: ":"))
            let family: UInt16 = UnsafeRawPointer(address).loadUnaligned(as: UInt16.self)
            if family == AF_PACKET {
                let link: LinkAddress = UnsafeRawPointer(address).loadUnaligned(
                    as: LinkAddress.self)
                guard link.hardwareType == ARPPacket.ethernet else { continue }
                links[name] = HostInterface(
                    name: name, index: link.interface, hardwareAddress: link.hardwareAddress)
            } else if family == AF_INET, let mask = entry.ifa_netmask {
                let prefix: Int = number(mask).nonzeroBitCount
                guard prefix < 32,
                    let subnet = IPv4Network(IPv4Address(number: number(address)), prefix: prefix),
                    subnets[name]?.contains(subnet) != true
                else { continue }
                subnets[name, default: []].append(subnet)
            }
        }
        return subnets.keys.sorted().compactMap { name in
            var link: HostInterface? = links[name]
            link?.subnets = subnets[name] ?? []
            return link
        }
    }

    /// The addresses on interfaces of any kind, tunnels included.
    package static var addresses: Set<IPv4Address> {
        var first: UnsafeMutablePointer<ifaddrs>?
        guard getifaddrs(&first) == 0, let first else { return [] }
        defer { freeifaddrs(first) }
        return Set(
            sequence(first: first, next: { $0.pointee.ifa_next }).compactMap(\.pointee.ifa_addr)
                .filter { $0.pointee.sa_family == AF_INET }.map { IPv4Address(number: number($0)) })
    }

    func reaches(_ address: IPv4Address) -> Bool { subnets.contains { $0.contains(address) } }

    /// `sin_addr` of a `sockaddr_in`.
    private static func number(_ address: UnsafeMutablePointer<sockaddr>) -> UInt32 {
        UnsafeRawPointer(address).loadUnaligned(fromByteOffset: 4, as: UInt32.self).bigEndian
    }
}

/// `struct sockaddr_ll` of packet(7), which Glibc does not export to Swift.
struct LinkAddress: BitwiseCopyable {
    var family: UInt16 = UInt16(AF_PACKET)
    var etherType: UInt16 = ARPPacket.etherType.bigEndian
    var interface: Int32 = 0
    var hardwareType: UInt16 = ARPPacket.ethernet
    var packetType: UInt8 = 0
    var length: UInt8 = 6
    private var bytes: (UInt32, UInt32) = (0, 0)

    /// `PACKET_OTHERHOST`: an interface in promiscuous mode overheard it.
    var isForOtherHost: Bool { packetType == 3 }

    var hardwareAddress: [UInt8] {
        get { withUnsafeBytes(of: bytes) { Array($0.prefix(6)) } }
        set { withUnsafeMutableBytes(of: &bytes) { $0.copyBytes(from: newValue.prefix(6)) } }
    }
}
