import Base
import Daemon
import Foundation
import HTTP
package import HostSystem
import Identity
package import JSON
import NIOCore
import NIOHTTP1
package import NodeConfiguration
import Objects
import OutboundHTTP
import PKI

/// Keeps a second machine from running with a node's identity. It comes before the daemon sends
/// gossip or starts a Pod, since Ceph, workers and volumes would take either machine for the node.
package struct CloneCheck: Sendable {
    private let configuration: MachineConfiguration
    private let directory: IdentityDirectory
    private let identity: IdentityDirectory.Contents
    private let name: MachineName
    private let trust: MachineTrust
    private let ownAddresses: [String]
    private let present: HostRecord

    private static let fileName: String = "host.json"

    package static let joinAdvice: String =
        "delete /etc/podmesh/config.yaml or correct its name and address, and run \"podmesh up "
        + "--join TOKEN --name NEW-NAME\""

    /// Nil if the identity or the network interfaces cannot be read.
    package init?(_ configuration: MachineConfiguration) {
        directory = IdentityDirectory(dataDirectory: configuration.dataDirectory)
        guard let identity = try? directory.read(), let name = MachineName(identity.machine),
            let trust = try? MachineTrust(identity),
            let listing = try? SystemCommand.run("ip", ["-json", "-details", "address", "show"]),
            let links = try? JSON(parsing: Array(listing.utf8)).array
        else { return nil }
        (self.configuration, self.identity) = (configuration, identity)
        (self.name, self.trust) = (name, trust)
        ownAddresses = links.flatMap(Self.addresses)
        present = HostRecord(
            firmwareID: Self.value(in: "/sys/class/dmi/id/product_uuid")
                ?? Self.value(in: "/sys/firmware/devicetree/base/serial-number") ?? "",
            macAddresses: Self.macAddresses(of: links),
            address: ownAddresses.contains(configuration.address) ? configuration.address : "",
            bootID: Self.value(in: "/proc/sys/kernel/random/boot_id") ?? "")
    }

    /// Why this machine may not run as the node. It changes nothing.
    package func problem() async -> HostProblem? {
        if let recordedProblem { return recordedProblem }
        return await findRival(askingPeers: false).map(problem(rival:))
    }

    /// Throws unless the daemon may start.
    func admit() async throws(ShellError) {
        if let recordedProblem { throw error(recordedProblem) }
        // The first start after a boot is the one that starts the node's Pods anew.
        let hasBooted: Bool = recorded?.bootID != present.bootID
        if let rival = await findRival(askingPeers: hasBooted) { throw yield(to: rival) }
        // A full disk must not keep the daemon from starting, since it is what frees space.
        if !present.address.isEmpty { try? save(recorded?.updated(on: present) ?? present) }
    }

    /// Remembers the other machine, and returns the error with which the daemon exits.
    func yield(to rival: String) -> ShellError {
        var record: HostRecord = recorded ?? present
        record.rival = rival
        try? save(record)
        return error(problem(rival: rival))
    }

    /// Records the user's word that this machine is the node.
    package func takeOver() async throws(ShellError) {
        if let rival = await findRival(askingPeers: true) {
            throw ShellError(
                .nameTaken, "take over node \(name)",
                underlying: "it still runs at \(rival); switch that machine off for good first")
        }
        var record: HostRecord = present
        record.address = configuration.address
        try save(record)
    }

    // MARK: The record

    /// A damaged record counts as none, like that of a node that has just been upgraded.
    private var recorded: HostRecord? {
        try? JSONDecoder().decode(
            HostRecord.self, from: Data(SystemFile.bytes(of: "\(directory.path)/\(Self.fileName)")))
    }

    private func save(_ record: HostRecord) throws(ShellError) {
        guard record != recorded, let data = try? JSONEncoder().encode(record) else { return }
        try Folder.replace(Self.fileName, in: directory.path, with: [Array(data)])
    }

    private var recordedProblem: HostProblem? {
        guard let recorded else { return nil }
        if let rival = recorded.rival { return problem(rival: rival) }
        return recorded.evidence(ofCopy: present).map {
            problem(
                because: "it has another \($0.joined(separator: " and ")) than the machine that "
                    + "last ran the node, at \(recorded.address)")
        }
    }

    private func problem(rival: String) -> HostProblem {
        problem(because: "a machine at \(rival) was already running with the same identity")
    }

    private func problem(because evidence: String) -> HostProblem {
        HostProblem(
            "this machine seems to be a copy of node \(name), and starts no Pods: \(evidence)",
            fix: "if it is \(name) itself, or replaces a machine that is off for good, run "
                + "\"podmesh take-over\". To make it a new node, run \"podmesh reset\", which "
                + "leaves \(name) in the cluster, \(Self.joinAdvice). For a token: "
                + TokenAdvice.text(for: identity.isWorker ? WorkerProfile() : nil))
    }

    private func error(_ problem: HostProblem) -> ShellError {
        ShellError(.nameTaken, "run as \(name)", underlying: problem.description)
    }

    // MARK: Other machines

    /// The address of another machine that proves to have this node's certificate.
    private func findRival(askingPeers: Bool) async -> String? {
        let known: [String?] = [
            recorded?.address, recorded?.rival, configuration.address,
            ClusterAuthority.nodeAddress(inPEM: identity.certificatePEM),
            askingPeers ? await registeredAddress() : nil,
        ]
        let others: Set<String> = Set(known.compactMap { $0 }).subtracting(ownAddresses)
        for address in others.sorted() where !address.isEmpty && !address.hasBytePrefix("127.") {
            var client: HTTPClient = client(of: address, timeout: .seconds(2))
            client.verify = trust.verifier(of: name, admitsWorker: true)
            if (try? await client.request(.GET, ClusterRoutes.certificatePath)) != nil {
                return address
            }
        }
        return nil
    }

    /// The node's address, from the first server that responds. Those that are off delay nothing.
    /// The only server asks its workers, whose word is a mere hint where to look for a rival.
    private func registeredAddress() async -> String? {
        let peers: [IdentityDirectory.Seed] = PeersFile(dataDirectory: configuration.dataDirectory)
            .read().filter { $0.name != name.text }
        let servers: [IdentityDirectory.Seed] = peers.filter { !$0.isWorker }
        let asked: ArraySlice<IdentityDirectory.Seed> =
            (servers.isEmpty ? peers : servers).shuffled().prefix(5)
        let responses: AsyncStream<String?> = AsyncStream { continuation in
            for peer in asked { Task { continuation.yield(await registeredAddress(on: peer)) } }
        }
        for await case let address? in responses.prefix(asked.count)
        where IPv4Address(address) != nil {
            return address
        }
        return nil
    }

    private func registeredAddress(on peer: IdentityDirectory.Seed) async -> String? {
        guard let peerName = MachineName(peer.name) else { return nil }
        var client: HTTPClient = client(of: peer.address, timeout: .seconds(1))
        client.verify = trust.verifier(of: peerName, admitsWorker: peer.isWorker)
        let body: [UInt8]? = try? await client.request(.GET, ClusterRoutes.addressPath).body
        return body.map { String(decoding: $0, as: UTF8.self) }
    }

    private func client(of address: String, timeout: TimeAmount) -> HTTPClient {
        HTTPClient(
            target: .tls(host: address, port: configuration.api.port, context: trust.peerClient),
            timeout: timeout, answerBytesMax: 1 << 20)
    }

    // MARK: This machine

    /// Those of network cards, and of a container's uplink, from `ip -json -details address`. A
    /// bridge or a bond derives its own from `/etc/machine-id`, which is copied with the disk.
    package static func macAddresses(of links: [JSON]) -> [String] {
        links.filter { link in
            guard link["link_type"] == "ether" else { return false }
            guard let kind = link["linkinfo"]?["info_kind"]?.string else { return true }
            return ["veth", "macvlan"].contains(kind) && !addresses(of: link).isEmpty
        }.compactMap { ($0["permaddr"] ?? $0["address"])?.string }.sorted()
    }

    private static func addresses(of link: JSON) -> [String] {
        (link["addr_info"]?.array ?? []).filter { $0["family"] == "inet" }
            .compactMap { $0["local"]?.string }
    }

    private static func value(in path: String) -> String? {
        (try? SystemFile.text(of: path))?.trimmingCharacters(in: .controlCharacters).lowercased()
    }
}
