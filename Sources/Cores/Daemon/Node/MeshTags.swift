import Base
import Control
package import Gossip
import Liveness
import Objects

/// The facts that a machine tells of itself in the mesh.
struct MeshTags {
    var api: UInt16
    var raft: UInt16
    /// Its fencing lease and margin together.
    var fencingTime: Span?
    /// See ``VirtualAddress/term``.
    var addressTerm: UInt64?
    /// See ``AddressAnnouncer/offer``.
    var announcedSubnets: [IPv4Network] = []
    var addressClaim: AddressClaim?
    var neverVotes: Bool = false
    /// Differs with each start of the daemon.
    var run: String?
    private var isWorker: Bool

    private static let apiKey = "api"
    private static let addressKey = "vip"
    private static let subnetsKey: String = "lb"
    private static let claimKey: String = "held"
    /// Without it, version 0.17.0 takes a server for one that cannot decompress the log.
    private static let compressionKey: String = "z"
    fileprivate static let neverVoteKey: String = "nv"

    init(_ configuration: DaemonConfiguration) {
        api = configuration.apiPort
        raft = configuration.raftPort
        fencingTime = configuration.control.fencing.lease + configuration.control.fencing.killMargin
        neverVotes = configuration.neverVotes
        isWorker = configuration.isWorker
        run = String(configuration.epoch & 0xFF_FFFF, radix: 36)
    }

    /// Nil when a peer tells no usable ports.
    init?(_ tags: [String: String]) {
        guard let api = tags[Self.apiKey].flatMap({ UInt16($0) }),
            let raft = tags[GossipMember.linkPortTag].flatMap({ UInt16($0) })
        else { return nil }
        self.api = api
        self.raft = raft
        run = tags[GossipMember.runTag]
        isWorker = tags[GossipMember.workerTag] != nil
        // A worker must not put off the failover of its Pods for good.
        let lease: Int64? = tags[GossipMember.leaseTag].flatMap { Int64($0) }
        let capped: Int64 = min(max(0, lease ?? 0), DaemonLimits.workerLeaseMax.milliseconds)
        fencingTime = (isWorker ? capped : lease).map(Span.milliseconds)
        addressTerm = isWorker ? nil : tags[Self.addressKey].flatMap { UInt64($0) }
        neverVotes = tags[Self.neverVoteKey] != nil
        addressClaim = tags[Self.claimKey].flatMap(AddressClaim.init(tag:))
        announcedSubnets = (tags[Self.subnetsKey] ?? "").splitBytes(separator: ",")
            .compactMap { IPv4Network(String($0)) }
    }

    var tags: [String: String] {
        var tags = [Self.apiKey: String(api), GossipMember.linkPortTag: String(raft)]
        tags[Self.compressionKey] = "1"
        tags[GossipMember.runTag] = run
        tags[GossipMember.leaseTag] = fencingTime.map { String($0.milliseconds) }
        tags[Self.addressKey] = addressTerm.map { String($0) }
        if isWorker { tags[GossipMember.workerTag] = "1" }
        if neverVotes { tags[Self.neverVoteKey] = "1" }
        if !announcedSubnets.isEmpty, let addressClaim {
            tags[Self.claimKey] = addressClaim.tag
            tags[Self.subnetsKey] = announcedSubnets.map(\.description).joined(separator: ",")
        }
        return tags
    }
}

extension GossipMember {
    /// Whether the node has `raft.neverVote`.
    package var neverVotes: Bool { tags[MeshTags.neverVoteKey] != nil }
}
