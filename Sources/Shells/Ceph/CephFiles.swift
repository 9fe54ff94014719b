import Base
import Glibc
import HostSystem
import JSON
package import NodeConfiguration
import ReplicatedStorage

/// The directory `ceph` in a node's data directory. With it, Ceph starts without the API. Nothing
/// here is in Ceph's default places, so another Ceph on the host is left alone.
package struct CephFiles: Sendable {
    static let monitorPort: UInt16 = 3310
    static let lastPort: UInt16 = 3326
    static let run: String = "/run/podmesh/ceph"
    /// Taken from the node's allocatable memory.
    static let memoryBytes: Int64 = 512 << 20
    /// The same for each `qemu-storage-daemon`.
    private static let clientMemoryBytes: Int64 = 48 << 20
    private static let metadataServerMemoryBytes: Int64 = 160 << 20
    private static let fuseMemoryBytes: Int64 = 80 << 20

    package let root: String
    let node: String
    let address: String
    let isEncrypted: Bool

    package init(_ configuration: MachineConfiguration) {
        root = configuration.dataDirectory + "/ceph"
        (node, address) = (configuration.name.text, configuration.address)
        isEncrypted = configuration.network.isEncrypted
    }

    var settings: String { "\(root)/ceph.conf" }
    var keyring: String { "\(root)/keyring" }
    /// For the kernel's clients. They begin to encrypt by themselves when a daemon demands it.
    var connectionMode: String { isEncrypted ? "ms_mode=secure" : "ms_mode=prefer-crc" }
    var monitor: String { "\(root)/mon" }
    var osd: String { "\(root)/osd" }
    var block: String { "\(osd)/block" }

    static func exists(_ path: String) -> Bool { access(path, F_OK) == 0 }

    var cluster: StorageCluster? { read("cluster.json").flatMap { StorageCluster(secret: $0) } }
    /// Written before the OSD is created, when its size is still zero.
    var member: StorageMember? {
        var member: StorageMember? = read("member.json").flatMap { StorageMember($0) }
        // 0.15.0 did not record it.
        if member?.device == "" { member?.device = FileTree.target(of: block) ?? "" }
        return member
    }

    var goal: StorageGoal? { read("goal.json").flatMap { StorageGoal($0) } }

    package var reservedMemoryBytes: Int64 {
        let clients: Int = RBDDevice.images.count
        let mounts: Int = SharedMount.names.count { SharedMount(name: $0, files: self).usesFUSE }
        let shared: Int64 =
            (member != nil && cluster?.isSharing == true ? Self.metadataServerMemoryBytes : 0)
            + Int64(mounts) * Self.fuseMemoryBytes
        return (member == nil ? 0 : Self.memoryBytes) + shared
            + (clients == 0 || RBDDevice.hasKernelClient
                ? 0 : Int64(clients) * Self.clientMemoryBytes)
    }

    private func read(_ name: String) -> JSON? {
        try? JSON(parsing: SystemFile.bytes(of: "\(root)/\(name)"))
    }

    /// Synced: a keyring that is not comes back empty from a power cut.
    func write(_ name: String, _ text: String) throws {
        guard (try? SystemFile.text(of: "\(root)/\(name)")) != text else { return }
        try Folder.make(root)
        try Folder.replace(name, in: root, with: [Array(text.utf8)], calls: DiskCalls())
    }

    func save(_ member: StorageMember) throws { try write("member.json", member.json.text) }

    func save(_ goal: StorageGoal?) throws {
        guard let goal else { return try Folder.remove("\(root)/goal.json") }
        try write("goal.json", goal.json.text)
    }

    func save(_ cluster: StorageCluster) throws {
        for (name, text) in contents(for: cluster) { try write(name, text) }
    }

    func isConfigured(for cluster: StorageCluster) -> Bool {
        contents(for: cluster).allSatisfy { (try? SystemFile.text(of: "\(root)/\($0)")) == $1 }
    }

    private func contents(for cluster: StorageCluster) -> [(name: String, text: String)] {
        let keyring: String =
            cluster.monitorUser.keyring + CephUser.admin(key: cluster.adminKey).keyring
        return [
            ("cluster.json", cluster.secret.text), ("keyring", keyring),
            ("ceph.conf", settings(of: cluster)),
        ]
    }

    func requireCluster() throws -> StorageCluster {
        guard let cluster else { throw StorageError("the node has no storage configuration yet") }
        return cluster
    }

    /// Within the directory `ceph`.
    static func keyring(of daemon: CephDaemon) -> String {
        daemon == .monitor ? "mon/keyring" : "\(daemon.rawValue).keyring"
    }

    /// Where Ceph's clients look for a user's key before they read ``keyring``.
    static func keyring(ofUser name: String, in cluster: StorageCluster) -> String {
        "\(run)/\(cluster.fsid).\(name).keyring"
    }

    /// A reboot empties /run, also on a node that only mounts volumes.
    static func makeRunDirectory() throws {
        mkdir("/run/podmesh", 0o755)
        try Folder.make(run)
    }

    /// A file in ``run``, locked until it is closed; nil while another has it.
    static func lock(_ name: String) throws -> File? {
        try makeRunDirectory()
        let file: File = try File(opening: "\(run)/\(name)", O_RDWR | O_CREAT)
        return flock(file.descriptor, LOCK_EX | LOCK_NB) == 0 ? file : nil
    }

    /// Held by whoever starts, stops or changes the daemons, or their files.
    static func withLock<Value>(_ body: () async throws -> Value) async throws -> Value {
        for _ in 0..<600 {
            if let file = try lock("lock") {
                defer { withExtendedLifetime(file) {} }
                return try await body()
            }
            try await Task.sleep(for: .milliseconds(100))
        }
        throw StorageError("this node's storage is being changed; try again in a few minutes")
    }

    static func monitorAddress(_ address: String) -> String { "[v2:\(address):\(monitorPort)]" }
}
