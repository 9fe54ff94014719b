import Testing

/// PostgreSQL on a volume of the test driver, and a client outside the nodes that writes to it.
struct Database: Sendable {
    private let cluster = TestDriver.cluster
    private let writer: RunningCommand

    /// - Parameter kind: StatefulSet or Deployment.
    init(
        kind: String, modes: String = "ReadWriteOnce", storageClass: String = "loop",
        on node: String
    ) async throws {
        writer = try TestDriver.start("writer", cluster.names.map(cluster.address))
        let manifests = try TestDriver.read("\(TestDriver.sources)/database.yaml")
            .replacing("ReadWriteOnce", with: modes)
            .replacing("Name: loop", with: "Name: \(storageClass)")
        try await place(on: node) {
            try await cluster.apply(manifests.replacing("kind: StatefulSet", with: "kind: \(kind)"))
        }
    }

    /// Each row whose commit the client saw confirmed, in order.
    var commits: [(node: String, row: String)] {
        // The last line may be incomplete.
        let lines = writer.output.split(separator: "\n", omittingEmptySubsequences: false)
        return lines.dropLast().map { line in
            let node = cluster.names.first { line.hasPrefix("\(cluster.address(of: $0)) ") }
            return (node ?? "", String(line.suffix(32)))
        }
    }

    /// The nodes that have committed, in order. Two concurrent writers would alternate.
    var writers: [String] {
        commits.reduce(into: []) { nodes, commit in
            if nodes.last != commit.node { nodes.append(commit.node) }
        }
    }

    /// Deletes the Pod, so that the next one reads the volume anew on that node.
    func move(to node: String) async throws {
        try await place(on: node) {
            try await cluster.change("delete", "pods", "--selector=app=db", "--wait=false")
        }
    }

    func waitForCommits(on node: String) async throws {
        let before = commits.count
        try await eventually(within: .seconds(180), "\(node) commits 20 more rows") {
            commits.dropFirst(before).count { $0.node == node } >= 20
        }
    }

    /// Expects every row committed so far in the table, then shuts the database down.
    func verifyAndDelete() async throws {
        let committed = commits
        let node = try #require(committed.last?.node)
        let table = try await Command(arguments: [
            "psql", "--host", cluster.address(of: node), "--username=postgres", "--no-psqlrc",
            "--tuples-only", "--no-align", "--command=SELECT id FROM rows",
        ]).run()
        guard table.succeeded else { throw Failed("\(table)") }
        let lost = Set(committed.map(\.row)).subtracting(table.lines)
        guard lost.isEmpty else { throw Failed("\(lost.count) of \(committed.count) rows lost") }
        try await cluster.change("delete", "statefulsets,deployments", "db", "--ignore-not-found")
    }

    /// Steers by cordoning, because a Pod with a node selector cannot fail over.
    private func place(on node: String, _ createPod: () async throws -> Void) async throws {
        try await cluster.change("cordon", "--selector=kubernetes.io/hostname!=\(node)")
        try await createPod()
        try await waitForCommits(on: node)
        try await cluster.change("uncordon", "--selector=kubernetes.io/hostname")
        try await waitForCommits(on: node)
    }
}
