import ReplicatedStorage
import Testing

/// What the commands reject, and where they send the user.
@Suite struct RequestTests {
    private func request(of count: Int64, hasDisk: Bool = true, _ state: CephState?)
        -> StorageRequest
    {
        let cluster = StorageCluster.of(count)
        var local = LocalStorage()
        (local.cluster, local.member, local.hasMonitor) = (
            cluster, hasDisk ? cluster["n0"] : nil, hasDisk
        )
        return StorageRequest(on: "n0", local, cluster, state)
    }

    private func error(_ body: () throws -> Any) -> String {
        do { return "accepted: \(try body())" } catch { return "\(error)" }
    }

    private func enable(_ request: StorageRequest, bytes: Int64 = 11 << 30, version: [Int] = [16])
        -> String
    {
        error {
            try request.enable(
                on: OSDDisk(bytes: bytes), uuid: "new", asDefault: false, version: version)
        }
    }

    @Test func `enable says that a removal has not ended`() {
        var (cluster, local) = (StorageCluster.of(3), LocalStorage())
        (local.cluster, local.member, local.goal) = (cluster, cluster["n2"], .leave(isForced: true))
        cluster["n2"] = nil
        let request = StorageRequest(on: "n2", local, cluster, state("uu"))
        #expect(enable(request).contains("still being removed"))
    }

    @Test func `with all disks lost, every command points at the one that works`() throws {
        let request = request(of: 3, hasDisk: false, nil)
        let errors = [
            enable(request), error { try request.disable("n0", isForced: true) },
            error { try request.lostMembers(responding: []) },
        ]
        #expect(errors.allSatisfy { $0.contains("podmesh storage recover --start-over") })
        #expect(try request.startOver().count == 2)
    }

    @Test func `storage that serves is neither recovered nor started over`() {
        let request = request(of: 3, state("uud"))
        #expect(error { try request.startOver() }.contains("Ceph serves its volumes"))
        #expect(error { try request.lostMembers(responding: []) }.contains("has a quorum"))
    }

    @Test func `recovery gives up only silent nodes, and needs a copy of everything`() throws {
        let request = request(of: 5, nil)
        let lost = try request.lostMembers(responding: ["n1"])
        #expect(lost.map(\.name) == ["n2", "n3", "n4"])
        #expect(try request.recover(givingUp: lost, holders: ["a": [1, 2, 3]]).count == 1)
        #expect(
            error { try request.recover(givingUp: lost, holders: ["a": [0, 2], "b": [2, 3, 4]]) }
                .contains("1 of 2 parts"))
    }

    @Test(arguments: [([18, 2, 7], true), ([19, 2, 2], false), ([19, 2, 3], true)])
    func `an OSD does not grow with a release that would break it`(version: [Int], grows: Bool) {
        let request = request(of: 3, state("uuu"))
        #expect(enable(request, bytes: 12 << 30, version: version).hasPrefix("accepted") == grows)
        #expect(enable(request, version: version).hasPrefix("accepted"))
    }
}
