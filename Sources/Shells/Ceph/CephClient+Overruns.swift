import Base
import ClusterSetup
import Glibc
import HostSystem
import JSON
import Objects
import ReplicatedStorage

/// The looks and kills of `OverrunGuard`.
extension CephClient {
    /// This blocks.
    static func usage(_ thresholdBytes: Int64) -> StorageResponse {
        func list(_ request: JSON) -> [JSON]? {
            var request: JSON = request
            request["format"] = "json"
            return AdminSocket.ask(.metadataServer, request)?.array
        }
        guard AdminSocket.ask(.metadataServer, ["prefix": "status"])?["state"] == "up:active"
        else { return .shared(nil, nil) }
        let osd: OSDUsage? = AdminSocket.osdUsage
        // The other OSDs go on filling while this one is down.
        guard osd?.usedBytes ?? .max > thresholdBytes,
            let root = list(["prefix": "dump tree", "root": "/", "depth": 1]),
            let strays = list(["prefix": "dump tree", "root": "~mdsdir", "depth": 2]),
            let sessions = list(["prefix": "session ls"])?.compactMap(SharedSession.init)
        else { return .shared(osd, nil) }
        let addresses: [Int64: String] = Dictionary(sessions.map { ($0.id, $0.address) }) { $1 }
        return .shared(osd, SharedUsage(root: root, strays: strays, sessions: addresses))
    }

    func killHolders(of inodes: [Int64], in image: String, persistentVolume: String) async throws {
        guard let directory = SharedMount(name: image, files: files).directory else { return }
        let names: [String] = try await onThreadOfItsOwn {
            try FileHolders.find(Set(inodes), below: directory).compactMap { pid in
                let name: String? = try? SystemFile.text(of: "/proc/\(pid)/comm")
                return kill(pid, SIGKILL) == 0 ? String((name ?? "").prefix(beforeByte: "\n")) : nil
            }
        }
        guard !names.isEmpty, let claim = try await api.claim(ofVolume: persistentVolume) else {
            return
        }
        let warning: StorageWarning = StorageWarning(
            subject: claim.key, uid: claim.uid, reason: "DeletedFileTooLarge",
            message: "killed \(Set(names).sorted().joined(separator: ", ")) on \(files.node), "
                + "which kept deleted files open that do not fit into the volume; close files "
                + "after deleting them, or expand the PVC")
        try await perform([.warn(warning)])
    }
}

/// Finds processes by their open files. It reads only `/proc`, so no mount can make it hang.
enum FileHolders {
    /// Those in containers that have one of these inodes open, on the file system that is mounted
    /// at the directory. This blocks.
    static func find(_ inodes: Set<Int64>, below directory: String) throws -> [Int32] {
        let point: String? = Mounts.listedName(of: directory)
        guard let device = ProcessMount.all(of: "self").last(where: { $0.point == point })?.device
        else {
            return []
        }
        let host: String? = FileTree.target(of: "/proc/self/ns/mnt")
        return try FileTree.entries(of: "/proc").compactMap { Int32($0) }.filter { pid in
            guard FileTree.target(of: "/proc/\(pid)/ns/mnt") != host else { return false }
            let ids: [Int64] = ProcessMount.all(of: "\(pid)").filter { $0.device == device }
                .map(\.id)
            guard !ids.isEmpty else { return false }
            return ((try? FileTree.entries(of: "/proc/\(pid)/fdinfo")) ?? []).contains { number in
                let text: String = (try? SystemFile.text(of: "/proc/\(pid)/fdinfo/\(number)")) ?? ""
                func field(_ name: String) -> Int64 {
                    text.splitBytes(separator: "\n").first { $0.hasBytePrefix(name) }
                        .flatMap { Int64($0.dropFirstBytes(name.utf8.count)) } ?? -1
                }
                return ids.contains(field("mnt_id:\t")) && inodes.contains(field("ino:\t"))
            }
        }
    }
}
