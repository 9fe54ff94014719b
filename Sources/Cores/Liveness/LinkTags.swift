package import Gossip

extension GossipMember {
    /// The port of the node's links.
    package static let linkPortTag: String = "raft"
    /// Differs with each start of the daemon.
    package static let runTag: String = "r"

    /// Where the node receives Raft's messages, gossip's exchange and the feed.
    package var linkAddress: PeerAddress? {
        tags[Self.linkPortTag].flatMap { UInt16($0) }.map { PeerAddress(ip: address.ip, port: $0) }
    }

    /// Whether it runs a version that `Release` rejects. Gossip carries no version, but only 0.17.0
    /// and later send this tag.
    package var isTooOld: Bool { tags[Self.runTag] == nil }
}
