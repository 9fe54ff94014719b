import JSON
import ReplicatedStorage
import Testing

/// - Parameter osds: `u` for each that is up, `d` for each that is down, `o` for up and out.
///   `U` and `D` have the flag `noup`.
func state(
    _ osds: String, isSettled: Bool = true, size: JSON = 3, minSize: JSON = 2, remapped: JSON = [],
    bootEpoch: Int64 = 5
) -> CephState {
    let list = osds.enumerated().map { number, letter -> JSON in
        [
            "osd": .integer(Int64(number)), "uuid": .string("u\(number)"),
            "up": "dD".contains(letter) ? 0 : 1, "in": letter == "o" ? 0 : 1,
            "up_from": .integer(bootEpoch),
            "state": "UD".contains(letter) ? ["noup"] : [],
        ]
    }
    let pool: JSON = ["size": size, "min_size": minSize, "pg_num": 1]
    var state = CephState(
        map: ["osds": .array(list), "pools": [pool], "pg_temp": remapped],
        quorum: ["quorum_names": ["n0", "n1", "n2"], "monmap": ["min_mon_release": 16]])
    if isSettled {
        state.addGroups(["pgs": [["currently": "Started/Primary/Active/Clean"]]], of: 0)
    }
    state.pool = .of(["disk": 1 << 30])
    return state
}

@Suite struct MembershipTests {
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
        #expect(
            state("uu", size: 1, minSize: 1).poolChanges == [
                .setPool("size", 2), .setPool("min_size", 1),
            ])
        #expect(state("uu", isSettled: false, size: 2, minSize: 1).poolChanges.isEmpty)
        #expect(state("uu", size: 2, minSize: 1).poolChanges == [.setPool("min_size", 2)])
        #expect(state("udd").poolChanges.isEmpty)
    }

    @Test func `the pools of CephFS count too, and a pool that the map lacks does not`() {
        let pools: JSON = [
            ["pool_name": "rbd", "size": 1, "min_size": 1, "pg_num": 1],
            ["pool_name": "shared-data", "size": 2, "min_size": 2, "pg_num": 1],
        ]
        let map: JSON = ["osds": [["osd": 0, "up": 1]], "pools": pools, "pool_max": 2]
        for group: JSON in ["2.0", "3.0"] {
            var state = CephState(map: map, quorum: [:])
            let clean: JSON = "Started/Primary/Active/Clean"
            state.addGroups(
                ["pgs": [["pg": "1.0", "currently": clean], ["pg": group, "currently": clean]]],
                of: 0)
            #expect(state.isSettled == (group == "2.0"))
            #expect(state.poolChanges.first == .setPool("size", 1, pool: "shared-data"))
        }
    }

    @Test func `health follows the copies`() {
        let states = [state("uuu"), state("uud"), state("uuu", minSize: 1), nil]
        #expect(
            states.map { StorageReport(.of(3), $0).health } == [
                .healthy, .degraded, .degraded, .unavailable,
            ])
    }

    @Test func `storage is not healthy while min_size waits for a remapping to end`() {
        let remapping = state("uuu", minSize: 1, remapped: [["pgid": "1.0"]])
        #expect(StorageReport(.of(3), remapping).health == .degraded)
    }

    @Test func `a node that is joining is not reported as down`() {
        #expect("\(StorageReport(.of(4), state("uuuu")).problems)".contains("n3 has not joined"))
        #expect("\(StorageReport(.of(4), state("uuud")).problems)".contains("n3 is down"))
    }

    @Test(arguments: [("MDS_CLIENT_LATE_RELEASE", "Client n2"), ("MDS_SLOW_REQUEST", "1 of them")])
    func `storage is not healthy while CephFS requests hang`(check: String, expected: String) {
        var (cluster, ceph, checks) = (StorageCluster.of(3), state("uuu"), [:] as JSON)
        cluster.isSharing = true
        checks[check] = ["summary": ["message": "1 of them"], "detail": [["message": "Client n2"]]]
        ceph.addChecks(["checks": checks])
        let report = StorageReport(cluster, ceph)
        #expect(report.health == .degraded && "\(report.problems)".contains(expected))
    }

    @Test func `a disk that has returned wrong bytes is named`() {
        var cluster = StorageCluster.of(3)
        cluster["n1"]?.device = "/dev/sdb"
        cluster["n1"]?.readErrors = 6
        let report = StorageReport(StorageCluster(secret: cluster.secret) ?? .of(3), state("uuu"))
        #expect(report.health == .degraded)
        #expect(
            report.problems.map { $0.hasPrefix("the disk /dev/sdb on n1 has failed 6") } == [true])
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
