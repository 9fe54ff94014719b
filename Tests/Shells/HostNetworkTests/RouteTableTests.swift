import HostNetwork
import PodRoutes
import Testing

@Suite struct RouteTableTests {
    @Test func `routes to other machines' Pods are read from the kernel`() {
        let listing = """
            10.244.1.0/24 via 192.0.2.12 dev eth0\u{20}
            10.244.2.0/24 via 192.0.2.13 dev eth0 linkdown\u{20}
            10.244.4.0/24 via 10.244.4.0 dev podmesh-tunnel onlink\u{20}
            10.244.3.0/24 dev podmesh0 scope link\u{20}

            """
        #expect(
            PodRoute.routes(in: listing) == [
                PodRoute(podCIDR: "10.244.1.0/24", gateway: "192.0.2.12"),
                PodRoute(podCIDR: "10.244.2.0/24", gateway: "192.0.2.13"),
                PodRoute(podCIDR: "10.244.4.0/24", gateway: "10.244.4.0", isTunnelled: true),
            ])
        #expect(PodRoute.routes(in: "").isEmpty)
    }
}
