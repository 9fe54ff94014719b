import APIServer
import Base
import Daemon
import JSON
import Store
import Testing

/// A server with one Node for Pods, which tells what a request costs with all that follows from it.
struct CostCluster {
    static let home: String = "home-of-the-subjects"
    static let node: String = "node-that-runs-the-pods"
    static let pods: String = "/api/v1/namespaces/\(home)/pods"

    var machine: OneMachine

    init(change: (inout DaemonConfiguration) -> Void = { _ in }) throws {
        machine = try OneMachine(change: change)
        machine.startRuntime()
        try send(.post, "/api/v1/namespaces", #"{"metadata":{"name":"\#(Self.home)"}}"#)
        try send(
            .post, "/api/v1/nodes",
            """
            {"metadata":{"name":"\(Self.node)","labels":{"kubernetes.io/hostname":"\(Self.node)"}},
             "status":{"conditions":[{"type":"Ready","status":"True"}],
                       "allocatable":{"cpu":"4","memory":"8Gi","pods":"100000"}}}
            """)
    }

    /// Returns the response once the server is quiet again.
    @discardableResult
    mutating func send(
        _ method: APIRequest.Method, _ path: String, _ body: String = "", query: String = ""
    ) throws -> JSON {
        try JSON(parsing: write(method, path, body, query: query).body)
    }

    mutating func cost(
        _ method: APIRequest.Method, _ path: String, _ body: String = "", query: String = ""
    ) throws -> Int {
        try WorkMeter.measure { try write(method, path, body, query: query) }
    }

    @discardableResult
    mutating func write(
        _ method: APIRequest.Method, _ path: String, _ body: String, query: String = ""
    ) throws -> APIResponse {
        let ticket: Ticket = machine.request(
            method, path, query: query, body: body,
            contentType: method == .patch ? "application/merge-patch+json" : "application/json")
        try machine.settle()
        let response: APIResponse = try #require(machine.responses[ticket], "\(path)")
        #expect(response.code < 300, "\(path): \(String(decoding: response.body, as: UTF8.self))")
        return response
    }

    mutating func names(in path: String, query: String = "") throws -> [String] {
        try (send(.get, path, query: query)["items"]?.array ?? [])
            .compactMap { $0["metadata"]?["name"]?.string }
    }
}

extension OneMachine {
    /// Runs what is due now. The clock stands still, or periodic work would count as a write's.
    mutating func settle() throws {
        for _ in 0..<100_000 {
            guard let deadline = core.deadline, deadline <= now else { return }
            wake(after: .zero)
        }
        Issue.record("the server does not come to rest")
        throw CancellationError()
    }
}
