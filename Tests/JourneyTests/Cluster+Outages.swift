import Foundation
import Glibc

/// What tests of outages do to a cluster, and read from it.
extension Cluster {
    /// A Pod template whose container does nothing, with more fields of its spec in flow style.
    static func idleTemplate(app: String, _ fields: String = "") -> String {
        """
        {metadata: {labels: {app: \(app), test: outage}}, spec: {terminationGracePeriodSeconds: 0, \
        containers: [{name: main, image: busybox, command: [sleep, "3600"]}], \(fields)}}
        """
    }

    /// A StatefulSet `db` whose Pods only their local volumes tie to their nodes.
    static func database(replicas: Int) -> String {
        """
        apiVersion: apps/v1
        kind: StatefulSet
        metadata: {name: db}
        spec:
          replicas: \(replicas)
          selector: {matchLabels: {app: db}}
          template: \(idleTemplate(app: "db"))
          volumeClaimTemplates:
            - metadata: {name: data}
              spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 10Mi}}}
        """
    }

    /// Each container of these Pods with its ID and restart count, once there are so many Pods and
    /// all run.
    func runningContainers(_ selector: String, count: Int) async throws -> [String] {
        var found: [PodState] = []
        try await eventually("\(count) Pods of \(selector) run") {
            found = try await pods(selector)
            guard found.count == count, found.allSatisfy(\.isRunning) else {
                throw Failed("\(found.map { "\($0.name) \($0.node) \($0.isRunning)" })")
            }
            return true
        }
        return found.flatMap { pod in
            pod.containers.map { "\(pod.name) \($0.containerID ?? "") \($0.restartCount)" }
        }.sorted()
    }

    /// Waits until containerd runs every container that these Pods' status names. A container that
    /// was lost unnoticed then shows as a restart.
    func waitUntilStatusIsCurrent(_ selector: String) async throws {
        try await eventually("the kubelets have reported what they lost") {
            var running: Set<String> = []
            for name in names {
                let tasks = try await shell(name, "ctr --namespace k8s.io tasks list").lines
                running.formUnion(
                    tasks.filter { $0.contains("RUNNING") }
                        .map { "containerd://\($0.prefix { $0 != " " })" })
            }
            return try await pods(selector).flatMap(\.containers)
                .allSatisfy { running.contains($0.containerID ?? "") }
        }
    }

    /// Runs a script that must succeed.
    func perform(_ script: String, _ name: String? = nil) async throws {
        let result: CommandResult
        if let name {
            result = try await self.script(script, name)
        } else {
            result = try await self.script(script)
        }
        guard result.succeeded else { throw Failed("\(result)") }
    }

    /// A new node is Ready before it is promoted. With fewer than three servers, none is promoted.
    func waitForVoters() async throws {
        guard min(names.count, servers) >= 3 else { return }
        try await eventually("three nodes vote") {
            try await shell("machine-2", "podmesh members").lines
                .count { $0.contains(" voter ") || $0.contains(" leader ") } >= 3
        }
    }

    /// Drops the Raft messages to a node meanwhile. Its gossip goes on.
    func blockRaft(of name: String, while body: () async throws -> Void) async throws {
        try await shell(
            name,
            """
            nft 'table ip raft { chain c { type filter hook input priority 0;
                tcp dport 7947 drop; tcp sport 7947 drop; }; }'
            """)
        try await body()
        try await shell(name, "nft delete table ip raft")
    }

    /// Stops a daemon with SIGTERM, and lets the next one start after a pause.
    func restartDaemonInOrder(of name: String, after pause: Duration = .zero) async throws {
        guard let daemon = try machine(name).daemonPID else { throw Failed("\(name) is off") }
        // The machine starts no daemon without this file.
        let member = "\(state)/machines/\(name)/disk/etc/podmesh/member"
        try FileManager.default.removeItem(atPath: member)
        kill(daemon, SIGTERM)
        try await eventually("the daemon of \(name) has stopped") { kill(daemon, 0) != 0 }
        try await Task.sleep(for: pause)
        try Data().write(to: URL(filePath: member))
        try await eventually("\(name) has a new daemon") {
            try await status(of: name).raft.isConnected
        }
        try await waitUntilAllReady()
    }

    func log(of name: String) throws -> String {
        try String(
            contentsOfFile: "\(state)/machines/\(name)/disk/var/log/podmesh.log", encoding: .utf8)
    }

    /// How many times some node has declared another one failed.
    func verdictCount() throws -> Int {
        try names.map { try log(of: $0).ranges(of: " is failed").count }.reduce(0, +)
    }

    func term(of name: String) async throws -> Int {
        let metrics = try await kubectl("get", "--raw", "/metrics", through: name)
        let line = metrics.lines.first { $0.hasPrefix("podmesh_raft_term ") }
        guard let term = line?.split(separator: " ").last.flatMap({ Double($0) }) else {
            throw Failed("\(metrics)")
        }
        return Int(term)
    }

    func virtualAddressHolders() async throws -> [String] {
        var holders: [String] = []
        for name in names where try machine(name).pid != nil {
            let addresses = try await inside(name, "ip", "-oneline", "address").output
            if addresses.contains(" \(networks[0]).10/") { holders.append(name) }
        }
        return holders
    }
}
