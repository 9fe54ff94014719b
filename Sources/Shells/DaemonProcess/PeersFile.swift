import Base
import Daemon
import Dispatch
import Foundation
package import Gossip
import HostSystem
import Identity
import NIOConcurrencyHelpers
package import PKI

/// Remembers the members of the mesh on disk, so that a machine that starts again finds the
/// others even when those it joined through are gone.
package final class PeersFile: Sendable {
    private static let name: String = "peers.json"
    private let directory: String
    private let queue = DispatchQueue(label: "podmesh.peers")
    /// What is to be written; when many change at once, as in a large cluster that starts, only the
    /// last list is.
    private let waiting = NIOLockedValueBox<([GossipMember], IdentityBook)?>(nil)

    package init(dataDirectory: String) { directory = dataDirectory }

    /// The members of the last run; none when the file is missing or unreadable.
    package func read() -> [IdentityDirectory.Seed] {
        let path: String = "\(directory)/\(Self.name)"
        guard let data = try? Data(contentsOf: URL(fileURLWithPath: path)) else { return [] }
        return Self.seeds(in: Array(data)) ?? []
    }

    /// What a file of these bytes says; nil when it is none.
    package static func seeds(in bytes: [UInt8]) -> [IdentityDirectory.Seed]? {
        try? JSONDecoder().decode([IdentityDirectory.Seed].self, from: Data(bytes))
    }

    /// Writes the members in the background. A server stays until it is removed, even if it has
    /// left or this run has not heard of it, because the address from the join may be outdated.
    func note(_ members: [GossipMember], _ identities: IdentityBook) {
        waiting.withLockedValue { $0 = (members, identities) }
        queue.async { [self] in
            guard let (members, identities) = waiting.withLockedValue({ $0.take() }) else { return }
            let known: Set<String> = Set(members.map(\.name.text))
            let away: [IdentityDirectory.Seed] =
                members.filter { $0.status == .left }.map(IdentityDirectory.Seed.init)
                + read().filter { !known.contains($0.name) }
            let seeds: [IdentityDirectory.Seed] =
                members.filter { $0.status != .left }.map(IdentityDirectory.Seed.init)
                + away.filter {
                    !$0.isWorker && MachineName($0.name).map(identities.isRemoved) == false
                }
            guard let data = try? JSONEncoder().encode(seeds) else { return }
            try? Folder.replace(Self.name, in: directory, with: [Array(data)])
        }
    }
}

extension IdentityDirectory.Contents {
    /// Whom to enter the mesh through. Where the last run knew a machine, that counts, and not what
    /// was true when this one joined.
    package func gossipSeeds(knowing peers: [IdentityDirectory.Seed]) -> [GossipSeed] {
        let known = Set(peers.map(\.name))
        let all = (peers + seeds.filter { !known.contains($0.name) }).compactMap(GossipSeed.init)
        // Gossip takes only so many, and only servers tell who else there is.
        return all.filter { $0.certificate?.isWorker != true }
            + all.filter { $0.certificate?.isWorker == true }
    }
}

extension IdentityDirectory.Seed {
    package var isWorker: Bool { (try? GossipCertificate(decoding: certificate))?.isWorker == true }

    init(_ member: GossipMember) {
        self.init(
            name: member.name.text, address: member.address.ip, port: member.address.port,
            certificate: member.certificate?.encoded ?? [])
    }
}

extension GossipSeed {
    /// Nil when the record on disk names no machine.
    package init?(_ seed: IdentityDirectory.Seed) {
        guard let name = MachineName(seed.name) else { return nil }
        self.init(
            name: name, address: PeerAddress(ip: seed.address, port: seed.port),
            certificate: try? GossipCertificate(decoding: seed.certificate))
    }
}
