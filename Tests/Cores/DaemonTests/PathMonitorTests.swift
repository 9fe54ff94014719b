import APIServer
import Base
import Daemon
import JSON
import Objects
import PodRoutes
import Testing

@Suite struct PathMonitorTests {
    private var monitor = PathMonitor(mtu: 1_500)
    private var peers = TunnelPeers(Node([:]))
    private var now = Instant.zero
    /// Those that the path to the peer has been in.
    private var stages: [TunnelPeers.Stage] = [.direct]

    /// - Parameters:
    ///   - direct: the largest packet that the direct route carries.
    ///   - tunnel: the same for the tunnel.
    private mutating func run(seconds: Int64, direct: Int, tunnel: Int) {
        let end = now + .seconds(seconds)
        while now < end {
            var route = PodRoute(
                podCIDR: "10.244.2.0/24", gateway: "192.0.2.2", isTunnelled: peers["b"] == .inUse)
            route.triesTunnel = peers["b"] == .trial
            let view = PathMonitor.View(
                podCIDR: "10.244.1.0/24", peers: ["b": route], tunnelPeers: peers)
            let passed = monitor.probes(view, at: now).filter {
                $0.bytes <= (route.isTunnelled || "\($0.target)" == "10.244.2.0" ? tunnel : direct)
            }
            peers = monitor.onResponses(Set(passed), view, at: now)
            if peers["b"] != stages.last { stages.append(peers["b"]) }
            now = now + monitor.pause
        }
    }

    @Test mutating func `a network that drops Pod addresses gets the tunnel`() {
        run(seconds: 6, direct: 0, tunnel: 1_500)
        #expect(stages == [.direct, .trial, .inUse] && peers.text == "b")
        run(seconds: 60, direct: 0, tunnel: 1_500)
        #expect(monitor.problems.isEmpty)
    }

    @Test mutating func `lost probes alone never move traffic`() {
        run(seconds: 600, direct: 0, tunnel: 0)
        #expect(monitor.problems.map { $0.fix.hasPrefix("open udp port 4789") } == [true])
        run(seconds: 10, direct: 1_500, tunnel: 1_500)
        #expect(stages == [.direct, .trial, .direct] && monitor.problems.isEmpty)
    }

    @Test mutating func `a small MTU is reported with one that fits`() {
        run(seconds: 20, direct: 1_420, tunnel: 1_500)
        #expect(stages == [.direct])
        #expect(monitor.problems.map { $0.fix.hasPrefix("set network.mtu to 1400") } == [true])
    }

    @Test(arguments: [
        ("", false, false), ("machine-1?", true, false), ("a,machine-1", false, true),
    ])
    func `a route follows the peer's annotation`(
        peers: String, triesTunnel: Bool, isTunnelled: Bool
    ) throws {
        var machine = try OneMachine()
        let node = """
            {"spec": {"podCIDR": "10.244.2.0/24"},
             "metadata": {"name": "machine-2", "annotations": {
               "\(TunnelPeers.annotation)": "\(peers)"}},
             "status": {"addresses": [{"type": "InternalIP", "address": "192.0.2.2"}]}}
            """
        machine.request(.post, "/api/v1/nodes", body: node)
        machine.wake(after: .milliseconds(20))
        let route = try #require(machine.routes?.first)
        #expect(route.triesTunnel == triesTunnel && route.isTunnelled == isTunnelled)
    }
}
