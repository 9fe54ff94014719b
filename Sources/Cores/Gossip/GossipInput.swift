package import Base

/// A peer to join through: from a join token's answer, or the members remembered on disk.
package struct GossipSeed: Hashable, Sendable {
    package let name: MachineName
    package let address: PeerAddress
    /// What the shell must teach its sealer before a datagram can reach the seed.
    package let certificate: GossipCertificate?

    package init(name: MachineName, address: PeerAddress, certificate: GossipCertificate? = nil) {
        self.name = name
        self.address = address
        self.certificate = certificate
    }
}

/// What happened, for ``GossipCore``.
package enum GossipInput: Hashable, Sendable {
    /// The deadline came. A shell that was late must first hand in the datagrams that wait.
    case wake
    /// An opened datagram; `from` is the name that its seal proves, `address` its source.
    case datagram(from: MachineName, address: PeerAddress, payload: [UInt8])
    /// The same from a node whose certificate is a worker's; without an address over a link.
    case fromWorker(MachineName, address: PeerAddress?, payload: [UInt8])
    /// From now on this server pushes its news to these workers.
    case feed([MachineName])
    /// Sends rows to one worker alone.
    case tell(MachineName, [AssignmentEntry])
    /// Ask these peers for membership until one answers. Seeds add up; a seed equal to this
    /// machine is ignored.
    case join(seeds: [GossipSeed])
    /// Introduce this node once to one that may not know where it is.
    case greet(MachineName, PeerAddress)
    /// A new row of the assignment table, from the Store.
    indirect case publish(AssignmentEntry)
    /// New tags of this machine.
    case updateTags([String: String])
    /// A new certificate of this machine, after a rotation of its key.
    indirect case updateCertificate(GossipCertificate)
    /// The cluster removed this machine: it counts as left everywhere, and claims that it lives
    /// are ignored until one comes with a certificate of a higher serial.
    case expel(MachineName)
    /// These members, in place of earlier ones, are not forgotten when they fail, however long they
    /// are away: the cluster counts on them.
    case keep([MachineName])
    /// Say goodbye; `.left` follows within about a quarter of a second.
    case leave
    /// A message of this peer that came over a link between machines, which proves its name.
    case reliable(from: MachineName, payload: [UInt8])
    /// Compare with a random live peer now rather than at the next interval.
    case compare
    /// Of a worker: compare with the server that pushes to it from now on.
    case compareWith(MachineName)
}
