import Base
import ReplicatedStorage

extension StorageSimulation {
    /// One member's OSD cannot be reached, and its peers report it every 20 s. Call it after
    /// ``run()``. Nil when all is well.
    package mutating func blockOSD() -> SimulationFailure? {
        var chosen: [Int] = members
        world.random.shuffle(&chosen)
        let (index, other): (Int, Int) = (chosen[0], chosen[1])
        let number: Int64 = world.nodes[index].member?.osd ?? -1
        world.nodes[index].firewalledUntil = .distantFuture
        for second in 1...300 {
            world.tick()
            guard second % 20 == 0, world.ceph.osds[number]?.isUp == true else { continue }
            world.ceph.osds[number]?.isUp = false
            if second > 60 { world.fail(.liveness, "the OSD flaps") }
        }
        let name: String = world.nodes[index].name
        wait("the node is named") { world in
            world.api.eventReasons.contains("OSDUnreachable")
                && world.api.view.report?.problems.contains { $0.contains("on \(name) is unr") }
                    == true
        }
        // Now the others take it for restarting, and do not probe it.
        for member in chosen.dropFirst() { world.nodes[member].isolatedUntil = .distantFuture }
        world.cutPower(other, for: nil)
        wait("a copy that is needed is back") { $0.ceph.osds[number]?.isUp == true }
        for member in chosen { world.nodes[member].isolatedUntil = .zero }
        world.nodes[other].bootAt = world.now
        wait("the OSD is held again") { $0.ceph.osds[number]?.isHeld == true }
        world.nodes[index].firewalledUntil = .zero
        endure()
        return world.failure
    }
}
