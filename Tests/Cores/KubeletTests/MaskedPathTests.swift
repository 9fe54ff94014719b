import Base
import JSON
import Kubelet
import Testing

@Suite struct MaskedPathTests {
    @Test func `a new masked path applies to new containers, and restarts none`() {
        let path = "/sys/devices/system/cpu/cpu0/thermal_throttle"
        let world = World()
        world.apply(makePod("old"))
        world.run(for: .seconds(5))
        world.machine.thermalThrottlePaths = [path]
        world.restartDaemon()
        world.run(for: .seconds(5))
        world.apply(makePod("new"))
        world.run(for: .seconds(5))
        let usual = SecurityContext.usuallyMasked
        #expect(world.created.map(\.security.maskedPaths) == [usual, usual + [path]])
    }
}
