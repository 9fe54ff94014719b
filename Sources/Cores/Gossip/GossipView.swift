package import Base

/// What other threads may know of a node's gossip, as of one instant.
package struct GossipView: Sendable {
    /// This node's own record.
    package let local: GossipMember
    package let members: MemberTable
    /// Lifeguard's local health score: 0 is healthy.
    package let healthScore: Int
    fileprivate let contacts: [MachineName: GossipContact]

    package subscript(name: MachineName) -> GossipMember? {
        name == local.name ? local : members[name]
    }

    /// All records including this node's own, sorted by name.
    package var sortedMembers: [GossipMember] {
        (members.sorted + [local]).sorted { $0.name < $1.name }
    }

    /// See ``GossipCore/contact(_:)``.
    package func contact(_ name: MachineName) -> GossipContact? { contacts[name] }
}

extension GossipCore {
    package var view: GossipView {
        GossipView(local: local, members: members, healthScore: health, contacts: contacts)
    }
}
