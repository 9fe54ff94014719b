import Base
import GRPCCore
import HostSystem
import Kubelet
import SwiftProtobuf

/// Removes all Pods of a node whose daemon has stopped.
extension RuntimeClient {
    /// Kills their containers without a grace period. Returns how many there were.
    package func removeAllSandboxes() async throws -> Int {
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
            let log: String? = logs.first { $0.hasSuffix("_\(uid)") }.map { "\(logRoot)/\($0)" }
            try PodFiles.removePodDirectory("\(podRoot)/\(uid)", logDirectory: log)
        }
        try CSIFiles().removeAll()
        _ = try removeCgroup(cgroup)
    }
}
