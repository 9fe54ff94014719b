import BackupPlan
import Base
import Ceph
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
    private let api: StorageAPI
    private let claimKey: ObjectKey
    private let file: String

    package init(
        _ configuration: MachineConfiguration, claim: String, namespace: String, file: String
    ) throws {
        guard [claim, namespace].allSatisfy({ $0.wholeMatch(of: /[a-z0-9][-.a-z0-9]*/) != nil })
        else {
            throw BackupError.failed("invalid PVC name or namespace; see \"kubectl get pvc -A\"")
        }
        (self.configuration, api) = (configuration, StorageAPI(configuration))
        claimKey = ObjectKey(.persistentVolumeClaims, namespace: namespace, name: claim)
        self.file = file.hasBytePrefix("/") ? file : "./" + file
    }

    private func claim() async throws -> VolumeClaim {
        guard let json = try await api.get(claimKey) else {
            throw BackupError.failed(
                "namespace \(claimKey.namespace) has no PVC \(claimKey.name); "
                    + "see \"kubectl get pvc -A\"")
        }
        return VolumeClaim(json)
    }

    private func volume() async throws -> PersistentVolume {
        var volume: PersistentVolume = PersistentVolume([:])
        let named: VolumeClaim = try await claim()
        let reason: String =
            await api.provisioningFailure(named) ?? "see \"kubectl describe pvc\""
        try await poll(for: .seconds(30), or: "the PVC is not bound; \(reason)") {
            let claim: VolumeClaim = try await claim()
            guard !claim.volumeName.isEmpty else { return false }
            let key: ObjectKey = ObjectKey(.persistentVolumes, name: claim.volumeName)
            volume = PersistentVolume(try await api.get(key) ?? [:])
            return volume.claimUID == claim.uid
        }
        return volume
    }

    private func localPath(of volume: PersistentVolume, _ claim: VolumeClaim) async throws -> String
    {
        guard let path = volume.localPath, !claim.isBlock else {
            throw BackupError.failed("the PVC is neither replicated nor a local directory")
        }
        let nodes: [Node] = try await api.list()
        let holders: [Node] = nodes.filter { volume.isReachable(from: $0) }
        if holders.contains(where: { $0.name == configuration.name.text }) { return path }
        if let worker = holders.first, holders.allSatisfy(\.isWorker) {
            throw BackupError.failed(
                "the PVC is on worker \(worker.name), and its class is not local; "
                    + "copy the files in \(path) on that node, or use \"kubectl cp\"")
        }
        throw BackupError.failed(
            "run this on the node that \"kubectl describe pv \(volume.name)\" names")
    }

    /// Nil unless podmesh has provisioned the volume on a worker.
    private func remote(_ volume: PersistentVolume, _ claim: VolumeClaim) async throws
        -> WorkerVolume?
    {
        let target: BackupClaim = BackupClaim(claim, volume)
        guard case .local(_, let name) = target.place,
            try await api.get(ObjectKey(.nodes, name: name)).map({ Node($0).isWorker }) == true
        else { return nil }
        return WorkerVolume(target, on: name, configuration) { _, _ in }
    }

    private func requireUnused() async throws {
        let pods: [Pod] = try await api.list(in: claimKey.namespace)
        let user: Pod? = pods.first {
            !$0.isFinished && $0.nodeName != nil && $0.uses(claim: claimKey.name)
        }
        if let user {
            throw BackupError.failed("Pod \(user.name) uses the PVC; scale its workload to zero")
        }
    }

    package func export(say: (String) -> Void) async throws {
        guard access(file, F_OK) != 0 else {
            throw BackupError.failed("\(file) exists; choose another")
        }
        let (claim, volume): (VolumeClaim, PersistentVolume) = try await (claim(), volume())
        let draft: String = file + ".part"
        unlink(draft)
        let output: File = try File(opening: draft, O_WRONLY | O_CREAT | O_EXCL)
        defer { unlink(draft) }
        func pack(_ source: String) async throws {
            guard claim.isBlock else {
                return try await onThreadOfItsOwn {
                    try Tar().pack(
                        source, Tar.exporting, into: File(opening: draft, O_WRONLY).write)
                }
            }
            try await execute(
                ["dd", "if=\(source)", "of=\(draft)", "bs=4M", "conv=sparse"], limit: .unhurried)
        }
        var (hooks, failures): ([BackupHook], [Int: String]) = ([], [:])
        if let replicated = replicated(volume, claim) {
            let pods: [Pod] = try await api.list(in: claimKey.namespace)
            hooks = try [BackupHook](of: BackupClaim(claim, volume), among: pods)
            var flush: VolumeFlush = VolumeFlush(replicated, hooks: hooks, configuration)
            try await replicated.withSnapshot(
                prepare: { try await flush.around(acceptsGap: false, $0) }, pack)
            failures = flush.hookFailures
        } else if let remote = try await remote(volume, claim) {
            try await requireUnused()
            try await onThreadOfItsOwn {
                let output: File = try File(opening: draft, O_WRONLY)
                let checkSpace: ResticProcess.Supervisor = BackupWorkspace.watchingSpace(in: draft)
                try remote.export { block in
                    try checkSpace(0, 0)
                    try output.write(block)
                }
            }
        } else {
            let path: String = try await localPath(of: volume, claim)
            try await requireUnused()
            try await pack(path)
        }
        try output.sync()
        try Folder.commit(draft, to: file)
        for (index, hook) in hooks.enumerated() where !hook.isRequired {
            if let cause = failures[index] { say("warning: \(hook.message(for: cause))") }
        }
        do {
            try hooks.requireSuccess(of: .post, failures)
        } catch {
            throw BackupError.failed("\(file) is complete, but \(error)")
        }
    }

    private func replicated(_ volume: PersistentVolume, _ claim: VolumeClaim) -> ReplicatedVolume? {
        volume.image.map {
            ReplicatedVolume(configuration, name: volume.name, image: $0, isBlock: claim.isBlock)
        }
    }

    package func `import`() async throws {
        let claim: VolumeClaim = try await claim()
        _ = try File(opening: file, O_RDONLY)
        if !claim.isBlock { try await unpack(into: nil) }
        let selectedNode: String = "volume.kubernetes.io/selected-node"
        if claim.volumeName.isEmpty, claim.metadata.annotations[selectedNode] == nil {
            // A local volume is created where its first user is.
            let node: JSON = [selectedNode: .string(configuration.name.text)]
            try await api.perform(.patch(claimKey, ["metadata": ["annotations": node]]))
        }
        let volume: PersistentVolume = try await volume()
        if let replicated = replicated(volume, claim) { return try await fill(replicated, claim) }
        if let remote = try await remote(volume, claim) { return try await fill(remote) }
        let path: String = try await localPath(of: volume, claim)
        try await requireUnused()
        try await execute(["mkdir", "--parents", path])
        guard try Folder.list(path).isEmpty else { throw Self.notEmpty }
        try await unpack(into: path)
    }

    static let notEmpty: BackupError = .failed(
        "the PVC has been used; import into a new one")

    private func openArchive() throws -> (File, options: [String]) {
        let input: File = try File(opening: file, O_RDONLY)
        return (input, Tar.portable + Tar.decompression(of: try input.read(countMax: 512)))
    }

    /// Without a directory, it only checks the archive.
    private func unpack(into directory: String?) async throws {
        try await onThreadOfItsOwn {
            let (input, options): (File, [String]) = try openArchive()
            try Tar().unpack(into: directory, options) { try input.read(into: $0) }
            if let directory { try Folder.syncFileSystem(of: directory) }
        }
    }

    private func fill(_ volume: WorkerVolume) async throws {
        try await requireUnused()
        let commit: @Sendable () throws -> Void = try await onThreadOfItsOwn {
            let (input, options): (File, [String]) = try openArchive()
            return try volume.stage(.import(options)) { try input.read(into: $0) }
        }
        try await requireUnused()
        try await onThreadOfItsOwn(commit)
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
            let isOutOfSpace: Bool =
                (error as? Tar.Failure)?.isOutOfSpace
                ?? "\(error)".contains(/dd: error writing .*: No space left on device/)
            let remedy: String =
                isOutOfSpace
                ? "The PVC is too small for these bytes or files. Expand it and repeat" : "Repeat"
            throw BackupError.failed(
                "\(error)\n\(remedy) the import, or give it up with \"kubectl delete "
                    + "volumeattachment \(key.name)\"")
        }
        try await api.perform(.delete(key))
    }
}
