import Base
import ClusterSetup
import Foundation
import HostFacts
import HostNetwork
import HostSystem
import Kubelet
import Objects
package import ReplicatedStorage

/// `podmesh storage enable`.
extension StorageAdministration {
    package func enable(on wanted: OSDDisk, asDefault: Bool, classes: [String]) async throws {
        say("Checking this machine.")
        try checkMachine()
        let disk: OSDDisk = try await wanted.checked(files)
        let creations: [StorageAction] = try await creations(of: classes)
        let action: StorageAction = try await request().enable(
            on: disk, uuid: UUID().uuidString.lowercased(), asDefault: asDefault,
            version: Programs.version(of: "ceph-mon"))
        try await carryOut(creations + [action], "the node is set up") { files.goal == nil }
        say("\(files.node) stores \(sizeText(disk.bytes)). Copies are built in the background.")
        if let missing = files.cluster?.missingProtection { say("Warning: \(missing).") }
    }

    /// For a cluster that has storage already. This node need not be a storage node.
    package func serve(classes: [String]) async throws {
        guard try await client.api.cluster() != nil else {
            throw StorageError("replicated storage is off; add --size, such as 50Gi, or --device")
        }
        try await client.perform(creations(of: classes))
        for name in classes { say("PVCs of the class \"\(name)\" get replicated volumes.") }
    }

    private func creations(of classes: [String]) async throws -> [StorageAction] {
        try await ClassRequest.writes(serving: classes, among: client.api.list())
            .map(StorageAction.write)
    }

    private func checkMachine() throws {
        let missing: [String] =
            ["ceph-mon", "ceph-osd"].filter { Programs.path(of: $0) == nil }
            + RBDDevice.missingPackages
        guard missing.isEmpty else {
            throw StorageError(
                "packages are missing; run \"apt install --no-install-recommends "
                    + "\(missing.joined(separator: " "))\", and then this command again")
        }
        guard files.member == nil else { return }
        let free: Int64 =
            MachineStatistics.ofThisMachine(pods: "/", images: "/").memory.availableBytes
        guard free >= CephFiles.memoryBytes else {
            throw StorageError(
                "Ceph needs \(sizeText(CephFiles.memoryBytes)) of memory, and \(sizeText(free)) "
                    + "are available; move Pods to other nodes")
        }
        let taken: TransportPort? = IPv4Address(files.address)
            .flatMap { ListeningPorts.read().ports(on: $0).first(where: Self.isCephs) }
        if let taken {
            throw StorageError("port \(taken) is in use; \"ss -ltnp\" shows the program to move")
        }
    }

    private static func isCephs(_ port: TransportPort) -> Bool {
        port.transport == "TCP"
            && (CephFiles.monitorPort...CephFiles.lastPort).contains(port.number)
    }
}
