package import Base
package import Objects
package import Store

/// A change of the cluster's identities that somebody asks for. ``IdentityBook`` answers it with
/// a transaction or an error.
package enum IdentityRequest: Sendable, Equatable {
    /// A newcomer with a good token was certified. `boxes` opens each trusted authority's vault
    /// for it, by the authority's id. `token` must hold when the newcomer is written down.
    case admit(
        MachineName, MachineRecord.Certified, vaultKey: [UInt8], boxes: [String: [UInt8]],
        token: Precondition)
    case admitWorker(MachineName, MachineRecord.Certified, WorkerProfile, token: Precondition)
    /// A worker has responded at another address than its recorded one.
    case moveWorker(MachineName, address: String)
    /// What a worker asks for itself, and is responded if it succeeds.
    indirect case ofWorker(WorkerCall, IdentityRequest, WorkerResponse = .done)
    /// This machine has new certificates.
    case renew(MachineRecord.Certified)
    /// Bar a machine; one that is alive only if `evenIfAlive`.
    case remove(MachineName, evenIfAlive: Bool)
    /// Bar this machine itself, which is about to be reset.
    case leave
    /// Change to this new authority. The old one stays trusted for `keepOld` after every machine
    /// was to be certified by the new one.
    case rotate(Keyring.Authority, keepOld: Span)
    /// End the change of authorities without waiting for machines that are away or for clients.
    case hurry
    /// This machine trusts and certifies as the keyring of that generation says.
    case acknowledge(UInt64)
    /// The leader takes the next step of a change that is under way, if it is due.
    case advance

    /// The worker that gets an address.
    package var placement: (name: MachineName, address: String)? {
        switch self {
        case .admitWorker(let name, _, let profile, _): (name, profile.address)
        case .moveWorker(let name, let address): (name, address)
        default: nil
        }
    }

    /// The node to admit, and what must hold of its token.
    package var newcomer: (name: MachineName, token: Precondition)? {
        switch self {
        case .admit(let name, _, _, _, let token), .admitWorker(let name, _, _, let token):
            (name, token)
        default: nil
        }
    }
}

/// What a decision about identities depends on besides the Store.
package struct IdentityView: Sendable {
    /// The machine that decides.
    package var local: MachineName
    package var wall: WallTime
    package var voters: [MachineName]
    /// The machines that the mesh believes alive, this one included.
    package var live: Set<MachineName>
    /// Every machine that the mesh or the log knows.
    package var known: Set<MachineName>

    package init(
        local: MachineName, wall: WallTime, voters: [MachineName], live: Set<MachineName>,
        known: Set<MachineName>
    ) {
        self.local = local
        self.wall = wall
        self.voters = voters
        self.live = live
        self.known = known
    }
}
