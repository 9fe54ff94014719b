import Base
import Leases
import Testing

/// The deadlines of a guard, while the kubelet is silent or late.
@Suite struct LeaseKeeperTests {
    private var keeper = LeaseKeeper(lease: .seconds(4), renewalStep: .milliseconds(250))
    private var file: [String: Instant] = [:]
    private var tenure: UInt64 = 0
    private var report = LeaseReport()
    private var isWritable = true

    private static func at(_ seconds: Int64) -> Instant { .zero + .seconds(seconds) }

    private mutating func step(_ input: LeaseKeeper.Input, at seconds: Int64) {
        var out = Outbox<LeaseKeeper.Effect>()
        keeper.step(input, at: Self.at(seconds), into: &out)
        var results: [LeaseKeeper.Input] = []
        for effect in out.take() {
            switch effect {
            case .contact(_, let newest): tenure = newest
            case .report(let newest): report = newest
            case .write(let kind, let deadlines) where isWritable:
                file = Dictionary(uniqueKeysWithValues: deadlines.map { ($0.id, $0.end) })
                results.append(.written(kind, GuardResult(deadlines: deadlines)))
            case .write(let kind, _):
                results.append(.written(kind, GuardResult(deadlines: nil, problem: "read-only")))
            }
        }
        for result in results { step(result, at: seconds) }
    }

    private mutating func contact(at seconds: Int64) {
        step(.contact(Self.at(seconds)), at: seconds)
    }

    private mutating func order(_ spans: [String: Int64], tenure: UInt64, at seconds: Int64) {
        let orders = spans.map { GuardOrders.Order(id: $0, path: $0, span: .seconds($1)) }
        step(.orders(.pods, GuardOrders(orders, tenure: tenure, version: 1)), at: seconds)
    }

    @Test mutating func `a deadline follows the contacts without the kubelet`() {
        contact(at: 0)
        order(["db": 4], tenure: tenure, at: 0)
        for second in 1...100 as ClosedRange<Int64> { contact(at: second) }
        #expect(file == ["db": Self.at(104)])
        #expect(report.pods.leases["db"]?.isOver == false && report.pods.leases["db"]?.lapse == nil)
    }

    @Test mutating func `one that has passed waits for a kubelet that has heard of the lapse`() {
        contact(at: 0)
        let first = tenure
        order(["db": 4, "patient": 60], tenure: first, at: 0)
        #expect(keeper.deadline == Self.at(4))
        step(.wake, at: 4)
        #expect(report.pods.leases["db"]?.isOver == true)
        contact(at: 10)
        #expect(file == ["db": Self.at(4), "patient": Self.at(70)])
        order(["db": 4, "patient": 60, "new": 4], tenure: first, at: 11)
        #expect(file == ["db": Self.at(4), "patient": Self.at(70), "new": Self.at(10)])
        order(["db": 4], tenure: tenure, at: 12)
        #expect(file == ["db": Self.at(14)])
        #expect(report.pods.leases["db"]?.lapse == Self.at(4)...Self.at(12))
    }

    @Test mutating func `a longer span revives nothing while the node has no lease`() {
        contact(at: 0)
        order(["db": 4], tenure: tenure, at: 0)
        order(["db": 34], tenure: tenure, at: 7)
        #expect(file == ["db": Self.at(4)])
    }

    @Test mutating func `late orders of an unbroken tenure count from the newest contact`() {
        contact(at: 0)
        let heard = tenure
        for second in 1...30 as ClosedRange<Int64> { contact(at: second) }
        order(["db": 4], tenure: heard, at: 30)
        #expect(file == ["db": Self.at(34)])
    }

    @Test mutating func `an earlier daemon's deadlines are extended, and never shortened`() {
        let ends = [("short", 3), ("long", 30), ("over", 1)] as [(String, Int64)]
        let deadlines = ends.map { GuardDeadline(id: $0, path: $0, end: Self.at($1)) }
        step(.inherited(.pods, deadlines), at: 2)
        contact(at: 2)
        #expect(file == ["short": Self.at(6), "long": Self.at(30), "over": Self.at(1)])
        #expect(report.pods.version == nil)
    }

    @Test mutating func `the only voter's Pods get deadlines once another node votes`() {
        step(.contact(.distantFuture), at: 0)
        order(["db": 4], tenure: tenure, at: 0)
        #expect(file == [:] && report.pods.leases["db"]?.end == .distantFuture)
        contact(at: 50)
        #expect(file == ["db": Self.at(54)])
    }

    @Test mutating func `a lease counts only as far as the guard has it`() {
        contact(at: 0)
        order(["db": 4], tenure: tenure, at: 0)
        isWritable = false
        for second in 1...4 as ClosedRange<Int64> { contact(at: second) }
        #expect(report.pods.leases["db"]?.isOver == true && report.pods.problem == "read-only")
        isWritable = true
        contact(at: 5)
        #expect(report.pods.leases["db"]?.end == Self.at(9) && report.pods.problem == nil)
    }
}
