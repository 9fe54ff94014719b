/// The order in which a node replaces the key that encrypts its WAL and snapshot. The caller holds
/// the keys, performs one step at a time and reports its outcome.
///
///     addKey → reencrypt → dropOldKeys
///
/// A node may crash anywhere. Nothing is stored about the progress: more than one key in the
/// identity file means that a rotation was interrupted, and ``start()`` completes it.
///
/// Invariants:
/// 1. A key encrypts nothing until it is durable in the identity file.
/// 2. A key stays in the identity file until no file is encrypted with it.
/// 3. One rotation runs at a time. Unless a step fails, it ends with a single key. A failed step
///    ends it with the old keys kept, for the next rotation or start to drop.
package struct StorageKeyRotation: Sendable {
    package enum Step: Sendable {
        /// Generate a key, and write the identity file with it as the newest.
        case addKey
        /// Encrypt with the newest key from now on, and rewrite the files that use another.
        case reencrypt
        /// Write the identity file with only the newest key.
        case dropOldKeys
    }

    /// Counts a key whose write failed, since the next write of the identity file includes it.
    private var keyCount: Int
    private var running: Step?
    private var isRequested: Bool = false

    /// - Parameter keyCount: how many keys the identity file holds.
    package init(keyCount: Int) { self.keyCount = keyCount }

    /// The first step of a starting node, whose `reencrypt` is the opening of its WAL. A data
    /// directory from before encryption has no key yet.
    package mutating func start() -> Step? {
        guard running == nil else { return nil }
        return begin(keyCount == 0 ? .addKey : .reencrypt)
    }

    /// Requests a new key. Returns nil during a rotation; one more then follows it.
    package mutating func rotate() -> Step? {
        guard running != nil else { return begin(.addKey) }
        isRequested = true
        return nil
    }

    /// Reports the outcome of the running step, and returns the next one.
    package mutating func finishStep(succeeded: Bool) -> Step? {
        switch running.take() {
        case .addKey where succeeded: return begin(.reencrypt)
        case .reencrypt where succeeded && keyCount > 1: return begin(.dropOldKeys)
        case .addKey, .reencrypt, .dropOldKeys, nil:
            guard isRequested else { return nil }
            isRequested = false
            return begin(.addKey)
        }
    }

    private mutating func begin(_ step: Step) -> Step {
        switch step {
        case .addKey: keyCount += 1
        case .dropOldKeys: keyCount = 1
        case .reencrypt: break
        }
        running = step
        return step
    }
}
