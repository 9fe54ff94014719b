package import JSON
import Synchronization

/// What was found out lately about specs. A workload's Pods have equal ones, and to see that two
/// are equal costs a small part of finding it out again.
///
/// Only what follows from the spec alone may be kept here, so no answer depends on what was asked
/// before.
package final class SpecMemory<Finding: Sendable>: Sendable {
    private struct Entry {
        let spec: JSON
        let finding: Finding
    }

    /// The newest first.
    private let entries = Mutex<[Entry]>([])
    private static var countMax: Int { 8 }
    private static var bytesMax: Int { 16_384 }

    package subscript(spec: JSON) -> Finding? {
        // Compared outside of the lock, which the API's threads share.
        let known = entries.withLock { $0 }
        return known.first { $0.spec == spec }?.finding
    }

    /// A long spec is found out about each time, so that little memory is held.
    package func remember(_ finding: Finding, of spec: JSON) {
        guard spec.holdsAtMost(Self.bytesMax) else { return }
        entries.withLock { entries in
            if entries.count == Self.countMax { entries.removeLast() }
            entries.insert(Entry(spec: spec, finding: finding), at: 0)
        }
    }
}

extension JSON {
    /// Whether the value takes about so many bytes or fewer.
    fileprivate func holdsAtMost(_ bytes: Int) -> Bool {
        var rest = bytes
        return count(down: &rest)
    }

    /// False when nothing is left.
    private func count(down rest: inout Int) -> Bool {
        rest -= MemoryLayout<JSON>.size
        switch self {
        case .string(let text): rest -= text.utf8.count
        case .array(let elements):
            for element in elements where !element.count(down: &rest) { return false }
        case .object(let members):
            for (name, value) in members {
                rest -= name.utf8.count
                guard value.count(down: &rest) else { return false }
            }
        default: break
        }
        return rest >= 0
    }
}
