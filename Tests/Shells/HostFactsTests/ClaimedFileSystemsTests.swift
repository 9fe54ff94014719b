import Dispatch
import HostFacts
import HostSystem
import Kubelet
import Objects
import Testing

@Suite struct ClaimedFileSystemsTests {
    /// Answers for `/dead` when the test lets it.
    private final class Server: Sendable {
        let isBack = DispatchSemaphore(value: 0)

        func read(_ folder: String) -> MachineStatistics.FileSystem {
            if folder == "/dead" { isBack.wait() }
            var figure = MachineStatistics.FileSystem()
            figure.capacityBytes = 1
            return figure
        }
    }

    @Test func `a dead file server costs only the figures of its claims`() async {
        let server = Server()
        let systems = ClaimedFileSystems(timeMax: .milliseconds(200), read: server.read)
        let live = ObjectKey(.persistentVolumeClaims, namespace: "a", name: "live")
        let dead = ObjectKey(.persistentVolumeClaims, namespace: "a", name: "dead")
        for _ in 0..<2 {
            let figures = await systems.figures(of: [live: "/live", dead: "/dead"])
            #expect(figures.mapValues(\.capacityBytes) == [live: 1])
        }
        var figures: [ObjectKey: MachineStatistics.FileSystem] = [:]
        while figures.isEmpty {
            server.isBack.signal()
            figures = await systems.figures(of: [dead: "/dead"])
        }
        #expect(figures[dead]?.capacityBytes == 1)
    }
}
