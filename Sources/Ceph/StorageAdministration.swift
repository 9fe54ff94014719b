import Base
import HostSystem
package import JSON
package import NodeConfiguration
import Objects
import ReplicatedStorage

/// `podmesh storage status`, `disable` and `recover`, and storage's part in removing a node.
package struct StorageAdministration: Sendable {
    private let client: CephClient
    private let say: @Sendable (String) -> Void
    private var files: CephFiles { client.files }

    package init(_ configuration: MachineConfiguration, say: @escaping @Sendable (String) -> Void) {
        client = CephClient(configuration)
        self.say = say
    }

    /// This node's copy serves while the API does not.
    private func cluster() async throws -> StorageCluster {
        guard let cluster = (try? await client.api.cluster()) ?? files.cluster else {
            throw StorageError("replicated storage is off; see \"podmesh storage enable --help\"")
        }
        guard Programs.path(of: "ceph") != nil else {
            throw StorageError("run this on a storage node, or \"apt install ceph-common\"")
        }
        return cluster
    }

    /// `docs/reference/cli.md` documents the fields.
    package func status() async throws -> JSON {
        let cluster: StorageCluster = try await cluster()
        let state: CephState? = try? await client.state()
        var json: JSON = StorageReport(cluster, state).json
        json["nodes"] = .array(
            cluster.members.map {
                let isUp: Bool = state?.osd(of: $0)?.isUp == true
                return ["name": .string($0.name), "bytes": .integer($0.bytes), "up": .bool(isUp)]
            })
        let claims: [VolumeClaim] = (try? await client.api.list()) ?? []
        let volumes: [PersistentVolume] = (try? await client.api.list()) ?? []
        json["volumes"] = .array(
            (state?.images ?? [:]).sorted(by: <).map { image, bytes in
                let uid: String? = volumes.first { $0.image == image }?.claimUID
                let claim: JSON? = claims.first { $0.uid == uid }
                    .map { .string("\($0.namespace)/\($0.name)") }
                return ["image": .string(image), "bytes": .integer(bytes), "pvc": claim ?? .null]
            })
        return json
    }

    package func isMember(_ name: String) -> Bool {
        files.cluster?[name] != nil || (name == files.node && files.member != nil)
    }

    /// - Parameter isForced: accepts fewer than three copies.
    package func disable(_ name: String, isForced: Bool) async throws {
        var cluster: StorageCluster = try await cluster()
        let local: StorageMember? = name == files.node ? files.member : nil
        guard let member = local ?? cluster[name] else {
            throw StorageError("\(name) is no storage node; see \"podmesh storage status\"")
        }
        guard local == nil || files.cluster?.fsid == cluster.fsid else {
            throw StorageError("\(files.root) belongs to another cluster; move it away, and reboot")
        }
        // Fails before anything is dropped if the result could not be stored.
        _ = try await client.api.cluster()
        guard let state = try? await client.state() else {
            throw StorageError(StorageReport(cluster, nil).problems[0])
        }
        switch state.removal(of: member, from: cluster, isForced: isForced) {
        case .refused(let reason): throw StorageError("cannot remove \(name)'s storage: \(reason)")
        case .afterDrain: try await drain(member)
        case .now: break
        }
        let lock: File = try await CephFiles.awaitLock()
        defer { withExtendedLifetime(lock) {} }
        cluster[name] = nil
        if state.osds.allSatisfy({ $0.uuid == member.uuid }) {
            let keys: [ObjectKey] = [
                StorageCluster.classKey, StorageCluster.driverKey, StorageCluster.key,
                StorageReport.key,
            ]
            for key in keys { try await client.api.perform(.delete(key)) }
        } else {
            // The monitor that is removed would not respond.
            try files.save(cluster)
            try await client.ceph(["mon", "rm", name])
            try await drop(state.osd(of: member).map { [$0] } ?? [])
            try await client.api.perform(cluster.write(ofMember: name))
        }
        if local != nil { try await erase() }
        say("\(name) is no longer a storage node.")
    }

    private func drain(_ member: StorageMember) async throws {
        say("Moving the copies of \(member.name) to other nodes.")
        try await client.ceph(["osd", "out", "\(member.osd)"])
        // OSDs take a moment to notice, so one look at a calm cluster proves nothing.
        var calm: Int = 0
        try await poll(for: .unhurried, each: .seconds(3), or: "the copies have not moved") {
            let state: CephState? = try? await client.state()
            let isCalm: Bool = state.map { $0.isAtRest && $0.osds.allSatisfy(\.isUp) } ?? false
            calm = isCalm ? calm + 1 : 0
            return calm == 3
        }
    }

    private func drop(_ osds: [CephState.OSD]) async throws {
        for number in osds.map({ "\($0.number)" }) {
            for verb in ["add-noup", "down"] { try await client.ceph(["osd", verb, number]) }
            // `osd purge` asks the manager first.
            try await client.ceph(["osd", "purge-actual", number, "--yes-i-really-mean-it"])
        }
        try await client.adjustPool(client.osdMap())
    }

    private func erase() async throws {
        for daemon in files.daemons { try await daemon.stop() }
        try OSDDisk.erase(files)
        for name in ["mon", "osd.keyring", "member.json"] {
            try FileTree.remove("\(files.root)/\(name)")
        }
    }

    /// Continues with this node's monitor and copies alone.
    ///
    /// - Parameter confirm: throws to leave everything as it is.
    package func recover(confirm: () throws -> Void) async throws {
        guard var cluster = try await client.api.cluster(), let member = files.member else {
            throw StorageError("run this on the storage node that survived")
        }
        let others: [String] = cluster.members.map(\.name).filter { $0 != member.name }
        guard others.count < StorageCluster.copies else {
            throw StorageError(
                "of more than three storage nodes none has all data; bring them back")
        }
        say(
            "The copies on \(others.joined(separator: " and ")) are given up, with any writes that "
                + "this node has missed. Those machines must stay off until they are erased.")
        try confirm()
        say("Looking for a quorum.")
        guard (try? await client.ceph(["status"]))?["quorum_names"].strings.count ?? 0 <= 1 else {
            throw StorageError("Ceph has a quorum; use \"podmesh storage disable NODE\" instead")
        }
        let lock: File = try await CephFiles.awaitLock()
        defer { withExtendedLifetime(lock) {} }
        for daemon in files.daemons { try await daemon.stop() }
        let map: String = "\(CephFiles.run)/monmap"
        try await execute(files.monitorCommand + ["--extract-monmap", map])
        for name in others {
            // It fails where an interrupted run has removed it.
            _ = try? await execute(["monmaptool", map, "--rm", name])
            cluster[name] = nil
        }
        try await execute(files.monitorCommand + ["--inject-monmap", map])
        try files.save(cluster)
        try await files.monitorProcess.keepRunning()
        try await drop(client.osdMap().osds.filter { $0.uuid != member.uuid })
        for name in others { try await client.api.perform(cluster.write(ofMember: name)) }
        say("Volumes have one copy now. Run \"podmesh storage enable\" on two more nodes.")
    }

    /// For a node that is reset, once its volumes are unmounted.
    package func stop(erasing: Bool) async throws {
        for image in RBDDevice.images { try await RBDDevice(image: image, client: client).unmap() }
        for daemon in files.daemons { try await daemon.stop() }
        if erasing { try await erase() }
        guard files.member == nil else { return say("Replicated volumes stay in \(files.root).") }
        for path in [files.root, CephFiles.run] { try FileTree.remove(path) }
    }
}
