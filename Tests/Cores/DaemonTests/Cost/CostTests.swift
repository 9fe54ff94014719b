import APIServer
import Base
import Control
import Daemon
import JSON
import Raft
import Store
import Testing

/// The cost of a write follows the change, not the cluster, for every kind and controller.
@Suite struct CostTests {
    /// How many bystanders each sample has in the smaller cluster.
    static let few: Int = 10

    /// What discovery says of a resource that can be created and deleted.
    private struct Kind {
        let name: String
        let isNamespaced: Bool
    }

    private struct Crowd {
        var cluster: CostCluster
        var kinds: [String: Kind] = [:]

        init(bystanders count: Int) throws {
            cluster = try CostCluster()
            try cluster.send(
                .post, "/apis/apiextensions.k8s.io/v1/customresourcedefinitions",
                #"{"metadata":{"name":"widgets.example.com"},"#
                    + "\(CostSample.definition(group: "example.com"))}")
            try discover()
            for number in 0..<count {
                // Most share the subjects' namespace, where a scan of either scope finds them.
                let own: String = "namespaces-\(CostSample.id(number))"
                for sample in CostSample.all {
                    switch sample.bystanders {
                    case .everywhere:
                        try create(sample, number, in: number % 5 == 0 ? own : CostCluster.home)
                    case .inOtherNamespaces: try create(sample, number, in: own)
                    case .none: break
                    }
                }
            }
        }

        private mutating func discover() throws {
            let groups: [JSON] = try cluster.send(.get, "/apis")["groups"]?.array ?? []
            let versions: [String] = groups.flatMap { $0["versions"]?.array ?? [] }
                .compactMap { $0["groupVersion"]?.string }
            for version in ["v1"] + versions {
                let list: JSON = try cluster.send(.get, Self.root(version))
                for resource in list["resources"]?.array ?? []
                where resource["verbs"]?.array?.contains("delete") == true {
                    guard let plural = resource["name"]?.string, !plural.contains("/") else {
                        continue
                    }
                    kinds["\(version)/\(plural)"] = Kind(
                        name: resource["kind"]?.string ?? "",
                        isNamespaced: resource["namespaced"] == true)
                }
            }
        }

        private static func root(_ version: String) -> String {
            version == "v1" ? "/api/v1" : "/apis/\(version)"
        }

        private func collection(
            _ sample: CostSample, in namespace: String = CostCluster.home
        ) throws -> String {
            let parts: [Substring] = sample.resource.split(separator: "/")
            let kind: Kind = try #require(kinds[sample.resource], "\(sample.resource)")
            return Self.root(parts.dropLast().joined(separator: "/"))
                + (kind.isNamespaced ? "/namespaces/\(namespace)/" : "/") + (parts.last ?? "")
        }

        private mutating func create(
            _ sample: CostSample, _ number: Int, in namespace: String = CostCluster.home
        ) throws {
            let body: String = sample.body(number, kind: kinds[sample.resource]?.name ?? "")
            try cluster.write(
                .post, collection(sample, in: namespace),
                body.replacing("<namespace>", with: namespace))
        }

        /// The cheaper of two rounds, because a write may be the one for which a table grows.
        mutating func costs() throws -> [String: Int] {
            try round(5_000).merging(round(5_001), uniquingKeysWith: min)
        }

        private mutating func round(_ number: Int) throws -> [String: Int] {
            var costs: [String: Int] = [:]
            for sample in CostSample.all {
                costs["create \(sample.title)"] = try WorkMeter.measure {
                    try create(sample, number)
                }
            }
            for sample in CostSample.all.reversed() {
                let path: String = try "\(collection(sample))/\(sample.name(number))"
                let label: String = #"{"metadata":{"labels":{"changed":"yes"}}}"#
                var cost: Int = try cluster.cost(.patch, path, label)
                if let update = sample.update { cost += try cluster.cost(.patch, path, update) }
                if sample.resource == "v1/pods" {
                    let running: String = """
                        {"status":{"phase":"Running","podIP":"10.244.0.9",
                                   "conditions":[{"type":"Ready","status":"True"}]}}
                        """
                    cost += try cluster.cost(.patch, "\(path)/status", running)
                }
                costs["update \(sample.title)"] = cost
                costs["delete \(sample.title)"] = try cluster.cost(
                    .delete, path, query: "gracePeriodSeconds=0&propagationPolicy=Background")
            }
            return costs
        }

        /// From a start with this Store until the new leader has reconciled everything.
        func costOfElection() throws -> Int {
            let store: StoreCore = cluster.machine.core.store
            return try WorkMeter.measure {
                var machine: OneMachine = try OneMachine(isLeading: false, store: store)
                try machine.settle()
                for _ in 0..<100 where machine.raft.role != .leader {
                    machine.wake(after: .milliseconds(20))
                }
                try machine.settle()
                try #require(machine.raft.role == .leader)
            }
        }
    }

    @Test func `the meter counts a scan`() {
        func scan(_ count: Int) -> Int {
            let names: [String] = (0..<count).map(CostSample.id)
            return WorkMeter.measure { _ = names.map { ($0, $0) } }
        }
        #expect(scan(1_000) >= 1_000)
        #expect(scan(1_000) > 5 * scan(100))
    }

    @Test func `every kind and every controller has a sample`() throws {
        let served: Set<String> = Set(try Crowd(bystanders: 0).kinds.keys)
        let sampled: Set<String> = Set(CostSample.all.map(\.resource))
        #expect(served.symmetricDifference(sampled.union(CostSample.omitted.keys)).sorted() == [])
        let titles: Set<String> = Set(CostSample.all.map(\.title))
        #expect(titles.count == CostSample.all.count)
        #expect(ControllerName.allCases.filter { !titles.contains($0.costSample) } == [])
    }

    @Test func `ten times the bystanders do not double the cost of a write`() throws {
        var (small, large) = (
            try Crowd(bystanders: Self.few), try Crowd(bystanders: 10 * Self.few)
        )
        let (before, after): ([String: Int], [String: Int]) = try (small.costs(), large.costs())
        for sample in CostSample.all where sample.concernsAll == nil {
            for write in ["create", "update", "delete"].map({ "\($0) \(sample.title)" }) {
                let (few, many): (Int, Int) = try (#require(before[write]), #require(after[write]))
                #expect(many < 2 * few, "\(write)")
            }
        }
        let (few, many): (Int, Int) = try (small.costOfElection(), large.costOfElection())
        #expect(many < 12 * few, "an election costs no more for each object")
    }
}
