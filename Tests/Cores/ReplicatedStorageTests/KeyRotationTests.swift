import Base
import JSON
import Objects
import ReplicatedStorage
import Testing

/// What must not happen to keys. `StorageScenarioTests` covers that they are replaced.
@Suite struct KeyRotationTests {
    private var view = StorageView()
    private var local = LocalStorage()
    private var users = [CephUser.admin(key: "a")]
    private var osds = "uuu"
    private var pool = PoolContents.of([:])

    init() {
        (view.isCurrent, view.hasLeader, view.alive) = (true, true, ["n0", "n1", "n2"])
        view.cluster = .of(3)
        view.servers = (0..<3).map {
            StorageServer(name: "n\($0)", uid: "id\($0)", address: "10.0.0.\($0)")
        }
        view.cluster?.servers = ["id0": "10.0.0.0", "id1": "10.0.0.1", "id2": "10.0.0.2"]
        (local.member, local.isConfigured) = (view.cluster?["n0"], true)
        (local.hasMonitor, local.isInQuorum, local.running) = (true, true, [.osd, .monitor])
        local.osdState = "active"
    }

    /// What n0 does, if nothing that it does has any effect.
    private func actions(within seconds: Int64 = 30) -> [StorageAction] {
        var (core, local) = (StorageCore(node: "n0", address: "10.0.0.0"), local)
        local.cluster = local.cluster ?? view.cluster
        let monitors: JSON = [["name": "n0"], ["name": "n1"], ["name": "n2"]]
        let list = osds.enumerated().map { number, letter -> JSON in
            [
                "osd": .integer(Int64(number)), "uuid": .string("u\(number)"), "in": 1,
                "up": letter == "u" ? 1 : 0,
            ]
        }
        var ceph = CephState(
            map: ["osds": .array(list)],
            quorum: ["quorum_names": ["n0", "n1", "n2"], "monmap": ["mons": monitors]])
        ceph.addGroups(["pgs": [["currently": "Started/Primary/Active/Clean"]]], of: 0)
        var done: [StorageAction] = []
        var inputs: [StorageInput] = []
        for second in 0...seconds {
            var out = Outbox<StorageEffect>()
            for input in [.view(view)] + exchange(&inputs, with: []) {
                core.step(input, at: .zero + .seconds(second), into: &out)
            }
            for case .perform(let ticket, let action) in out.take() {
                var response = StorageResponse.done
                switch action {
                case .inspectNode: response = .node(local)
                case .inspectCeph: response = .ceph(ceph)
                case .inspectUsers: response = .users(CephUsers(users, ceph))
                case .listSnapshots: response = .images(pool)
                default: if !done.contains(action) { done.append(action) }
                }
                inputs.append(.finished(ticket, .success(response)))
            }
        }
        return done
    }

    private var next: StorageCluster? {
        for case .replaceKeys(let cluster, _) in actions() { return cluster }
        return nil
    }

    private var stored: [CephUser] {
        for case .storeUsers(let users) in actions() { return users }
        return []
    }

    private mutating func mount(on node: String, as user: JSON? = nil) {
        var attachment = VolumeAttachment(
            driver: StorageCluster.driver, handle: "disk", persistentVolume: "pv", node: node)
        var annotations: JSON = ["podmesh.io/ceph-clients": "10.0.9.9:0/7"]
        annotations["podmesh.io/ceph-user"] = user
        attachment.metadata.json["annotations"] = annotations
        view.objects.attachments.append(attachment)
    }

    private mutating func rotate() {
        view.cluster?.keyGeneration = 1
        for name in ["n0", "n1", "n2"] { view.cluster?[name]?.keyGeneration = 1 }
    }

