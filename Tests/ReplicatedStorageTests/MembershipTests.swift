import JSON
import ReplicatedStorage
import Testing

@Suite struct MembershipTests {
    /// - Parameter osds: `u` for each that is up, `d` for each that is down.
    private func state(_ osds: String, isSettled: Bool = true, size: JSON = 3, minSize: JSON = 2)
        -> CephState
    {
        let list = osds.enumerated().map { number, letter -> JSON in
            ["uuid": .string("u\(number)"), "up": letter == "u" ? 1 : 0, "up_from": 5]
        }
        let pool: JSON = ["size": size, "min_size": minSize, "pg_num": 1]
        var state = CephState(
            map: ["osds": .array(list), "pools": [pool]],
            status: ["quorum_names": ["n0", "n1", "n2"]])
        if isSettled { state.addGroups(["pgs": [["currently": "Started/Primary/Active/Clean"]]]) }
        state.images = ["disk": 1 << 30]
        return state
    }

    @Test(arguments: [
        ("uuuu", false, "afterDrain"), ("uuu", false, "2 of 3"), ("uuu", true, "now"),
        ("duu", false, "now"), ("udu", true, "may be needed"), ("u", true, "last copy"),
    ])
    func `no needed copy is dropped`(osds: String, isForced: Bool, expected: String) {
        let cluster = StorageCluster.of(Int64(osds.count))
        func verdict(_ state: CephState) -> String {
            "\(state.removal(of: cluster.members[0], from: cluster, isForced: isForced))"
        }
        #expect(verdict(state(osds)).contains(expected))
        #expect(verdict(state(osds, isSettled: false)).contains("may be needed"))
    }

    @Test func `a write needs two copies once they are built, and also with a node down`() {
        #expect(state("uu", size: 1, minSize: 1).poolChanges.map(\.value) == [2, 1])
        #expect(state("uu", isSettled: false, size: 2, minSize: 1).poolChanges.isEmpty)
        #expect(state("uu", size: 2, minSize: 1).poolChanges.map(\.value) == [2])
        #expect(state("udd").poolChanges.isEmpty)
    }

    @Test func `health follows the copies`() {
        let states = [state("uuu"), state("uud"), state("uuu", minSize: 1), nil]
        #expect(
            states.map { StorageReport(.of(3), $0).health } == [
                .healthy, .degraded, .degraded, .unavailable,
            ])
    }

    @Test func `one node of the majority relays each verdict once`() {
        var relay = VerdictRelay()
        func osds(lost: Set<String>, on node: String = "n1") -> [Int64] {
            relay.osds(
                of: .of(3), alive: Set(["n0", "n1", "n2"]).subtracting(lost), lost: lost, on: node)
        }
        #expect(osds(lost: ["n0"], on: "n2") == [] && osds(lost: ["n0", "n2"]) == [])
        #expect(
            [osds(lost: ["n0"]), osds(lost: ["n0"]), osds(lost: []), osds(lost: ["n0"])] == [
                [0], [], [], [0],
            ])
    }

    @Test func `the Secret holds the cluster`() {
        #expect(StorageCluster(secret: StorageCluster.of(3).secret) == .of(3))
    }
}
