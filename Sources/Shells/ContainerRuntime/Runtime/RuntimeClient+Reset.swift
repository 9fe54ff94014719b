package import Base
import GRPCCore
import HostSystem
import Kubelet
import SwiftProtobuf

/// Removes all Pods of a node whose daemon has stopped.
extension RuntimeClient {
    /// Kills their containers without a grace period.
    ///
    /// The runtime goes on with the daemon's last requests. A sandbox that it is creating appears
    /// in the list a moment later, and it rejects the removal of a container that it is starting or
    /// removing. So errors count only after `patience`.
    package func removeAllSandboxes(within patience: Span) async throws {
        let deadline: Instant = .now + patience
        while true {
            try await Task.sleep(for: .seconds(1))
            do {
                if try await removeListedSandboxes() == 0 { return }
            } catch is RPCError where Instant.now < deadline {
                continue
            }
        }
    }

    /// Returns how many there were.
    private func removeListedSandboxes() async throws -> Int {
        let list: Runtime_V1_ListPodSandboxResponse = try await runtime.listPodSandbox(
            .init(), options: .within(.now + .seconds(30)))
        for sandbox in list.items {
            try await stopSandbox(sandbox.id, .within(.now + .seconds(120)))
            try await removeSandbox(sandbox.id, .within(.now + .seconds(120)))
        }
        return list.items.count
    }

    /// Unmounts their volumes and removes their directories, logs and cgroups. The data of mounted
    /// volumes stays.
    package func removeAllPodFiles(podRoot: String, logRoot: String) throws {
        let cgroup: String = KubeletConfiguration.standardCgroupRoot
        CgroupFolders.kill(cgroup)
        let logs: [String] = (try? FileTree.entries(of: logRoot)) ?? []
        for uid in (try? FileTree.entries(of: podRoot)) ?? [] {
            ImageMounts(endpoint: endpoint).removeAll(of: "\(podRoot)/\(uid)")
            let log: String? = logs.first { $0.hasByteSuffix("_\(uid)") }.map { "\(logRoot)/\($0)" }
            try PodFiles.removePodDirectory("\(podRoot)/\(uid)", logDirectory: log)
        }
        try FileTree.remove(KeptLogs.directory(in: logRoot))
        try CSIFiles().removeAll()
        _ = try removeCgroup(cgroup)
    }
}
