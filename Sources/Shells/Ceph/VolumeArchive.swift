import Base
import ClusterSetup
import Glibc
import HostSystem
import JSON
package import NodeConfiguration
import Objects
import ReplicatedStorage

/// `podmesh storage export` and `import`: a PVC's files in a tar file, or a block volume's bytes.
package struct VolumeArchive: Sendable {
    private let configuration: MachineConfiguration
    private let client: CephClient
    private let claimKey: ObjectKey
    private let file: String

    private static let tar: [String] = [
        "tar", "--numeric-owner", "--xattrs", "--acls", "--force-local",
    ]

    package init(
        _ configuration: MachineConfiguration, claim: String, namespace: String, file: String
    ) throws {
        guard [claim, namespace].allSatisfy({ $0.wholeMatch(of: /[a-z0-9][-.a-z0-9]*/) != nil })
        else { throw StorageError("invalid PVC name or namespace; see \"kubectl get pvc -A\"") }
        (self.configuration, client) = (configuration, CephClient(configuration))
        claimKey = ObjectKey(.persistentVolumeClaims, namespace: namespace, name: claim)
        self.file = file.hasBytePrefix("/") ? file : "./" + file
    }

    private func claim() async throws -> VolumeClaim {
        guard let json = try await client.api.get(claimKey) else {
            throw StorageError(
                "namespace \(claimKey.namespace) has no PVC \(claimKey.name); "
                    + "see \"kubectl get pvc -A\"")
        }
        return VolumeClaim(json)
    }

    private func volume() async throws -> PersistentVolume {
        var volume: PersistentVolume = PersistentVolume([:])
        try await poll(for: .seconds(30), or: "the PVC is not bound; see \"kubectl describe pvc\"")
        {
            let claim: VolumeClaim = try await claim()
            guard !claim.volumeName.isEmpty else { return false }
            let key: ObjectKey = ObjectKey(.persistentVolumes, name: claim.volumeName)
            volume = PersistentVolume(try await client.api.get(key) ?? [:])
            return volume.claimUID == claim.uid
        }
        return volume
    }

    private func localPath(of volume: PersistentVolume, _ claim: VolumeClaim) async throws -> String
    {
        guard let path = volume.localPath, !claim.isBlock else {
            throw StorageError("the PVC is neither replicated nor a local directory")
        }
        let nodes: [Node] = try await client.api.list()
        let holders: [Node] = nodes.filter { volume.isReachable(from: $0) }
        if holders.contains(where: { $0.name == client.files.node }) { return path }
        if let worker = holders.first, holders.allSatisfy(\.isWorker) {
            throw StorageError(
                "the PVC is on worker \(worker.name), where export and import do not work; "
                    + "copy the files in \(path) on that node, or use \"kubectl cp\"")
        }
        throw StorageError("run this on the node that \"kubectl describe pv \(volume.name)\" names")
    }

    private func requireUnused() async throws {
        let pods: [Pod] = try await client.api.list(in: claimKey.namespace)
        let user: Pod? = pods.first {
            !$0.isFinished && $0.nodeName != nil && $0.uses(claim: claimKey.name)
        }
        if let user {
            throw StorageError("Pod \(user.name) uses the PVC; scale its workload to zero")
        }
    }

    package func export() async throws {
        guard !CephFiles.exists(file) else { throw StorageError("\(file) exists; choose another") }
        let (claim, volume): (VolumeClaim, PersistentVolume) = try await (claim(), volume())
        let draft: String = file + ".part"
        unlink(draft)
        let output: File = try File(opening: draft, O_WRONLY | O_CREAT | O_EXCL)
        defer { unlink(draft) }
        func pack(_ source: String) async throws {
            let words: [String] =
                claim.isBlock
                ? ["dd", "if=\(source)", "of=\(draft)", "bs=4M", "conv=sparse"]
                : Self.tar + [
                    "--sparse", "--exclude=./lost+found", "-cf", draft, "-C", source, ".",
                ]
            try await execute(words, limit: .unhurried)
        }
        if let replicated = replicated(volume, claim) {
            try await replicated.withSnapshot(pack)
        } else {
            let path: String = try await localPath(of: volume, claim)
            try await requireUnused()
            try await pack(path)
        }
        try output.sync()
        try Folder.commit(draft, to: file)
    }

    private func replicated(_ volume: PersistentVolume, _ claim: VolumeClaim) -> ReplicatedVolume? {
        volume.image.map {
            ReplicatedVolume(configuration, name: volume.name, image: $0, isBlock: claim.isBlock)
        }
    }

    package func `import`() async throws {
        let claim: VolumeClaim = try await claim()
        _ = try File(opening: file, O_RDONLY)
        if !claim.isBlock {
            try await execute(
                Self.tar + ["--index-file=/dev/null", "-tf", file], limit: .unhurried)
        }
        if claim.volumeName.isEmpty {
            // A local volume is created where its first user is.
            let node: JSON = ["volume.kubernetes.io/selected-node": .string(client.files.node)]
            try await client.api.perform(.patch(claimKey, ["metadata": ["annotations": node]]))
        }
        let volume: PersistentVolume = try await volume()
        if let replicated = replicated(volume, claim) { return try await fill(replicated, claim) }
        let path: String = try await localPath(of: volume, claim)
        try await requireUnused()
        try await execute(["mkdir", "--parents", path])
        guard try Folder.list(path).isEmpty else { throw Self.notEmpty }
        try await unpack(into: path)
    }

    private static let notEmpty: StorageError = StorageError(
        "the PVC has been used; import into a new one")

    private func unpack(into directory: String) async throws {
        try await execute(Self.tar + ["-xf", file, "-C", directory], limit: .unhurried)
        try await execute(["sync", "--file-system", directory], limit: .unhurried)
    }

    private func fill(_ volume: ReplicatedVolume, _ claim: VolumeClaim) async throws {
        let key: ObjectKey = volume.importKey
        let isResumed: Bool = try await volume.isHalfFilled()
        do {
            try await volume.fill { isAttached in
                guard !isResumed else { return }
                guard isAttached else { return try await requireUnused() }
                if try await volume.hasData() { throw Self.notEmpty }
            } _: { path in
                guard claim.isBlock else { return try await unpack(into: path) }
                try await execute(
                    ["dd", "if=\(file)", "of=\(path)", "bs=4M", "conv=fsync"], limit: .unhurried)
            }
        } catch {
            guard (try? await volume.isHalfFilled()) == true else { throw error }
            throw StorageError(
                "\(error)\nRepeat the import, or give it up with \"kubectl delete volumeattachment "
                    + "\(key.name)\"")
        }
        try await client.api.perform(.delete(key))
    }
}
