import Base
import Foundation
import HostFacts
import HostNetwork
import HostSystem
import JSON
import Kubelet
package import NodeConfiguration
import Objects
import ReplicatedStorage

/// `podmesh storage enable`. Each step looks whether it is done, so it can be repeated.
package struct StorageSetup: Sendable {
    private let client: CephClient
    private let say: @Sendable (String) -> Void
    private var files: CephFiles { client.files }

    /// Pacific, as in Debian 12.
    private static let releaseMin: Int = 16
    /// Without a manager their number cannot change later.
    private static let placementGroups: String = "32"

    package init(_ configuration: MachineConfiguration, say: @escaping @Sendable (String) -> Void) {
        client = CephClient(configuration)
        self.say = say
    }

    package func enable(on disk: OSDDisk, asDefault: Bool) async throws {
        say("Checking this machine.")
        try checkMachine()
        let lock: File = try await CephFiles.awaitLock()
        defer { withExtendedLifetime(lock) {} }
        let bytes: Int64 = try await disk.check(files)
        let classes: [StorageClass] = try await client.api.list()
        if classes.contains(where: { $0.name == StorageCluster.className && !$0.isReplicated }) {
            throw StorageError(
                "the StorageClass \"replicated\" is another provisioner's; delete it")
        }
        var cluster: StorageCluster = try await findCluster()
        try files.save(cluster)
        for daemon in files.daemons { try await daemon.keepRunning() }
        var member: StorageMember =
            files.member
            ?? StorageMember(
                name: files.node, address: files.address, uuid: UUID().uuidString.lowercased(),
                osd: -1, bytes: 0)
        try await checkAdmission(of: member, bytes: bytes, to: cluster)
        try files.save(member)
        if cluster.members.isEmpty { try await startMonitor(of: cluster) }
        try await startOSD(&member, on: disk, bytes: bytes)
        // Last on a node that joins: a monitor that nobody reaches would cost the quorum.
        try await startMonitor(of: cluster)
        if cluster.members.isEmpty {
            try await client.ceph(["osd", "pool", "create", "rbd", Self.placementGroups])
            try await client.rbd(["pool", "init"], limit: .minutes(5))
        }
        cluster[member.name] = member
        for write in [cluster.write(ofMember: member.name)] + StorageCluster.classObjects {
            try await client.api.perform(write)
        }
        try files.save(cluster)
        try await client.adjustPool(client.osdMap())
        if asDefault { try await makeDefault(among: classes) }
        say("\(member.name) stores \(sizeText(bytes)). Copies are built in the background.")
        if let missing = cluster.missingProtection { say("Warning: \(missing).") }
    }

    private func checkMachine() throws {
        let missing: [String] =
            ["ceph-mon", "ceph-osd"].filter { Programs.path(of: $0) == nil }
            + RBDDevice.missingPackages
        guard missing.isEmpty else {
            throw StorageError(
                "packages are missing; run \"apt install --no-install-recommends "
                    + "\(missing.joined(separator: " "))\", and then this command again")
        }
        guard files.member == nil else { return }
        let free: Int64 =
            MachineStatistics.ofThisMachine(pods: "/", images: "/").memory.availableBytes
        guard free >= CephFiles.memoryBytes else {
            throw StorageError(
                "Ceph needs \(sizeText(CephFiles.memoryBytes)) of memory, and \(sizeText(free)) "
                    + "are available; move Pods to other nodes")
        }
        let taken: TransportPort? = IPv4Address(files.address)
            .flatMap { ListeningPorts.read().ports(on: $0).first(where: Self.isCephs) }
        if let taken {
            throw StorageError("port \(taken) is in use; \"ss -ltnp\" shows the program to move")
        }
    }

    private static func isCephs(_ port: TransportPort) -> Bool {
        port.transport == "TCP"
            && (CephFiles.monitorPort...CephFiles.lastPort).contains(port.number)
    }

    /// Of nodes that begin at the same time, the one whose Secret is stored founds the cluster. A
    /// member puts back the Secret that a restored snapshot lacks.
    private func findCluster() async throws -> StorageCluster {
        var cluster: StorageCluster = StorageCluster(
            fsid: UUID().uuidString.lowercased(), monitorKey: try await Self.newKey(),
            adminKey: try await Self.newKey(), founder: files.node)
        if files.member != nil, let known = files.cluster { cluster = known }
        try await client.api.perform(.create(.secrets, cluster.secret))
        let failure: String =
            "\"podmesh storage enable\" has not finished on the first storage node; repeat it there"
        try await poll(for: .minutes(3), or: failure) {
            guard let stored = try await client.api.cluster() else { return false }
            cluster = stored
            return !stored.members.isEmpty || stored.founder == files.node
        }
        return cluster
    }

    private static func newKey() async throws -> String {
        try await execute(["ceph-authtool", "--gen-print-key"]).filter { !$0.isNewline }
    }

    private func checkAdmission(
        of member: StorageMember, bytes: Int64, to cluster: StorageCluster
    ) async throws {
        let isReplaced: Bool = cluster[member.name].map { $0.uuid != member.uuid } ?? false
        let isDropped: Bool =
            files.hasOSD ? try await client.osdMap().osd(of: member) == nil : false
        guard !isReplaced, !isDropped, member.address == files.address else {
            throw StorageError(
                "this node's earlier storage was lost, removed or had another address; run "
                    + "\"podmesh storage disable\" first")
        }
        guard !files.hasOSD else { return }
        var oldest: Int = Self.releaseMin
        if !cluster.members.isEmpty {
            var larger: StorageCluster = cluster
            larger[member.name] = member
            larger[member.name]?.bytes = bytes
            guard larger.members.count <= StorageCluster.membersMax else {
                throw StorageError("there can be only nine storage nodes; grow those instead")
            }
            guard let monitors = try? await client.ceph(["mon", "dump"]) else {
                throw StorageError(
                    "cannot reach Ceph; open TCP ports \(CephFiles.monitorPort) to "
                        + "\(CephFiles.lastPort) between the nodes, and check their clocks")
            }
            oldest = Int(monitors["min_mon_release"]?.integer ?? 0)
            guard try await client.images().values.reduce(0, +) <= larger.capacityBytes else {
                throw StorageError("the volumes would not fit; give this node the others' size")
            }
        }
        let release: Int = Programs.version(of: "ceph-mon").first ?? 0
        guard release >= oldest, cluster.members.isEmpty || release <= oldest + 2 else {
            throw StorageError(
                "this node has Ceph \(release), but needs \(oldest) to \(oldest + 2); upgrade the "
                    + "older distribution")
        }
    }

    private func startMonitor(of cluster: StorageCluster) async throws {
        if !CephFiles.exists(files.monitor) {
            say("Creating the monitor.")
            let (map, draft): (String, String) = ("\(CephFiles.run)/monmap", files.monitor + ".new")
            if cluster.members.isEmpty {
                try await execute([
                    "monmaptool", "--create", "--clobber", "--fsid", cluster.fsid, "--addv",
                    files.node, CephFiles.monitorAddress(files.address), map,
                ])
            } else {
                try await execute(["ceph", "--conf", files.settings, "mon", "getmap", "-o", map])
            }
            try FileTree.remove(draft)
            let options: [String] = [
                "--mon-data", draft, "--monmap", map, "--keyring", files.keyring,
            ]
            try await execute(files.monitorCommand + ["--mkfs"] + options, limit: .minutes(5))
            try await Self.sync(draft)
            try Folder.rename(draft, to: files.monitor, calls: DiskCalls())
            try Folder.sync(files.root, calls: DiskCalls())
        }
        try await start(files.monitorProcess) {
            try await client.ceph(["status"])["quorum_names"].strings.contains(files.node)
        }
    }

    private func startOSD(_ member: inout StorageMember, on disk: OSDDisk, bytes: Int64)
        async throws
    {
        if !files.hasOSD {
            say("Creating the OSD.")
            guard let number = try await client.ceph(["osd", "new", member.uuid])["osdid"]?.integer
            else { throw StorageError("Ceph gave the OSD no number; try again") }
            member.osd = number
            try files.save(member)
            let keyring: String = try await execute([
                "ceph", "--conf", files.settings, "auth", "get-or-create", "osd.\(number)", "mon",
                "allow profile osd", "osd", "allow *",
            ])
            try files.write("osd.keyring", keyring)
            try OSDDisk.erase(files)
            try await disk.provide(bytes, files)
            try await execute(
                files.osdCommand + ["--mkfs", "--osd-uuid", member.uuid], limit: .minutes(30))
        } else if bytes > member.bytes {
            say("Growing the OSD.")
            try await files.osdProcess.stop()
            try await disk.provide(bytes, files)
            try await execute(
                [
                    "env", "CEPH_CONF=\(files.settings)", "ceph-bluestore-tool",
                    "bluefs-bdev-expand", "--path", files.osd,
                ],
                limit: .minutes(30))
        } else {
            // The device may have a new name.
            try await disk.provide(bytes, files)
        }
        try await Self.sync(files.osd)
        member.bytes = bytes
        try files.save(member)
        // An interrupted removal may have marked it out.
        for verb in ["in", "rm-noup"] { try await client.ceph(["osd", verb, "\(member.osd)"]) }
        try await start(files.osdProcess) { [member] in
            try await client.osdMap().osd(of: member)?.isUp == true
        }
    }

    private static func sync(_ directory: String) async throws {
        try await execute(["find", directory, "-exec", "sync", "{}", "+"], limit: .minutes(5))
    }

    private func start(_ daemon: CephProcess, until isUp: () async throws -> Bool) async throws {
        try await poll(for: .minutes(5), or: "Ceph did not start; see \(daemon.log)") {
            try await daemon.keepRunning()
            return try await isUp()
        }
    }

    private func makeDefault(among classes: [StorageClass]) async throws {
        let former: [ObjectKey] =
            classes
            .filter { $0.metadata.annotations[StorageClass.defaultAnnotation] == "true" }.map(\.key)
        for key in [StorageCluster.classKey] + former {
            let value: JSON = .string("\(key == StorageCluster.classKey)")
            try await client.api.perform(
                .patch(key, ["metadata": ["annotations": [StorageClass.defaultAnnotation: value]]]))
        }
    }
}
