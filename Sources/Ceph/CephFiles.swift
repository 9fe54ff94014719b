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

    let root: String
    let node: String
    let address: String

    package init(_ configuration: MachineConfiguration) {
        root = configuration.dataDirectory + "/ceph"
        (node, address) = (configuration.name.text, configuration.address)
    }

    var settings: String { "\(root)/ceph.conf" }
    var keyring: String { "\(root)/keyring" }
    var monitor: String { "\(root)/mon" }
    var osd: String { "\(root)/osd" }
    var block: String { "\(osd)/block" }

    static func exists(_ path: String) -> Bool { access(path, F_OK) == 0 }

    var cluster: StorageCluster? { read("cluster.json").flatMap { StorageCluster(secret: $0) } }
    /// Written before the OSD is created, when its size is still zero.
    var member: StorageMember? { read("member.json").flatMap { StorageMember($0) } }
    var hasOSD: Bool { member?.bytes ?? 0 > 0 }

    package var reservedMemoryBytes: Int64 { member == nil ? 0 : Self.memoryBytes }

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

    func save(_ cluster: StorageCluster) throws {
        guard member == nil || self.cluster?.fsid ?? cluster.fsid == cluster.fsid else {
            throw StorageError(
                "\(root) holds the replicated volumes of another cluster; move it away, and reboot")
        }
        try write("cluster.json", cluster.secret.text)
        try write(
            "keyring",
            """
            [mon.]
            key = \(cluster.monitorKey)
            caps mon = "allow *"
            [client.admin]
            key = \(cluster.adminKey)
            caps mon = "allow *"
            caps osd = "allow *"

            """)
        try write("ceph.conf", settings(of: cluster))
    }

    /// Held by whoever starts, stops or changes the daemons; nil while another process has it.
    static func lock() throws -> File? {
        mkdir("/run/podmesh", 0o755)
        try Folder.make(run)
        let file: File = try File(opening: "\(run)/lock", O_RDWR | O_CREAT)
        return flock(file.descriptor, LOCK_EX | LOCK_NB) == 0 ? file : nil
    }

    static func awaitLock() async throws -> File {
        for _ in 0..<100 {
            if let file = try lock() { return file }
            try await Task.sleep(for: .milliseconds(100))
        }
        throw StorageError("another \"podmesh storage\" command is running; wait for it")
    }

    static func monitorAddress(_ address: String) -> String { "[v2:\(address):\(monitorPort)]" }
}
