import Base
import Foundation
import HostSystem
import JSON
import ReplicatedStorage

/// This node's monitor and OSD. Call its methods that change them with ``CephFiles/withLock(_:)``.
struct LocalCeph: Sendable {
    let files: CephFiles

    private static let mapFile: String = "\(CephFiles.run)/monmap"

    /// What its files say.
    var stored: LocalStorage {
        var local: LocalStorage = LocalStorage()
        (local.cluster, local.member, local.goal) = (files.cluster, files.member, files.goal)
        local.isConfigured = local.cluster.map(files.isConfigured) ?? false
        local.hasMonitor = CephFiles.exists(files.monitor)
        local.hasRemains =
            CephFiles.exists(files.osd) || !(RBDDevice.images + SharedMount.names).isEmpty
        local.lacksMetadataServer = Programs.path(of: "ceph-mds") == nil
        return local
    }

    func inspect() async throws -> LocalStorage {
        guard CephFiles.exists(files.root) else { return LocalStorage() }
        var local: LocalStorage = try await onThreadOfItsOwn {
            var local: LocalStorage = stored
            guard local.member != nil else { return local }
            for daemon in CephDaemon.allCases where files.process(daemon).pid != nil {
                files.process(daemon).limitLog()
                local.running.insert(daemon)
            }
            local.withOldKey = CephKeys(files: files).daemonsWithOldKey(running: local.running)
            local.unencrypted = local.running.filter(isUnencrypted)
            if let status = AdminSocket.ask(.monitor, ["prefix": "mon_status"]),
                status["monmap"] != nil
            {
                local.monitors = CephState.monitors(in: status)
                local.isInQuorum = ["leader", "peon"].contains(status["state"])
            }
            local.osdState = AdminSocket.ask(.osd, ["prefix": "status"])?["state"]?.string
            local.readErrors = CephOutput.readErrors(
                in: AdminSocket.ask(.osd, ["prefix": "perf dump", "logger": "bluestore"]))
            return local
        }
        if local.hasMonitor, !local.running.contains(.monitor) {
            local.monitors = try? await CephFiles.withLock {
                CephOutput.monitors(inMap: try await storedMap())
            }
        }
        return local
    }

    private func isUnencrypted(_ daemon: CephDaemon) -> Bool {
        let option: String = "ms_service_mode"
        guard files.isEncrypted,
            let mode = AdminSocket.ask(daemon, ["prefix": "config get", "var": .string(option)])?[
                option]?.string
        else { return false }
        return mode != "secure"
    }

    /// As text, from the store of a monitor that does not run.
    private func storedMap() async throws -> String {
        try await execute(files.monitorCommand + ["--extract-monmap", Self.mapFile])
        return try await execute(["monmaptool", "--print", Self.mapFile])
    }

    /// The monitors add Ceph's features to it when they have a quorum.
    private func writeMap(_ addresses: [String: String], ciphers: [String]) async throws {
        let entries: [String] = addresses.sorted(by: <).flatMap {
            ["--addv", $0, CephFiles.monitorAddress($1)]
        }
        let fsid: String = files.cluster?.fsid ?? ""
        try await execute(
            ["monmaptool", "--create", "--clobber", "--fsid", fsid] + ciphers + entries
                + [Self.mapFile])
    }

    func createMonitor(isFirst: Bool) async throws {
        if isFirst {
            let usage: String = try await execute(["sh", "-c", "monmaptool --help 2>&1 || true"])
            try await writeMap(
                [files.member?.name ?? files.node: files.address],
                ciphers: CephKey.cipherOptions(forToolWithUsage: usage))
        } else {
            try await execute([
                "ceph", "--conf", files.settings, "mon", "getmap", "-o", Self.mapFile,
            ])
        }
        let draft: String = files.monitor + ".new"
        try FileTree.remove(draft)
        let options: [String] = [
            "--mon-data", draft, "--monmap", Self.mapFile, "--keyring", files.keyring,
        ]
        try await execute(files.monitorCommand + ["--mkfs"] + options, limit: .minutes(5))
        try await Self.sync(draft)
        try Folder.commit(draft, to: files.monitor)
    }

    func inject(monitors: [String: String]) async throws {
        try await writeMap(monitors, ciphers: CephKey.cipherOptions(ofMap: storedMap()))
        try await execute(
            files.monitorCommand + ["--inject-monmap", Self.mapFile], limit: .minutes(5))
    }

    /// Renamed first, so that no monitor starts on half of a store.
    func discardMonitor() throws {
        let draft: String = files.monitor + ".new"
        try FileTree.remove(draft)
        guard CephFiles.exists(files.monitor) else { return }
        try Folder.commit(files.monitor, to: draft)
        try FileTree.remove(draft)
    }

    func formatOSD() async throws {
        guard let member = files.member else { throw StorageError("the node has no member record") }
        try await CephKeys(files: files).provideKey(of: .osd)
        try await execute(
            files.osdCommand + ["--mkfs", "--osd-uuid", member.uuid], limit: .minutes(30))
        try await Self.sync(files.osd)
    }

    func expandOSD() async throws {
        let tool: [String] = ["env", "CEPH_CONF=\(files.settings)", "ceph-bluestore-tool"]
        try await execute(tool + ["bluefs-bdev-expand", "--path", files.osd], limit: .minutes(30))
        try await Self.sync(files.osd)
    }

    func eraseOSD() throws {
        try OSDDisk.erase(files)
        for name in ["mds.keyring", "osd.keyring", "member.json"] {
            try FileTree.remove("\(files.root)/\(name)")
        }
    }

    private static func sync(_ directory: String) async throws {
        try await execute(["find", directory, "-exec", "sync", "{}", "+"], limit: .minutes(5))
    }

    /// The OSDs of each placement group by the last map in the monitor's store, which needs no
    /// quorum: those that served it, and those that would if all were up. It stops the monitor.
    func holders() async throws -> [String: Set<Int64>] {
        let map: String = "\(CephFiles.run)/osdmap"
        try await files.process(.monitor).stop()
        try await execute([
            "ceph-monstore-tool", files.monitor, "get", "osdmap", "--", "--out", map,
        ])
        let tool: [String] = ["osdmaptool", map, "--test-map-pgs-dump"]
        return try await CephOutput.holders(in: [execute(tool), execute(tool + ["--mark-up-in"])])
    }

    func newCluster() -> StorageCluster {
        var random: SystemRandomNumberGenerator = SystemRandomNumberGenerator()
        return StorageCluster(
            fsid: UUID().uuidString.lowercased(), monitorKey: CephKey.make(using: &random),
            adminKey: CephKey.make(using: &random), founder: files.node)
    }
}
