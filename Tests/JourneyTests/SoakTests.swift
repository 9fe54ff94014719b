import Foundation
import Testing

extension JourneyTests {
    /// Load and scale. The script `soak` runs this suite, and `test` leaves it out.
    @Suite(.serialized, .running(.shared)) struct Soak {
        let cluster = Cluster.shared
        let outages: Outages

        /// Each test has a new cluster.
        init() async throws { outages = try await Outages() }

        @Test func `daemon restarts under CPU load restart no container`() async throws {
            let before = try await outages.deploy()
            let movable = try await outages.deployMovable()
            try await cluster.change(
                "create", "deployment", "load", "--image", "busybox", "--replicas", "6", "--",
                "sh", "-c", "trap exit TERM; while :; do :; done")
            _ = try await cluster.runningContainers("app=load", count: 6)
            for round in 0..<20 {
                try await cluster.restartDaemonInOrder(
                    of: cluster.names[round % 3], after: round == 10 ? .seconds(20) : .zero)
            }
            try await cluster.change("delete", "deployment", "load")
            #expect(try await outages.running() == before)
            #expect(try await cluster.runningContainers("app=movable", count: 3) == movable)
        }

        @Test func `the page stays responsive with 100 nodes and 5,000 Pods`() async throws {
            try await Dashboard().passChecks(of: "scale")
        }

        @Test func `one user's flood of lists starves no other user`() async throws {
            try await cluster.passChecks(of: "floods")
        }

        @Test func `a burst of 1,000 replicas harms nothing`() async throws {
            let verdicts = try cluster.verdictCount()
            try await cluster.change(
                "create", "deployment", "many", "--image", "busybox", "--replicas", "1000", "--",
                "sleep", "900")
            var (requests, failures) = (0, [String]())
            let time = try await eventually(within: .seconds(400), "all nodes are full") {
                let response = try await cluster.kubectl(
                    "get", "deployment", "many", "--request-timeout", "5s", "--output",
                    "jsonpath={.status.readyReplicas}")
                requests += 1
                if !response.succeeded { failures.append(response.errors) }
                try await Task.sleep(for: .milliseconds(500))
                return response.trimmed == "330"
            }
            print("end-to-end: 330 of 1,000 replicas ran after \(time.text), \(requests) requests")
            #expect(failures == [])
            let history = try cluster.names.flatMap { name in
                try cluster.log(of: name).split(separator: "\n").suffix(40).map { "\(name) \($0)" }
            }
            #expect(try cluster.verdictCount() == verdicts, "\(history.joined(separator: "\n"))")
            let restarts = try await cluster.kubectl(
                "get", "pods", "--output", "jsonpath={..restartCount}")
            #expect(restarts.trimmed.split(separator: " ") == Array(repeating: "0", count: 330))
        }
    }
}
