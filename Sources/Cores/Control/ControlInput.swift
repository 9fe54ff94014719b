package import Base
package import Objects

/// What happened, as ``ControlCore`` sees it.
package enum ControlInput: Sendable {
    /// This node may lead soon. It is told the Store as a leader is, and decides nothing.
    case standby
    /// This machine became the Raft leader and has applied everything that earlier leaders
    /// committed. What the Store holds is told in parts; commits meanwhile are told as changes.
    /// What a standby was told is not told again.
    case started
    /// More of what the Store holds.
    case loaded([(ObjectKey, StoredObject)])
    /// Everything is told: decisions begin.
    case synced
    /// This machine no longer leads; nothing is decided until the next `synced`.
    case stopped
    /// The calendar time of the inputs that follow.
    case wallTime(WallTime)
    /// Objects after a commit, in the order of their revisions; nil means deleted.
    case changed([(ObjectKey, StoredObject?)])
    /// Whether a node is alive, and since when by this machine's clock.
    case peerStatus(MachineName, PeerStatus, since: Instant)
    /// A machine that is lost was in contact with the cluster until then at most, by this machine's
    /// clock (``Fencing``). Told again by each leader; until then its fenced Pods stand.
    case contact(MachineName, Instant)
    /// Whether this leader is the only voter. Each leader is told after `started`.
    case soleVoter(SoleVoter?)
    /// The certificates of the authorities that Pods must trust, as PEM. Told whether leading
    /// or not.
    case authorities(String)
    /// The answer to a write. Of a delete or bind the document is not used.
    case finished(Ticket, WriteResult)
    /// What the Pods use, of those machines that have answered.
    case measured(PodUsage)
    /// The answer to `sign`.
    case signed(Ticket, SigningResult)
    /// The answer to `probe`: nil when the server serves the group version, else why not.
    case probed(Ticket, refusal: String?)
    /// Another part of the leader cannot do what an object asks for; an Event tells its owner.
    case warning(ObjectKey, reason: String, message: String)
    /// The deadline has come.
    case wake

    package enum PeerStatus: Sendable, Equatable {
        case alive
        /// Suspected, confirmed and declared dead by the mesh.
        case failed
        /// Its daemon said goodbye, as before it starts again; what runs there runs on.
        case left
    }
}
