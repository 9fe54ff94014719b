import Foundation

/// What the tests read of a Pod.
struct PodState: Decodable, Sendable {
    struct Metadata: Decodable, Sendable {
        let name: String
        let uid: String
        let deletionTimestamp: String?
    }
    struct Spec: Decodable, Sendable {
        let nodeName: String?
    }
    struct Status: Decodable, Sendable {
        let phase: String
        let podIP: String?
        let containerStatuses: [ContainerStatus]?
    }
    struct ContainerStatus: Decodable, Sendable, Equatable {
        struct State: Decodable, Sendable, Equatable {
            struct Running: Decodable, Sendable, Equatable { let startedAt: String }
            struct Terminated: Decodable, Sendable, Equatable { let reason: String? }
            let running: Running?
            let terminated: Terminated?
        }
        let ready: Bool
        let restartCount: Int
        let containerID: String?
        let state: State
        let lastState: State?
    }

    let metadata: Metadata
    let spec: Spec
    let status: Status

    var name: String { metadata.name }
    var node: String { spec.nodeName ?? "" }
    var containers: [ContainerStatus] { status.containerStatuses ?? [] }
    var isRunning: Bool {
        status.phase == "Running" && metadata.deletionTimestamp == nil
            && !containers.isEmpty && containers.allSatisfy(\.ready)
    }

    func address() throws -> String {
        guard let address = status.podIP else { throw Failed("\(name) has no address") }
        return address
    }
}

private struct List<Item: Decodable>: Decodable { let items: [Item] }

private struct NodeState: Decodable {
    struct Metadata: Decodable { let name: String }
    struct Taint: Decodable { let key: String }
    struct Spec: Decodable { let taints: [Taint]? }
    struct Condition: Decodable {
        let type: String
        let status: String
    }
    struct Status: Decodable { let conditions: [Condition]? }
    let metadata: Metadata
    let spec: Spec?
    let status: Status

    /// The status of the Ready condition. The taint of a lost machine goes a little after it is
    /// Ready again, and no Pod is placed there until then.
    var readiness: String? {
        let taints = ["node.kubernetes.io/not-ready", "node.kubernetes.io/unreachable"]
        let isTainted = spec?.taints?.contains { taints.contains($0.key) } ?? false
        return isTainted ? "tainted" : status.conditions?.first { $0.type == "Ready" }?.status
    }
}

extension Cluster {
    /// Reads from the API. The timeout is short because the server may have just died, so a request
    /// without a response is sent again.
    private func get<Value: Decodable>(
        _ arguments: String..., through machine: String? = nil
    ) async throws -> Value {
        var output = ""
        var notFound: Failed?
        try await eventually("the API responds") {
            let result = try await kubectl(
                ["get"] + arguments + ["--output", "json", "--request-timeout", "2s"],
                through: machine)
            output = result.output
            if result.errors.contains("(NotFound)") { notFound = Failed("\(result)") }
            guard result.succeeded || notFound != nil else { throw Failed("\(result)") }
            return true
        }
        if let notFound { throw notFound }
        return try JSONDecoder().decode(Value.self, from: Data(output.utf8))
    }

    func pods(_ selector: String) async throws -> [PodState] {
        let list: List<PodState> = try await get("pods", "--selector", selector)
        return list.items
    }

    func pod(_ name: String) async throws -> PodState { try await get("pod", name) }

    /// The Ready condition of each Node by name, as the leader or another machine tells it.
    func readiness(through machine: String? = nil) async throws -> [String: String] {
        let nodes: List<NodeState> = try await get("nodes", through: machine)
        return nodes.items.reduce(into: [:]) { $0[$1.metadata.name] = $1.readiness }
    }

    /// Waits until every machine itself says so: the Node of one that was away for a moment only
    /// was Ready all the time.
    func waitUntilAllReady() async throws {
        let wanted = Dictionary(uniqueKeysWithValues: names.map { ($0, "True") })
        for machine in names.prefix(servers).map(Optional.some) + [nil] {
            try await eventually("\(machine ?? "the leader") says that all Nodes are Ready") {
                let found = try await readiness(through: machine)
                guard found == wanted else { throw Failed("\(found)") }
                return true
            }
        }
    }

    /// What every test begins with: all machines run, and their Nodes are Ready. An earlier test
    /// that failed may have left it otherwise. Where a machine stays lost, this test fails, and
    /// the cluster is mended for the tests that follow.
    func settle() async throws {
        try await perform("heal")
        for name in names where try machine(name).pid == nil {
            try await perform("start", name)
        }
        do {
            try await waitUntilAllReady()
        } catch {
            try await mend()
            throw error
        }
    }

    /// Switches all machines off and on. Where that is not enough, as after a test that removed a
    /// member and went no further, a new cluster takes their place.
    private func mend() async throws {
        for name in names {
            try await perform("kill", name)
            try await perform("start", name)
        }
        do {
            try await waitUntilAllReady()
        } catch {
            try await up()
        }
    }

    /// Removes what earlier tests left running.
    func removePods() async throws {
        try await change("delete", "deployments,statefulsets", "--all", "--wait=false")
        try await endPods()
    }

    /// Ends the Pods with these labels, or all. The ReplicaSet of a Deployment that is gone makes
    /// new ones until it is collected, so it goes with them.
    func endPods(_ selector: String = "") async throws {
        let choice = selector.isEmpty ? "--all" : "--selector=\(selector)"
        try await eventually("no Pod is left of \(choice)") {
            try await change("delete", "replicasets,pods", choice, "--now", "--wait=false")
            let left = try await pods(selector).map(\.name)
            guard left.isEmpty else { throw Failed(left.joined(separator: ", ")) }
            return true
        }
    }

    /// The Deployment `web` of the examples with all its Pods running, and nothing else of it.
    @discardableResult
    func deployWeb() async throws -> [PodState] {
        try await applyExample("web")
        return try await runningWeb()
    }

    /// The same with new Pods, two on each machine.
    func deployWebAnew() async throws -> [PodState] {
        try await change("delete", "deployment", "web", "--ignore-not-found")
        try await endPods("app=web")
        return try await deployWeb()
    }

    /// The six Pods of `web` once they all run.
    @discardableResult
    func runningWeb(within limit: Duration = .seconds(60)) async throws -> [PodState] {
        var found: [PodState] = []
        try await eventually(within: limit, "six Pods of web run") {
            found = try await pods("app=web")
            guard found.count == 6, found.allSatisfy(\.isRunning) else {
                let states = found.map { "\($0.name) \($0.node) \($0.status.phase)" }
                throw Failed(states.joined(separator: ", "))
            }
            return true
        }
        return found
    }

    /// One Pod bound to each machine, named `probe-1` and so on, each a web server that says on
    /// port 8080 on which machine it runs. In the order of the machines.
    func deployProbes() async throws -> [PodState] {
        let manifests = names.enumerated().map { index, name in
            """
            apiVersion: v1
            kind: Pod
            metadata:
              name: probe-\(index + 1)
              labels: {app: probe}
            spec:
              nodeSelector: {kubernetes.io/hostname: \(name)}
              terminationGracePeriodSeconds: 0
              containers:
                - name: httpd
                  image: busybox
                  command: [sh, -c, "echo \(name) >/tmp/index.html; exec httpd -f -p 8080 -h /tmp"]
            """
        }
        try await apply(manifests.joined(separator: "\n---\n"))
        var found: [PodState] = []
        try await eventually("the three probes run") {
            found = try await pods("app=probe").sorted { $0.name < $1.name }
            return found.map(\.node) == names && found.allSatisfy(\.isRunning)
        }
        return found
    }
}
