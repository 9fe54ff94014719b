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
    package func enable(on wanted: OSDDisk, asDefault: Bool) async throws {
        say("Checking this machine.")
        try checkMachine()
        let disk: OSDDisk = try await wanted.checked(files)
        let classes: [StorageClass] = try await client.api.list()
        if classes.contains(where: { $0.name == StorageCluster.className && !$0.isReplicated }) {
            throw StorageError(
                "the StorageClass \"replicated\" is another provisioner's; delete it")
        }
        let action: StorageAction = try await request().enable(
            on: disk, uuid: UUID().uuidString.lowercased(), asDefault: asDefault,
            version: Programs.version(of: "ceph-mon"))
        try await carryOut([action], "the node is set up") { files.goal == nil }
        say("\(files.node) stores \(sizeText(disk.bytes)). Copies are built in the background.")
        if let missing = files.cluster?.missingProtection { say("Warning: \(missing).") }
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
