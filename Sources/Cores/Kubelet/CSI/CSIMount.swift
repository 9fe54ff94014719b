import Base

/// How far one staging or publication of a CSI volume has come.
struct CSIMount: Sendable {
    enum State: Sendable {
        case absent
        /// The driver rejected the call, which left only the record on disk.
        case recorded
        /// A call is under way or ended without a verdict, or an earlier daemon made it.
        case uncertain
        case mounted
    }

    /// Waiting for an attachment or for a driver's start is normal for this long.
    private static let patience: Span = .seconds(5)

    var point: CSIMountPoint
    var state: State = .absent
    var retry: Retry = Retry()
    /// Containers may mount it: it is published, and an expansion that was due has been tried.
    var isReady: Bool = false
    var republishAt: Instant?
    private var isLeaving: Bool = false
    private var obstacle: String?
    /// When ``obstacle`` is to be reported.
    private var reportAt: Instant?

    init(_ point: CSIMountPoint, state: State = .absent) {
        self.point = point
        self.state = state
    }

    var deadlines: [Instant?] { [retry.at, republishAt, reportAt] }

    /// Whether a call in this direction may be made. Failures in the other one do not delay it.
    mutating func isDue(toLeave: Bool, at now: Instant) -> Bool {
        if toLeave != isLeaving { (isLeaving, retry) = (toLeave, Retry()) }
        return retry.isDue(now)
    }

    /// Notes why no call can be made; true when that is to be reported now.
    mutating func wait(for reason: String?, at now: Instant) -> Bool {
        if reason != obstacle {
            obstacle = reason
            reportAt = reason.map { _ in now + Self.patience }
        }
        guard let due = reportAt, due <= now else { return false }
        reportAt = nil
        return true
    }
}
