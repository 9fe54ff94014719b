import APIServer
import Base
import Control
import Daemon
import JSON
import Store
import Testing

/// The cost of a write does not follow the size of the group that its object belongs to.
@Suite struct GroupCostTests {
    private static let pods: String = CostCluster.pods
    private static let home: String = "/namespaces/\(CostCluster.home)"
    private static let succeeded: String = #"{"status":{"phase":"Succeeded"}}"#

    private func expectSteady(
        few: Int = 30, sourceLocation: SourceLocation = #_sourceLocation,
        _ cost: (_ size: Int) throws -> Int
    ) throws {
        let (small, large): (Int, Int) = try (cost(few), cost(10 * few))
        #expect(large < 2 * small, sourceLocation: sourceLocation)
    }

    private func pod(_ number: Int, cpu: String = "0", metadata: String = "") -> String {
        """
        {"metadata":{\(metadata)"name":"\(CostSample.id(number))","labels":{"app":"web"}},
         "spec":{"containers":[
            {"name":"main","image":"busybox","resources":{"requests":{"cpu":"\(cpu)"}}}]}}
        """
    }

    private func path(_ number: Int) -> String { "\(Self.pods)/\(CostSample.id(number))" }

    @Test func `a Job's Pod ends after many others`() throws {
        try expectSteady { size in
            var cluster: CostCluster = try CostCluster()
            let template: String = CostSample.template(CostSample.once)
                .replacing("<name>", with: "work")
            try cluster.send(
                .post, "/apis/batch/v1\(Self.home)/jobs",
                #"{"metadata":{"name":"work"},"spec":{"completions":1000,\#(template)}}"#)
            return try (0..<size).map { _ in
                let names: [String] = try cluster.names(
                    in: Self.pods, query: "fieldSelector=status.phase%3DPending")
                let name: String = try #require(names.first)
                return try cluster.cost(.patch, "\(Self.pods)/\(name)/status", Self.succeeded)
            }.suffix(2).min() ?? 0
        }
    }

    @Test func `a Pod ends when as many have ended as are kept`() throws {
        try expectSteady { size in
            var cluster: CostCluster = try CostCluster { $0.control.terminatedPodsMax = size }
            var cost: Int = 0
            for number in 0...size {
                try cluster.send(.post, Self.pods, pod(number))
                cost = try cluster.cost(.patch, "\(path(number))/status", Self.succeeded)
            }
            #expect(try cluster.names(in: Self.pods) == (1...size).map(CostSample.id))
            return cost
        }
    }

    @Test func `a Pod ends in a full cluster, and a pending Pod takes its place`() throws {
        try expectSteady { size in
            var cluster: CostCluster = try CostCluster { $0.control.reportsBurstMax = 10_000 }
            for number in 0...size { try cluster.send(.post, Self.pods, pod(number, cpu: "3")) }
            let cost: Int = try cluster.cost(.patch, "\(path(0))/status", Self.succeeded)
            #expect(try cluster.send(.get, path(1))["spec"]?["nodeName"] != nil)
            return cost
        }
    }

    @Test func `a Pod is created and deleted under a ResourceQuota`() throws {
        try expectSteady { size in
            var cluster: CostCluster = try CostCluster()
            for number in 0..<size { try cluster.send(.post, Self.pods, pod(number, cpu: "1m")) }
            let quotas: String = "/api/v1\(Self.home)/resourcequotas"
            try cluster.send(
                .post, quotas, #"{"metadata":{"name":"all"},"spec":{"hard":{"cpu":"4"}}}"#)
            let cost: Int =
                try cluster.cost(.post, Self.pods, pod(size, cpu: "1m"))
                + cluster.cost(.delete, path(0), query: "gracePeriodSeconds=0")
            let used: JSON? = try cluster.send(.get, "\(quotas)/all")["status"]?["used"]
            #expect(used == ["cpu": .string("\(size)m")])
            return cost
        }
    }

    @Test func `a Pod of a large Service changes while its endpoint stays the same`() throws {
        try expectSteady { size in
            var cluster: CostCluster = try CostCluster()
            for number in 0..<size {
                try cluster.send(.post, Self.pods, pod(number))
                let address: String = "10.244.\(number / 250).\(number % 250 + 1)"
                try cluster.send(
                    .patch, "\(path(number))/status", #"{"status":{"podIP":"\#(address)"}}"#)
            }
            try cluster.send(
                .post, "/api/v1\(Self.home)/services",
                #"{"metadata":{"name":"web"},"#
                    + #""spec":{"selector":{"app":"web"},"ports":[{"port":80}]}}"#)
            return try cluster.cost(.post, Self.pods, pod(size))
                + cluster.cost(.patch, path(0), #"{"metadata":{"annotations":{"a":"b"}}}"#)
        }
    }

    /// With batches of one, work that is repeated for each batch shows in a small namespace.
    private func clusterWithConfigMaps(
        _ count: Int
    ) throws -> (cluster: CostCluster, collection: String) {
        var cluster: CostCluster = try CostCluster { $0.control.burstMax = 1 }
        let maps: String = "/api/v1\(Self.home)/configmaps"
        let owner: JSON = try cluster.send(.post, maps, OneMachine.configMap("owner"))
        let reference: String = """
            {"apiVersion":"v1","kind":"ConfigMap","name":"owner","blockOwnerDeletion":true,
             "uid":"\(owner["metadata"]?["uid"]?.string ?? "")"}
            """
        for name in (0..<count).map(CostSample.id) {
            try cluster.send(
                .post, maps, #"{"metadata":{"name":"\#(name)","ownerReferences":[\#(reference)]}}"#)
        }
        return (cluster, maps)
    }

    @Test func `each object of a deleted namespace costs the same`() throws {
        try expectSteady(few: 100) { size in
            var (cluster, maps) = try clusterWithConfigMaps(size)
            try cluster.send(.delete, "/api/v1\(Self.home)")
            let cost: Int = try WorkMeter.measure {
                cluster.machine.give(.wallTime(WallTime(seconds: 1_700_000_060)))
                for _ in 0..<size + 20 {
                    cluster.machine.wake(after: .milliseconds(1))
                    try cluster.machine.settle()
                }
            }
            #expect(try cluster.names(in: maps) == [])
            return cost / size
        }
    }

    @Test(arguments: ["Foreground", "Orphan"])
    func `each dependent of a deleted owner costs the same`(_ policy: String) throws {
        try expectSteady(few: 100) { size in
            var (cluster, maps) = try clusterWithConfigMaps(size)
            let cost: Int = try cluster.cost(
                .delete, "\(maps)/owner", query: "propagationPolicy=\(policy)")
            #expect(try !cluster.names(in: maps).contains("owner"))
            return cost / size
        }
    }

    @Test func `a new leader loads large objects in more steps than small ones`() throws {
        func steps(filling: Int) throws -> Int {
            var cluster: CostCluster = try CostCluster()
            for name in (0..<16).map(CostSample.id) {
                try cluster.send(
                    .post, "/api/v1\(Self.home)/configmaps",
                    OneMachine.configMap(name, filling: filling))
            }
            var machine: OneMachine = try OneMachine(
                isLeading: false, store: cluster.machine.core.store)
            var steps: Int = 0
            for _ in 0..<100 {
                let isBusy: Bool = machine.core.deadline == .zero
                if isBusy { steps += 1 }
                machine.wake(after: isBusy ? .zero : .milliseconds(20))
            }
            return steps
        }
        #expect(try steps(filling: 600_000) >= steps(filling: 0) + 3)
    }
}
