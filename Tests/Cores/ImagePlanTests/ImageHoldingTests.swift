import Base
import ImagePlan
import JSON
import Objects
import Testing

@Suite struct ImageHoldingTests {
    private static let servers = ["a", "b", "c", "d", "e"]
    private var holding = ImageHolding(node: "a")
    private var now = Instant.zero

    private static func view(_ digests: [String], servers: [String] = ["a"], isCurrent: Bool = true)
        -> ImageHolding.View
    {
        let records = digests.map {
            PushedImage(
                "app:1", in: ObjectMeta(["name": "default"]), digest: $0, bytes: 1, pushedTo: "e")
        }
        return ImageHolding.View(records: records, servers: servers, isCurrent: isCurrent)
    }

    private func holders(of digest: String, among servers: [String]) -> Set<String> {
        Set(
            servers.filter {
                var holding = ImageHolding(node: $0)
                return !holding.plan(Self.view([digest], servers: servers), present: [], at: now)
                    .isEmpty
            })
    }

    @Test(arguments: 1...10) func `three servers keep it, and a lost one is replaced`(number: Int) {
        let first = holders(of: "\(number)", among: Self.servers)
        #expect(first.count == 3 && first.contains("e"))
        for lost in first {
            let next = holders(of: "\(number)", among: Self.servers.filter { $0 != lost })
            #expect(next.count == 3 && next.isSuperset(of: first.subtracting([lost])))
        }
    }

    @Test mutating func `a recorded image stays, whatever is said of the servers`() {
        holding.onSecured("1")
        for servers in [[], ["b", "c", "d"], Self.servers] {
            for _ in 0..<2 {
                #expect(
                    holding.plan(Self.view(["1"], servers: servers), present: ["1"], at: now) == [])
                now = now + .minutes(600)
            }
        }
    }

    @Test
    mutating func `one without a record goes only after a current view has lacked it for long`() {
        func plan(after span: Span, isCurrent: Bool = true) -> [ImageHolding.Action] {
            now = now + span
            return holding.plan(Self.view([], isCurrent: isCurrent), present: ["1"], at: now)
        }
        #expect(plan(after: .zero) == [] && plan(after: .seconds(119)) == [])
        #expect(plan(after: .minutes(60), isCurrent: false) == [])
        #expect(plan(after: .minutes(60)) == [])
        #expect(plan(after: .seconds(120)) == [.drop(digest: "1")])
        // The same image is pushed again just then.
        holding.onSecured("1")
        #expect(!holding.mayDrop("1", at: now) && plan(after: .seconds(1)) == [])
    }

    @Test mutating func `a failure is reported and retried, and damage is looked for`() {
        let view = Self.view(["1"])
        holding.onFailure("1", "full", at: now)
        #expect(holding.plan(view, present: [], at: now) == [] && holding.problems == ["1": "full"])
        now = holding.deadline ?? now
        #expect(holding.plan(view, present: [], at: now) == [.secure(digest: "1")])
        holding.onSecured("1")
        #expect(holding.plan(view, present: ["1"], at: now) == [] && holding.problems.isEmpty)
        holding.onDamage()
        #expect(holding.plan(view, present: ["1"], at: now) == [.secure(digest: "1")])
    }
}
