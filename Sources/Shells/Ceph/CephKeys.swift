import Base
import ClusterSetup
import Glibc
import HostSystem
import JSON
import ReplicatedStorage

/// Ceph's users, and the key files of this node's daemons and clients. Keys reach Ceph's tools on
/// standard input only.
struct CephKeys: Sendable {
    let files: CephFiles

    /// As `mon.`, whose key is in the monitors' files. It works whatever Ceph's database holds.
    @discardableResult
    private func ceph(_ words: [String], input: String = "") async throws -> JSON {
        // That name would select the monitor's own keyring and socket.
        let options: [String] = [
            "--conf", files.settings, "--name", "mon.", "--keyring", files.keyring,
            "--admin_socket", "", "--connect-timeout", "10", "--format", "json",
        ]
        let line: [String] = ["ceph"] + options + words
        return CephClient.json(
            try await files.awaitingKeys { try await execute(line, input: input) })
    }

    func list() async throws -> [CephUser] {
        guard let entries = try await ceph(["auth", "ls"])["auth_dump"]?.array else {
            throw StorageError("cannot read the output of ceph auth ls")
        }
        return entries.compactMap(CephUser.init)
    }

    func users() async throws -> CephUsers {
        let users: [CephUser] = try await list()
        let map: JSON = try await ceph(["osd", "dump"])
        return CephUsers(users, CephState(map: map, quorum: try await ceph(["quorum_status"])))
    }

    func store(_ users: [CephUser]) async throws {
        try await ceph(["auth", "import", "--in-file", "-"], input: users.map(\.keyring).joined())
    }

    func remove(_ name: String) async throws { try await ceph(["auth", "rm", name]) }

    // MARK: Daemons

    /// Before the daemon starts.
    func provideKey(of daemon: CephDaemon) async throws {
        let cluster: StorageCluster = try files.requireCluster()
        let user: CephUser
        switch daemon {
        case .monitor: user = cluster.monitorUser
        case .metadataServer: user = .metadataServer(on: files.node, key: cluster.monitorKey)
        case .osd:
            guard let member = files.member else {
                throw StorageError("the node has no member record")
            }
            user = .osd(member.osd, key: cluster.monitorKey)
        }
        if daemon != .monitor { try await store([user]) }
        // A monitor must start on a full disk, too.
        guard !hasKey(of: cluster, daemon) else { return }
        let path: String = "\(files.root)/\(CephFiles.keyring(of: daemon))"
        try await onThreadOfItsOwn { try Self.replace(path, with: user.keyring) }
    }

    private func hasKey(of cluster: StorageCluster, _ daemon: CephDaemon) -> Bool {
        (try? SystemFile.text(of: "\(files.root)/\(CephFiles.keyring(of: daemon))"))?
            .containsBytes("key = \(cluster.monitorKey)\n") == true
    }

    /// Until the first rotation, OSDs and metadata servers may have keys of their own.
    func daemonsWithOldKey(running: Set<CephDaemon>) -> Set<CephDaemon> {
        guard let cluster = files.cluster, cluster.keyGeneration > 0 else { return [] }
        return running.union(files.member?.hasOSD == true ? [.osd] : []).filter {
            !hasKey(of: cluster, $0)
        }
    }

    private static func replace(_ path: String, with text: String) throws {
        let slash: String.Index = path.lastByteIndex(of: "/") ?? path.startIndex
        try Folder.replace(
            String(path[slash...].dropFirstBytes(1)), in: String(path[..<slash]),
            with: [Array(text.utf8)])
    }

    // MARK: Mounts

    /// Fails for a user that was confined meanwhile, since its capabilities differ.
    func key(creating user: MountUser) async throws -> String {
        let capabilities: [String] = user.capabilities.sorted(by: <).flatMap { [$0, $1] }
        let output: JSON = try await ceph(["auth", "get-or-create-key", user.name] + capabilities)
        guard let key = output["key"]?.string else {
            throw StorageError("cannot read the output of ceph auth get-or-create-key")
        }
        return key
    }

    /// The keyring stays until the next boot, which spares later mounts a command, unless the
    /// body fails.
    func withKeyring<Value>(of user: MountUser, _ body: () async throws -> Value) async throws
        -> Value
    {
        let path: String = CephFiles.keyring(ofUser: user.name, in: try files.requireCluster())
        try CephFiles.makeRunDirectory()
        if !CephFiles.exists(path) {
            let text: String = CephUser(user.name, key: try await key(creating: user), [:]).keyring
            // Other mounts may be doing the same.
            let draft: String = "\(path).\(UInt64.random(in: 0...UInt64.max))"
            try Self.replace(draft, with: text)
            try Folder.commit(draft, to: path)
        }
        do {
            return try await body()
        } catch {
            unlink(path)
            throw error
        }
    }
}

extension CephFiles {
    /// Repeats a command that the monitors have not let in. While keys are replaced, this node's
    /// files and Ceph differ for some seconds.
    func awaitingKeys(_ command: () async throws -> String) async throws -> String {
        let deadline: Instant = .now + .seconds(20)
        while true {
            do {
                return try await command()
            } catch {
                let signs: [String] = [
                    "handle_auth_bad_method", "permission denied (error connect",
                ]
                guard .now < deadline, cluster?.keyGeneration ?? 0 > 0,
                    signs.contains(where: { "\(error)".containsBytes($0) })
                else { throw error }
                try await Task.sleep(for: .seconds(1))
            }
        }
    }
}
