import Base

/// A lock in the repository. A running restic replaces its own every five minutes.
package struct ResticLock: Sendable, Equatable {
    package let id: String
    package let host: String

    package init(id: String, host: String) { (self.id, self.host) = (id, host) }

    /// The host name that a daemon gives its restic. Copies of a cluster may share their real ones.
    package static func host(node: String, series: String) -> String {
        let digest: [UInt8] = SHA2.digest256(Array(node.utf8))
        let suffix: String = digest.prefix(4).map { String($0, radix: 16) }.joined()
        return "\(node.prefix(40)).\(suffix).\(series.prefix(8))"
    }
}

/// Decides which locks are stale. `restic unlock` would go by wall clocks, and would send SIGHUP to
/// whichever process has a lock's PID by now.
struct LockWatch: Sendable {
    private static let ageMax: Span = .minutes(30)

    private var firstSeen: [String: Instant] = [:]

    /// Returns whether there are locks, and all are stale.
    ///
    /// - Parameter idleHosts: those that certainly run no restic.
    mutating func areStale(_ locks: [ResticLock], idleHosts: Set<String>, at now: Instant) -> Bool {
        firstSeen = Dictionary(locks.map { ($0.id, firstSeen[$0.id] ?? now) }) { $1 }
        return !locks.isEmpty
            && locks.allSatisfy {
                idleHosts.contains($0.host) || now - (firstSeen[$0.id] ?? now) >= Self.ageMax
            }
    }
}
