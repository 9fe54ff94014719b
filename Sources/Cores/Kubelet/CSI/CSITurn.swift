import Base
import Objects

/// What a Pod wants of its CSI volumes now.
struct CSIDemand: Sendable, Equatable {
    enum Intent: Sendable {
        /// They are to be published.
        case use
        /// They stay as they are.
        case keep
        /// The Pod has lost its lease or an attachment and has stopped: its persistent volumes may
        /// be needed elsewhere.
        case yield
        /// The Pod has ended.
        case release
    }

    var intent: Intent
    var uses: [CSIUse]
    var hasRunningContainers: Bool
}

/// What a Pod sees of its CSI volumes.
struct CSISupply: Sendable, Equatable {
    /// By ``CSIMountPoint/name``, those that containers may mount.
    var ready: Set<String> = []
    /// Something is or may be published for the Pod.
    var isHeld: Bool = false
    /// A volume was detached while it was mounted, so the Pod must stop.
    var isRevoked: Bool = false
}

/// What the parts of ``CSIVolumeManager`` see during one step, and what they ask for in it.
struct CSITurn {
    let configuration: KubeletConfiguration
    let now: Instant
    let wall: WallTime
    var tickets: TicketCounter
    private(set) var effects: [KubeletEffect] = []
    /// About the Pod with that UID, or about the Node.
    var events: [(podUID: String?, event: PodEvent)] = []

    init(
        _ configuration: KubeletConfiguration, tickets: TicketCounter, at now: Instant,
        wall: WallTime
    ) {
        self.configuration = configuration
        self.tickets = tickets
        self.now = now
        self.wall = wall
    }

    /// These requests bypass the ``OperationQueue``, where a driver that hangs would take the
    /// places of others. Each volume and each socket bounds its own.
    mutating func send(_ request: CSIRequest) -> Ticket {
        let ticket: Ticket = tickets.next()
        effects.append(.runtime(ticket, .csi(request)))
        return ticket
    }

    mutating func send(_ write: ObjectWrite) -> Ticket {
        let ticket: Ticket = tickets.next()
        effects.append(.write(ticket, write))
        return ticket
    }

    mutating func warn(_ reason: String, _ message: String, podUID: String? = nil) {
        events.append((podUID, PodEvent(isWarning: true, reason: reason, message: message)))
    }
}

/// Lets one write to an object be under way at a time, and backs off after failures.
struct WriteSlot: Sendable {
    /// Without it, a write that a webhook undoes would be repeated as fast as it commits.
    private static let spacing: Span = .milliseconds(100)

    private var ticket: Ticket?
    private var retry: Retry = Retry()
    private var restsUntil: Instant?
    private var rejection: String?

    var deadline: Instant? { retry.at ?? restsUntil }

    func isFree(_ now: Instant) -> Bool { ticket == nil && deadline ?? now <= now }

    mutating func send(_ write: ObjectWrite, _ turn: inout CSITurn) { ticket = turn.send(write) }

    /// True when the ticket was this slot's. A write that the API will never take is reported.
    mutating func onWritten(_ written: Ticket, _ result: WriteResult, _ turn: inout CSITurn) -> Bool
    {
        guard written == ticket else { return false }
        ticket = nil
        switch result {
        case .success:
            self = WriteSlot()
            restsUntil = turn.now + Self.spacing
        case .failure(let error) where error.reason == .conflict:
            retry.hasten()
            restsUntil = turn.now + Self.spacing
        case .failure(let error):
            retry.noteFailure(turn.configuration.limits, now: turn.now)
            if [.forbidden, .invalid].contains(error.reason), error.message != rejection {
                rejection = error.message
                turn.warn("FailedCSIUpdate", "cannot publish CSI state: \(error.message)")
            }
        }
        return true
    }

    /// The API is reachable again.
    mutating func hasten() { retry.hasten() }
}
