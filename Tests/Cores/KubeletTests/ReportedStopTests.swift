import Base
import JSON
import Kubelet
import Objects
import Testing

/// The status by which the leader releases a Pod's Leases.
@Suite struct ReportedStopTests {
    private let world = World()

    @Test func `a deleted Pod is reported stopped only after its containers have exited`() {
        world.runtime.behaviours["web"] = .init(ignoresTerm: true)
        world.apply(makePod())
        world.run(for: .seconds(1))
        world.delete("web")
        world.run(for: .seconds(29))
        #expect(world.pod("web")?.isReportedStopped == false)
        world.run(for: .seconds(2))
        #expect(world.gone["web"]?.isReportedStopped == true)
    }

    @Test(arguments: ["Never", "Always"])
    func `a Pod whose container will restart has not stopped`(policy: String) throws {
        world.runtime.behaviours["web"] = .init(runsFor: .seconds(1), exitCode: 1)
        world.apply(makePod(spec: ["restartPolicy": .string(policy)]))
        world.run(for: .seconds(5))
        var pod = try #require(world.pod("web"))
        // A controller writes this when it gives up on the node.
        pod.json[path: ["status", "phase"]] = "Failed"
        #expect(pod.isReportedStopped == (policy == "Never"))
    }
}
