import APIServer
import Base
import JSON
import Store
import Testing

/// Selectors find by their indexes what they would find by a look at each object.
@Suite struct SelectorIndexTests {
    private static let selectors = [
        "labelSelector=app%3D1", "labelSelector=app+in+(1,2,2)", "labelSelector=rare",
        "labelSelector=rare%3E3", "labelSelector=app%3D3,rare", "labelSelector=app%3Dnone",
        "fieldSelector=type%3Dt/4", "fieldSelector=metadata.name%3Ds-7",
        "fieldSelector=type%3Dt/1&labelSelector=app!%3D1",
    ]

    /// One Store, and the API twice: with indexes and without.
    private struct Twins {
        var indexed: VerbsHarness
        var scanning: APICore
        var random: Random

        init(seed: UInt64) throws {
            var limits = APILimits()
            limits.scanObjectsMin = .max
            indexed = try VerbsHarness()
            scanning = try VerbsHarness(limits: limits).api
            random = Random(seed: seed)
        }

        /// Makes a Secret, gives it other labels or deletes it.
        mutating func change() throws {
            let namespace = random.below(3) == 0 ? "kube-system" : "default"
            let (path, name) = ("/api/v1/namespaces/\(namespace)/secrets", "s-\(random.below(120))")
            var labels: JSON = ["app": .string("\(random.below(12))"), "rare": .null]
            if random.below(10) == 0 { labels["rare"] = .string("\(random.below(8))") }
            let metadata: JSON = ["name": .string(name), "labels": labels]
            let type = JSON.string("t/\(random.below(9))")
            let request =
                switch random.below(5) {
                case 0: indexed.request(.delete, "\(path)/\(name)")
                case 1:
                    indexed.request(
                        .patch, "\(path)/\(name)", ["metadata": metadata],
                        contentType: "application/merge-patch+json")
                default: indexed.request(.post, path, ["metadata": metadata, "type": type])
                }
            _ = try indexed.run(request)
        }

        /// The list, which both must answer alike.
        mutating func list(_ path: String, at snapshot: Snapshot) throws -> JSON {
            let (request, wall) = (indexed.request(.get, path), indexed.wall)
            let outcome = indexed.api.handle(request, snapshot: snapshot, at: wall)
            guard case .respond(let found) = outcome,
                case .respond(let expected) = scanning.handle(request, snapshot: snapshot, at: wall)
            else { throw HarnessError(what: "\(path) is not answered") }
            #expect(found.code == 200)
            #expect(found.body == expected.body, "\(path) at \(snapshot.revision)")
            return try JSON(parsing: found.body)
        }
    }

    @Test(arguments: 1...4 as ClosedRange<UInt64>)
    func `lists are the same while objects come, change and go`(seed: UInt64) throws {
        var twins = try Twins(seed: seed)
        var older = twins.indexed.store.snapshot
        var found = 0
        for round in 0..<40 {
            for _ in 0..<(round % 10 == 0 ? 250 : twins.random.below(8)) { try twins.change() }
            let snapshot = twins.indexed.store.snapshot
            for selector in Self.selectors where twins.random.below(3) > 0 {
                let scope = twins.random.below(2) == 0 ? "" : "/namespaces/default"
                let path = "/api/v1\(scope)/secrets?\(selector)"
                found += try twins.list(path, at: snapshot)["items"]?.array?.count ?? 0
                _ = try twins.list(path, at: older)
            }
            older = snapshot
        }
        #expect(found > 1_000)
    }

    @Test(arguments: ["app%3D1", "app+in+(1,2)"])
    func `pages follow each other`(selector: String) throws {
        var twins = try Twins(seed: 1)
        for _ in 0..<400 { try twins.change() }
        let snapshot = twins.indexed.store.snapshot
        let path = "/api/v1/secrets?labelSelector=\(selector)"
        var (items, token) = ([JSON](), "")
        repeat {
            let page = try twins.list("\(path)&limit=3&continue=\(token)", at: snapshot)
            items += page["items"]?.array ?? []
            token = page["metadata"]?["continue"]?.string ?? ""
        } while !token.isEmpty
        #expect(items.count > 6)
        #expect(try twins.list(path, at: snapshot)["items"] == .array(items))
    }

    /// Another Store of the same revision differs in what the index cannot know.
    @Test func `a list looks at no object that its index does not name`() throws {
        let secrets = "/api/v1/namespaces/default/secrets"
        func cluster(labelling wanted: Set<Int>) throws -> VerbsHarness {
            var harness = try VerbsHarness()
            for number in 0..<200 {
                let labels: JSON = ["app": wanted.contains(number) ? "1" : "2"]
                let metadata: JSON = ["name": .string("s-\(number)"), "labels": labels]
                try harness.expect(.post, secrets, ["metadata": metadata], code: 201)
            }
            return harness
        }
        var (known, other) = (try cluster(labelling: [7]), try cluster(labelling: [7, 8]))
        func count(_ harness: inout VerbsHarness) throws -> Int? {
            try harness.expect(.get, "\(secrets)?labelSelector=app%3D1", code: 200)["items"]?
                .array?.count
        }
        #expect(try count(&known) == 1)
        #expect(try count(&other) == 2)
        known.store = other.store
        #expect(try count(&known) == 1)
    }

    @Test func `a watch begins with what the list has`() throws {
        var twins = try Twins(seed: 1)
        for _ in 0..<400 { try twins.change() }
        let path = "/api/v1/secrets?labelSelector=app%3D1"
        let items = try twins.list(path, at: twins.indexed.store.snapshot)["items"]?.array ?? []
        var watch = try twins.indexed.watch(path + "&watch=1")
        let told = try twins.indexed.events(of: &watch).map { $0["object"]?["metadata"] }
        #expect(!told.isEmpty && told == items.map { $0["metadata"] })
    }
}
