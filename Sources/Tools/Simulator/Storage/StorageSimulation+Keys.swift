import Base
import ReplicatedStorage

extension StorageSimulation {
    /// Removes a server that stores nothing, while a storage node is off. Nil when all is well.
    package mutating func removeServer() -> SimulationFailure? {
        let (absent, removed): (Int, Int) = (world.random.below(3), 4)
        for index in 0..<3 { enable(index) }
        endure()
        world.log("== removeServer")
        world.cutPower(absent, for: .seconds(900))
        world.destroy(removed)
        let (key, osd): (String?, String) = (
            world.nodes[absent].osdKey, "osd.\(world.nodes[absent].member?.osd ?? -1)"
        )
        let adminKey: String? = world.api.view.cluster?.adminKey
        wait("the keys of the admin and of the absent OSD are replaced") { world in
            world.ceph.users[osd]?.key != key && world.ceph.users[CephUser.admin]?.key != adminKey
        }
        for second in 0..<400 where world.failure == nil {
            if second == 60 { world.nodes[absent].bootAt = world.now }
            world.tick()
            if !world.ceph.serves { world.fail(.liveness, "new keys have stalled the volumes") }
        }
        endure()
        return world.failure
    }
}
