package import Base

/// What the names of Events end with: the time, as in Kubernetes. So a list, which is sorted by
/// name, tells what happened to an object in its order; clients show it as it comes.
package struct EventNames: Sendable {
    /// Room for numbers that are drawn: several components may tell of an object at once.
    private static let drawn: UInt64 = 1_024

    private var last: UInt64 = 0

    package init() {}

    /// Sixteen hexadecimal digits, each time more than before.
    package mutating func next(_ wall: WallTime, _ random: inout Random) -> String {
        let time = UInt64(max(0, wall.seconds)) &* 1_000_000_000 &+ UInt64(max(0, wall.nanoseconds))
        last = max(time & ~(Self.drawn - 1), last &+ Self.drawn)
        let digits = String(last | random.next() & (Self.drawn - 1), radix: 16)
        return String(repeating: "0", count: 16 - digits.count) + digits
    }
}
