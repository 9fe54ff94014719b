import Backups
import Base
import Ceph
import ClusterAdmin
import ClusterSetup
import ContainerRuntime
import DaemonProcess
import Disk
import Foundation
import HostNetwork
import HostSystem
import Identity
import Images
import Kubelet
package import NodeConfiguration
import Objects
import PKI
import Rollouts

/// `podmesh reset`: takes a node out of its cluster, and removes what it has set up. It can be
/// repeated after a failure. The configuration, static Pod manifests and image archives stay.
package struct NodeReset: Sendable {
    private let configuration: MachineConfiguration
    private let say: @Sendable (String) -> Void

    package static let workerAdvice: String =
        "To join as a worker again: \(TokenAdvice.text(for: WorkerProfile()))."

    package init(_ configuration: MachineConfiguration, say: @escaping @Sendable (String) -> Void) {
        self.configuration = configuration
        self.say = say
    }

    /// - Parameters:
    ///   - isForced: goes on where the node cannot leave its cluster.
    ///   - confirm: is told whether this machine is a copy of a node, and throws to change nothing.
    package func run(deletingVolumes: Bool, isForced: Bool, confirm: (Bool) throws -> Void)
        async throws
    {
        // Whatever a copy asked of the cluster would happen to its original.
        let isCopy: Bool = await NodeReadiness.copy(configuration) != nil
        try confirm(isCopy)
        if !isCopy, !isForced { try await PushedImages(configuration).requireCopiesElsewhere() }
        let storage: StorageAdministration = StorageAdministration(configuration, say: say)
        if !isCopy, storage.isMember(configuration.name.text) {
            do {
                try await storage.disable(configuration.name.text, isForced: false)
            } catch {
                guard isForced else {
                    throw ShellError(
                        .other, "reset this node",
                        underlying: "\(error)\nTo give up its copies of the volumes, add --force.")
                }
                say("\(error)")
            }
        }
        let wasWorker: Bool = IdentityDirectory(dataDirectory: configuration.dataDirectory).isWorker
        if !isCopy { try await leave(isForced: isForced) }
        let services: NodeServices = NodeServices(configuration: configuration)
        try services.stopDaemon()
        let stopped: Int = time(nil) + 1
        if !isCopy { try removeState() }
        try Folder.remove(NodeUp.kubeconfigPath)
        try BackupWorkspace.remove(configuration)
        say("Removing Pods.")
        try services.startRuntime()
        try await removePods()
        // A copy's OSD may be on a disk that it shares with its original.
        try await storage.stop(erasing: deletingVolumes && !isCopy)
        if isCopy { try removeStateOfCopy() }
        try services.stopRuntime()
        try NetworkReset.run(configuration)
        var leftovers: [String] = [
            GuardFile(dataDirectory: configuration.dataDirectory).path, ImageArchives.record,
            AdministrationClient(configuration: configuration).socket,
            configuration.kubelet.podDirectory + ".images",
            configuration.kubelet.podDirectory + ".restored",
            "\(configuration.dataDirectory)/\(DurableImages.fileName)",
            LastValidFiles(dataDirectory: configuration.dataDirectory).directory,
            PushWorkspace.directory(of: configuration), UpgradeFiles.root,
        ]
        if configuration.hasOwnContainerd {
            leftovers += [
                ContainerdConfiguration.root(of: configuration), ContainerdConfiguration.directory,
            ]
        }
        leftovers.append(GuardFile(watchdogOf: configuration.dataDirectory).path)
        for path in leftovers { try FileTree.remove(path) }
        if deletingVolumes {
            try LocalVolumeDirectories(dataDirectory: configuration.dataDirectory).removeVolumes()
            try FileTree.remove(configuration.defaultBackupDirectory)
        }
        // What the daemon was starting when it stopped is unknown to containerd.
        ForgottenShims(of: configuration.containerRuntime.endpoint).end()
        StaleNamespaceFiles.remove(in: "/run/netns", createdUntil: stopped)
        // A machine is often unplugged next, which must not bring back its keys or its units.
        for path in ["/etc", configuration.dataDirectory, configuration.storage.localDirectory]
        where access(path, F_OK) == 0 {
            try Folder.syncFileSystem(of: path)
        }
        say(
            "\(isCopy ? "This copy" : configuration.name.text) is reset."
                + (deletingVolumes
                    ? "" : " Volume data stays in \(configuration.storage.localDirectory)."))
        if isCopy { say("To make it a new node, \(CloneCheck.joinAdvice).") }
        if wasWorker { say(Self.workerAdvice) }
    }

    private func removeState() throws {
        if access(configuration.dataDirectory, F_OK) == 0 {
            // A process that exits loses its command line before it closes its files.
            _ = try DataDirectory.lock(configuration.dataDirectory, waiting: .seconds(30))
            try FileTree.remove(try DataDirectory.forget(configuration.dataDirectory))
        }
    }

    /// Under any name, the machine would start its original's OSD and monitor. The identity goes
    /// last, so that a reset that is repeated still knows the machine for a copy.
    private func removeStateOfCopy() throws {
        let ceph: String = CephFiles(configuration).root
        if access(ceph, F_OK) == 0 {
            let aside: String = DataDirectory.unusedAside(configuration.dataDirectory)
            try Folder.rename(ceph, to: aside, calls: DiskCalls())
            try Folder.sync(configuration.dataDirectory, calls: DiskCalls())
            say("Moved the copy of \(ceph) to \(aside), which you can delete.")
        }
        try removeState()
    }

    private func leave(isForced: Bool) async throws(ShellError) {
        guard IdentityDirectory(dataDirectory: configuration.dataDirectory).exists else { return }
        let client: AdministrationClient = AdministrationClient(configuration: configuration)
        do throws(ShellError) {
            let members: [ClusterMember] = try await ClusterMember.others(seenBy: configuration)
            guard !members.isEmpty else { return }
            _ = try await client.post(ClusterRoutes.leavePath, [])
            say("Left the cluster.")
        } catch {
            // The others may stop talking to a removed node before it learns that it is removed.
            guard await !ClusterMember.isRemoved(configuration) else {
                return say("Left the cluster.")
            }
            let removal: String = "\"podmesh members remove \(configuration.name)\" on a server"
            guard !isForced else { return say("If the cluster goes on, run \(removal).") }
            throw ShellError(
                .other, "leave the cluster",
                underlying: "\(error.underlying ?? "")\nTo reset this node anyway, add --force and "
                    + "run \(removal).")
        }
    }

    private func removePods() async throws {
        // Not a task, since an unmount blocks its thread.
        let advice: DispatchWorkItem = DispatchWorkItem { [say] in
            say(
                "Still removing Pods. A volume cannot be unmounted while its storage is down. If "
                    + "that is gone for good, power-cycle this machine and repeat the command.")
        }
        DispatchQueue.global().asyncAfter(deadline: .now() + 60, execute: advice)
        defer { advice.cancel() }
        try await RuntimeClient.connected(to: configuration) { runtime in
            let deadline: Instant = .now + .seconds(30)
            while await runtime.readSettings() == nil {
                guard Instant.now < deadline else {
                    throw ShellError(
                        .unreachable, "connect to \(configuration.containerRuntime.endpoint)",
                        underlying: "start containerd and try again")
                }
                try await Task.sleep(for: .milliseconds(200))
            }
            try await runtime.removeAllSandboxes(within: .seconds(120))
            try await ImageKeeper.releaseAll(runtime)
            try runtime.removeAllPodFiles(
                podRoot: configuration.kubelet.podDirectory,
                logRoot: configuration.kubelet.logDirectory)
        }
    }
}