    @Test func `new keys have a type that every kernel knows, or that of the old key`() throws {
        var random = Random(seed: 1)
        let first = try #require(Base64.decode(CephKey.make(using: &random)))
        #expect(first.count == 28 && first.prefix(2) == [1, 0] && first[10...11] == [16, 0])
        let old: [UInt8] = [2, 0, 1, 1, 1, 1, 1, 1, 1, 1, 32, 0] + Array(repeating: 7, count: 32)
        let new = try #require(
            Base64.decode(CephKey.make(like: Base64.encode(old), using: &random)))
        #expect(new.count == 44 && new.prefix(12) == old.prefix(12) && new != old)
    }

    @Test func `a new map of the monitors accepts the keys that the cluster has`() {
        let old = "epoch 2\nmin_mon_release 16 (pacific)\n0: v2:10.0.0.1:3310/0 mon.auth_cipher\n"
        let ciphers = """
            auth_epoch 0
            auth_service_cipher aes
            auth_allowed_ciphers aes, aes256k
            auth_preferred_cipher aes
            """
        let options = CephKey.cipherOptions(ofMap: old + ciphers)
        #expect(options.count == 6 && options[2...3] == ["--auth-allowed-ciphers", "aes,aes256k"])
        #expect(CephKey.cipherOptions(forToolWithUsage: "[--auth-service-cipher <c>]") == options)
        #expect(
            CephKey.cipherOptions(ofMap: old) + CephKey.cipherOptions(forToolWithUsage: "") == [])
    }

    @Test mutating func `keys are replaced only if the monitors can follow`() {
        #expect(next == nil)
        view.cluster?.servers["gone"] = "10.0.0.9"
        #expect(next?.keyGeneration == 1 && next?.servers.count == 3)
        view.alive = ["n0", "n1"]
        #expect(next != nil)
        view.alive = ["n0"]
        #expect(next == nil)
        view.alive = ["n0", "n1", "n2"]
        // It runs 0.17.0.
        view.cluster?["n2"]?.keyGeneration = nil
        #expect(next == nil)
    }

    @Test mutating func `the admin's key is confined while an older release's mount has it`() {
        view.cluster?.servers["gone"] = "10.0.0.9"
        mount(on: "removed")
        mount(on: "n1", as: "client.rbd")
        #expect(next?.isAdminKeyRetired == false)
        mount(on: "n2")
        var random = Random(seed: 1)
        view.cluster = next?.replacingKeys(ofDaemons: true, using: &random)
        #expect(view.cluster?.adminKey == "a" && view.cluster?.monitorKey != "m")
        let grants = ["0.0", "0.1", "0.2", "9.9"].map { "allow * network 10.0.\($0)/32" }
        #expect(stored.map { $0.capabilities["osd"] } == [grants.joined(separator: ", ")])
        view.objects.attachments.removeLast()
        #expect(next?.replacingKeys(ofDaemons: false, using: &random).adminKey ?? "a" != "a")
    }

    @Test mutating func `an old key is removed when no mount and no export can have it`() {
        rotate()
        users += ["rbd", "cephfs-a", "rbd.1", "mine"].map {
            CephUser("client.\($0)", key: "k", [:])
        }
        mount(on: "n1", as: "client.rbd")
        #expect(stored.map(\.name) == ["client.rbd", "client.cephfs-a"])
        users = [.admin(key: "a")] + stored
        func removed(within seconds: Int64) -> [String] {
            actions(within: seconds).compactMap {
                if case .removeUser(let name) = $0 { name } else { nil }
            }
        }
        #expect(removed(within: 290) == [] && removed(within: 400) == ["client.cephfs-a"])
        pool = .of(["a.export": 1])
        #expect(removed(within: 400) == [])
    }

    @Test mutating func `a false verdict changes no running OSD's key`() {
        rotate()
        view.cluster?["n2"]?.keyGeneration = 0
        view.alive = ["n0", "n1"]
        #expect(stored == [])
        osds = "uud"
        #expect(stored.map(\.name) == ["osd.2", "mds.node-n2"])
    }

    @Test mutating func `a restored copy of the cluster leaves the original's keys alone`() {
        rotate()
        users.append(CephUser("client.rbd", key: "k", [:]))
        #expect(stored.count == 1)
        local.member = nil
        #expect(stored == [])
    }

    @Test mutating func `a restored snapshot does not bring old keys back`() {
        local.cluster = view.cluster
        local.cluster?.keyGeneration = 2
        local.cluster?.monitorKey = "new"
        let restoration = view.cluster?.write(keysOf: local.cluster ?? .of(0))
        #expect(actions().contains { $0 == restoration.map(StorageAction.write) })
        #expect(!actions().contains { if case .saveCluster = $0 { true } else { false } })
    }

    @Test
    mutating func `a daemon restarts to encrypt only in its turn, and while all others serve`() {
        local.unencrypted = [.osd]
        view.cluster?["n0"]?.isUnencrypted = true
        view.cluster?.restarting = "n1"
        #expect(!actions().contains(.stop(.osd)))
        view.cluster?.restarting = "n0"
        #expect(actions().contains(.stop(.osd)))
        osds = "udu"
        #expect(!actions().contains(.stop(.osd)))
    }
}
