import Base
import JSON
import Objects

/// The numbers of the machine that stand for the users and groups of one Pod's user namespace,
/// from 0 on (CRI `IDMapping`, KEP-127).
package struct UserRange: Sendable, Equatable {
    package let first: UInt32
    package let count: UInt32

    /// Nil when it is empty, or reaches the last number, which the kernel takes for nobody's.
    package init?(first: UInt32, count: UInt32) {
        guard count > 0, count <= .max - first else { return nil }
        self.first = first
        self.count = count
    }

    var end: UInt32 { first + count }

    package func overlaps(_ other: UserRange) -> Bool { first < other.end && other.first < end }

    /// `FIRST:COUNT`, as in subuid(5).
    var text: String { "\(first):\(count)" }

    fileprivate init?(_ text: String) {
        let numbers = text.splitBytes(separator: ":").compactMap { UInt32($0) }
        guard numbers.count == 2 else { return nil }
        self.init(first: numbers[0], count: numbers[1])
    }
}

extension SandboxState {
    /// Nil when it has the machine's users.
    package var users: UserRange? { annotations[PodLabels.users].flatMap(UserRange.init) }
}

extension Pod {
    var hasOwnUsers: Bool { spec["hostUsers"]?.bool == false }
}

/// Which Pod of the machine has which numbers for its users. No two ranges overlap.
///
/// Nothing of it is written down but in the annotations of sandboxes. The files of volumes belong
/// to the numbers that the Pod sees, so a Pod whose sandbox is gone may get any other range.
struct UserRanges: Sendable {
    private var ranges: [String: UserRange] = [:]

    subscript(uid: String) -> UserRange? { ranges[uid] }

    /// Leaves to the Pods of an earlier daemon what their newest sandboxes have.
    mutating func adopt(_ sandboxes: [SandboxState]) {
        let ordered = sandboxes.sorted { ($0.createdAt, $0.id) > ($1.createdAt, $1.id) }
        for sandbox in ordered where ranges[sandbox.podUID] == nil {
            guard let range = sandbox.users, !ranges.values.contains(where: range.overlaps)
            else { continue }
            ranges[sandbox.podUID] = range
        }
    }

    /// Gives a Pod that has no range the lowest free one, if there is any.
    mutating func claim(for uid: String, _ configuration: KubeletConfiguration) {
        guard ranges[uid] == nil else { return }
        let count = configuration.usersPerPod
        var free = UserRange(first: configuration.firstPodUser, count: count)
        for taken in ranges.values.sorted(by: { $0.first < $1.first })
        where free?.overlaps(taken) == true {
            free = UserRange(first: taken.end, count: count)
        }
        ranges[uid] = free
    }

    mutating func release(_ uid: String) { ranges[uid] = nil }
}
