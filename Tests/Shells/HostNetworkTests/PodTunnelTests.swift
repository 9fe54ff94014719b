import Base
import HostNetwork
import PodRoutes
import Testing

@Suite struct PodTunnelTests {
    private static let tunnel = PodTunnel(address: "192.0.2.11", podCIDR: "10.244.0.0/24")
    private static let route = PodRoute(
        podCIDR: "10.244.1.0/24", gateway: "198.51.100.12", isTunnelled: true)

    @Test func `both ends know each other's hardware address`() {
        let made = Self.tunnel.creation(on: "eth0").joined(separator: " ")
        #expect(made.contains("address 0e:50:c0:00:02:0b type vxlan"))
        #expect(made.contains("dev eth0 local 192.0.2.11 "))
        #expect(
            PodTunnel.machines(behind: [Self.route]) == [
                "fdb replace 0e:50:c6:33:64:0c dev podmesh-tunnel dst 198.51.100.12"
            ])
        #expect(
            Self.tunnel.paths(to: [Self.route]) == [
                "addr replace 10.244.0.1/32 dev podmesh-tunnel",
                "link set podmesh-tunnel up",
                "neigh replace 10.244.1.1 lladdr 0e:50:c6:33:64:0c dev podmesh-tunnel "
                    + "nud permanent",
                "route replace 10.244.1.0/24 via 10.244.1.1 dev podmesh-tunnel onlink proto 112",
            ])
    }

    @Test func `only machines of the cluster are heard`() {
        let near = PodRoute(podCIDR: "10.244.2.0/24", gateway: "192.0.2.13")
        let rules = PodTunnel.rules(for: [Self.route, near])
        #expect(rules.contains("elements = { 198.51.100.12, 192.0.2.13 }"))
        #expect(rules.contains("udp dport 4789 ip saddr != @machines drop"))
    }

    @Test func `a machine's segment is that of the interface with its address`() {
        let listing = """
            1: lo    inet 127.0.0.1/8 scope host lo\\       valid_lft forever preferred_lft forever
            2: eth0    inet 192.0.2.110/24 brd 192.0.2.255 scope global eth0\\  valid_lft forever
            3: eth1    inet 192.0.2.11/28 scope global eth1\\       valid_lft forever

            """
        let interface = MachineInterface(of: "192.0.2.11", in: listing)
        #expect(interface?.name == "eth1")
        #expect(interface?.segment == IPv4Network("192.0.2.0/28"))
        #expect(MachineInterface(of: "192.0.2.1", in: listing) == nil)
    }
}
