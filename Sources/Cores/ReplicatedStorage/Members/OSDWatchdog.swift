import Base

/// Notices an OSD that runs but stays down. One that was marked down normally boots again within
/// seconds; nothing in Ceph restarts one that does not.
///
/// Invariants:
/// 1. An OSD that is still opening its disk is left alone, however long that takes.
/// 2. A restart that did not help is not repeated. An OSD also stays down when it cannot reach its
///    peers, and then each restart stalls volumes until they have reported it again.
struct OSDWatchdog: Sendable {
    private static let patience: Span = .minutes(1)
    /// How long storage must be up after a restart to show that it helped.
    private static let probation: Span = .minutes(10)

    /// Whether the OSD must be restarted if Ceph's map confirms that it is down.
    private(set) var isDue: Bool = false
    /// It stays true if the process hangs later.
    private var hasStarted: Bool = false
    private var downSince: Instant?
    private var probationEnd: Instant = .zero

    /// - Parameter report: the coordinator's, which spares each node a regular look at Ceph.
    mutating func observe(_ local: LocalStorage, _ report: StorageReport?, at now: Instant) {
        let isRunning: Bool = local.running.contains(.osd)
        let isDown: Bool = local.member.map { report?.listsAsDown($0.name) == true } ?? false
        if (isDue && !isRunning) || (isDown && now < probationEnd) {
            probationEnd = now + Self.probation
        }
        hasStarted = isRunning && (hasStarted || local.osdState != nil)
        let isSuspect: Bool = isDown && hasStarted && local.isInQuorum && now >= probationEnd
        downSince = isSuspect ? downSince ?? now : nil
        isDue = now - (downSince ?? now) >= Self.patience
        if isDue { downSince = now }
    }
}
