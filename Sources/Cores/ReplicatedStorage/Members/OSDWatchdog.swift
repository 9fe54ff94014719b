import Base

/// Notices an OSD that runs but stays down. One that was marked down normally boots again within
/// seconds; nothing in Ceph restarts one that does not.
///
/// An OSD that is still opening its disk is left alone, however long that takes. One that is slow
/// to catch up gets twice as long after each restart.
struct OSDWatchdog: Sendable {
    private static let patienceMin: Span = .minutes(1)
    /// Less than the hour for which an Event is kept.
    private static let patienceMax: Span = .minutes(32)

    /// It stays true if the process hangs later.
    private var hasStarted: Bool = false
    private var downSince: Instant?
    private var patience: Span = patienceMin

    /// Returns whether the OSD needs help now, if Ceph's map confirms that it is down.
    ///
    /// - Parameter report: the coordinator's, which spares each node a regular look at Ceph.
    mutating func observe(_ local: LocalStorage, _ report: StorageReport?, at now: Instant) -> Bool
    {
        let isDown: Bool = local.member.map { report?.listsAsDown($0.name) == true } ?? false
        if !isDown { patience = Self.patienceMin }
        hasStarted = local.running.contains(.osd) && (hasStarted || local.osdState != nil)
        downSince = isDown && hasStarted && local.isInQuorum ? downSince ?? now : nil
        guard let since = downSince, now - since >= patience else { return false }
        (downSince, patience) = (now, min(Self.patienceMax, patience * 2))
        return true
    }
}
