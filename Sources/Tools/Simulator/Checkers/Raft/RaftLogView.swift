package import Base
package import Raft

/// What the checkers look at of one machine's Raft.
package protocol RaftLogView {
    var name: MachineName { get }
    var term: UInt64 { get }
    var role: RaftRole { get }
    /// The first and the last entry that it holds; `firstIndex` is one more when it holds none.
    var firstIndex: UInt64 { get }
    var lastIndex: UInt64 { get }
    var lastTerm: UInt64 { get }
    var commitIndex: UInt64 { get }
    func entry(at index: UInt64) -> RaftEntry?
}

extension RaftCore: RaftLogView {}

extension RaftEntry {
    /// Equality that compares commands eight bytes at a time.
    func isSame(as other: RaftEntry) -> Bool {
        guard case .command(let left) = payload, case .command(let right) = other.payload else {
            return self == other
        }
        guard index == other.index, term == other.term, left.count == right.count else {
            return false
        }
        return left.withUnsafeBytes { left in
            right.withUnsafeBytes { right in
                var offset = 0
                while offset + 8 <= left.count {
                    let word = left.loadUnaligned(fromByteOffset: offset, as: UInt64.self)
                    guard word == right.loadUnaligned(fromByteOffset: offset, as: UInt64.self)
                    else { return false }
                    offset += 8
                }
                return left[offset...].elementsEqual(right[offset...])
            }
        }
    }
}
