package import Base
package import Objects

/// Decides which pushed images a server keeps.
///
/// Invariants:
/// 1. It never drops an image that a record names, so no verdict about other servers can lose one.
/// 2. It drops another only when its view has been current, and without a record, for ``grace``.
package struct ImageHolding: Sendable {
    package struct View: Sendable, Equatable {
        package let records: [PushedImage]
        /// Those that are not lost.
        package let servers: [String]
        package let isCurrent: Bool

        package init(records: [PushedImage], servers: [String], isCurrent: Bool) {
            (self.records, self.servers, self.isCurrent) = (records, servers, isCurrent)
        }
    }

    package enum Action: Sendable, Equatable {
        /// Checks that all of an image's blobs are there, and copies those that are not.
        case secure(digest: String)
        case drop(digest: String)
    }

    private struct Failure: Sendable {
        let cause: String
        let delay: Span
        let retryAt: Instant
    }

    package static let copiesMax: Int = 3
    /// Covers the time between a push's copy and its record, and copies that are under way.
    package static let grace: Span = .minutes(2)

    private let node: String
    /// The images that are known to be whole.
    package private(set) var secured: Set<String> = []
    private var unrecordedSince: [String: Instant] = [:]
    private var failures: [String: Failure] = [:]

    package init(node: String) { self.node = node }

    /// The servers in an order that is the same everywhere, and in which one's loss moves no other.
    package static func rank(_ servers: [String], for text: String) -> [String] {
        servers.map { (SHA2.digest256(Array("\($0) \(text)".utf8)).hexadecimal, $0) }
            .sorted(by: <).map(\.1)
    }

    /// The servers in the order in which they get copies of a pushed image.
    package static func holders(of digest: String, pushedTo first: String, among servers: [String])
        -> [String]
    {
        servers.filter { $0 == first } + rank(servers.filter { $0 != first }, for: digest)
    }

    /// - Parameter present: the digests of the images that the runtime keeps for this server.
    package mutating func plan(_ view: View, present: Set<String>, at now: Instant) -> [Action] {
        let recorded: Set<String> = Set(view.records.map(\.digest))
        let assigned: [PushedImage] = view.records.filter { record in
            view.isCurrent
                && Self.holders(of: record.digest, pushedTo: record.server, among: view.servers)
                    .prefix(Self.copiesMax).contains(node)
        }
        let wanted: Set<String> = present.intersection(recorded).union(assigned.map(\.digest))
        secured.formIntersection(present)
        failures = failures.filter { wanted.contains($0.key) }
        let known: [String: Instant] = exchange(&unrecordedSince, with: [:])
        for digest in present.subtracting(recorded) where view.isCurrent {
            unrecordedSince[digest] = known[digest] ?? now
        }
        let due: [String] = wanted.subtracting(secured).filter {
            failures[$0]?.retryAt ?? now <= now
        }
        return due.sorted().map(Action.secure)
            + unrecordedSince.keys.filter { mayDrop($0, at: now) }.sorted().map(Action.drop)
    }

    /// False also if a push has asked for the image since the plan was made.
    package func mayDrop(_ digest: String, at now: Instant) -> Bool {
        unrecordedSince[digest].map { now - $0 >= Self.grace } ?? false
    }

    package var deadline: Instant? {
        (failures.values.map(\.retryAt) + unrecordedSince.values.map { $0 + Self.grace }).min()
    }

    /// Why images have no copy here, by digest.
    package var problems: [String: String] { failures.mapValues(\.cause) }

    package mutating func onSecured(_ digest: String) {
        secured.insert(digest)
        (failures[digest], unrecordedSince[digest]) = (nil, nil)
    }

    package mutating func onFailure(_ digest: String, _ cause: String, at now: Instant) {
        secured.remove(digest)
        let delay: Span = failures[digest].map { min($0.delay * 2, .minutes(2)) } ?? .seconds(1)
        failures[digest] = Failure(cause: cause, delay: delay, retryAt: now + delay)
    }

    /// A blob is lost, and any image may have needed it.
    package mutating func onDamage() { secured = [] }
}
