import Base
import Foundation
import JSON
import Objects
import Simulator

/// The memory of a real worker beside a learner's, each with a few Pods among many.
package struct WorkerBench: Sendable {
    private let pods: Int
    private let directory: String

    private static let ownPods: Int = 20
    private static let podsPerNode: Int = 100

    package init(pods: Int, directory: String) {
        self.pods = pods
        self.directory = directory
    }

    /// Measures and prints; false when the bound is missed.
    package func run(print: (String) -> Void) async throws -> Bool {
        let cluster: MockCluster = try MockCluster(nodesMax: 3, in: directory)
        try await cluster.grow(to: 2)
        try cluster.admitWorkers()
        try await cluster.grow(to: 3)
        tellProgress("creating \(pods) Pods…")
        let api: PlainConnection = try cluster.connect()
        for number in 0..<pods { try create(number, through: api) }
        try await Task.sleep(for: .seconds(30))
        let own: [Pod] = try cluster.list(Pod.self, where: "spec.nodeName=node-2")
        let running: Int = own.count(where: \.isReady)
        guard running == Self.ownPods else { throw BenchError("the worker runs \(running) Pods") }
        let memory: [Double] = try [1, 2].map {
            try cluster.metric("process_resident_memory_bytes", of: $0)
        }
        try await cluster.remove()
        var table: FigureTable = FigureTable(peer: "learner")
        table.append(
            Figure(
                "a worker's memory, with \(Self.ownPods) of \(pods) Pods", .bytes, memory[1],
                peer: memory[0], bound: .atMost(memory[0] / 2)))
        print(table.text)
        return table.isEveryBoundMet
    }

    /// Ten Pods have a Service. Most are on Nodes without a daemon, so their status is made up.
    private func create(_ number: Int, through api: PlainConnection) throws {
        let application: [Resource: JSON] = Dictionary(
            uniqueKeysWithValues: ScaleTrial.application(number / ScaleTrial.replicas))
        func post(_ resource: Resource, _ object: JSON?) throws {
            var object: JSON = object ?? [:]
            object["metadata"]?["namespace"] = .none
            let namespace: String? = resource.isNamespaced ? "default" : nil
            try api.request("POST", resource.path(in: namespace), object)
        }
        let (block, host): (Int, Int) = number.quotientAndRemainder(dividingBy: Self.podsPerNode)
        let isReal: Bool = number < 2 * Self.ownPods
        let node: JSON = .string(isReal ? "node-\(1 + number % 2)" : "absent-\(block)")
        if host == 0 { try post(.nodes, ["metadata": ["name": .string("absent-\(block)")]]) }
        if number % ScaleTrial.replicas == 0 { try post(.services, application[.services]) }
        var pod: JSON = application[.deployments]?["spec"]?["template"] ?? [:]
        pod["metadata"]?["name"] = .string("pod-\(number)")
        pod["spec"]?["nodeName"] = node
        pod["spec"]?["tolerations"] = [["operator": "Exists"]]
        try post(.pods, pod)
        guard !isReal else { return }
        let status: JSON = [
            "phase": "Running", "podIP": .string("10.244.\(3 + block).\(2 + host)"),
            "conditions": [["type": "Ready", "status": "True"]],
        ]
        try api.request(
            "PATCH", "\(Resource.pods.path(in: "default"))/pod-\(number)/status", ["status": status]
        )
    }
}
