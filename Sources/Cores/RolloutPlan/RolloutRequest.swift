import Base
package import Objects
import Store
package import StoreViews

/// The cluster as a server sees it.
package struct RolloutView: Sendable {
    package let daemon: DaemonView
    package var leader: String?
    package var servers: Set<String> = []
    package var workers: Set<String> = []
    package var voters: [String] = []
    package var isChangingVoters: Bool = false

    package init(_ daemon: DaemonView) { self.daemon = daemon }

    func isMember(_ name: String) -> Bool { servers.contains(name) || workers.contains(name) }

    func node(_ name: String) -> Node? {
        daemon.snapshot[ObjectKey(.nodes, name: name)]?.parseObject().map(Node.init)
    }
}

/// What `podmesh upgrade` or `podmesh reboot` asks for.
package struct RolloutRequest: Sendable, Equatable, Codable {
    package let id: String
    /// The server on which the command runs.
    package let origin: String
    package var isDryRun: Bool = false
    /// Nil for a reboot.
    package var upgrade: Upgrade?
    /// Those that an upgrade skips, or those to reboot. A reboot without any takes all.
    package var nodes: [String] = []
    package var isForced: Bool = false
    package var onlyIfRequired: Bool = false

    package init(id: String, origin: String) { (self.id, self.origin) = (id, origin) }

    private func repeats(_ other: RolloutRequest) -> Bool {
        upgrade?.packages == other.upgrade?.packages && Set(nodes) == Set(other.nodes)
            && (isDryRun, isForced, onlyIfRequired)
                == (other.isDryRun, other.isForced, other.onlyIfRequired)
    }

    /// The new rollout, or the running one if the command has merely been repeated.
    ///
    /// - Parameter isOlder: whether a node's version takes no orders.
    package func begin(beside stored: [Rollout], in view: RolloutView, isOlder: (Node) -> Bool)
        throws(StatusError) -> Rollout
    {
        // Nobody waits for a dry run whose command has been interrupted.
        if let running = stored.first(where: { $0.state == .running && !$0.request.isDryRun }) {
            if repeats(running.request) { return running }
            let command: String = "podmesh \(running.kind.rawValue)"
            throw StatusError(
                .conflict,
                "the last \(running.kind.rawValue) still runs; see \"\(command) --status\", or "
                    + "stop it with \"\(command) --cancel\"")
        }
        let members: [Node] = view.servers.union(view.workers).sorted().compactMap(view.node)
        if let unknown = nodes.first(where: { name in !members.contains { $0.name == name } }) {
            throw StatusError(
                .notFound, "there is no node \(quotedText(unknown)); see \"podmesh members\"")
        }
        var steps: [Rollout.Step] = members.compactMap { step(of: $0, view) }
        let open: Set<String> = Set(steps.filter(\.isOpen).map(\.name))
        // Any server may have to lead it.
        try reject(
            older: members.filter {
                (open.contains($0.name) || view.servers.contains($0.name)) && isOlder($0)
            }.map(\.name))
        try reject(down: open.subtracting(view.daemon.alive).sorted())
        steps.sort { rank(of: $0, view).lexicographicallyPrecedes(rank(of: $1, view)) }
        var rollout: Rollout = Rollout(request: self, steps: steps)
        rollout.unresolved = stored.first { $0.key == rollout.key }?.unresolved
        return rollout
    }

    private func step(of node: Node, _ view: RolloutView) -> Rollout.Step? {
        var step: Rollout.Step = Rollout.Step(
            name: node.name, isWorker: view.workers.contains(node.name),
            architecture: String(decoding: (node.architecture ?? "").utf8.prefix(16), as: UTF8.self)
        )
        if upgrade != nil {
            if nodes.contains(node.name) { step.state = .skipped }
            return step
        }
        if isForced, !view.daemon.alive.contains(node.name) {
            (step.state, step.message) = (.skipped, "it is down")
        }
        return nodes.isEmpty || nodes.contains(node.name) ? step : nil
    }

    /// Leadership changes as rarely as possible, and the command can follow a reboot to its end.
    private func rank(of step: Rollout.Step, _ view: RolloutView) -> [Int] {
        let isLeader: Bool = step.name == view.leader
        let later: [Bool] =
            upgrade == nil
            ? [step.name == origin, isLeader, !step.isWorker] : [step.isWorker, isLeader]
        return later.map { $0 ? 1 : 0 }
    }

    private func reject(older names: [String]) throws(StatusError) {
        guard !names.isEmpty else { return }
        throw StatusError(
            .conflict,
            "these nodes run a version before 0.18.0, which takes no orders: "
                + "\(names.joined(separator: ", ")). On each, run \"dpkg-deb --extract PACKAGE "
                + "new\" and \"new/usr/bin/podmesh upgrade --local PACKAGE\". Only workers can "
                + "be left out")
    }

    private func reject(down names: [String]) throws(StatusError) {
        guard !names.isEmpty else { return }
        let fix: String =
            upgrade == nil
            ? "name only the others" : "add \(names.map { "--skip \($0)" }.joined(separator: " "))"
        throw StatusError(
            .conflict,
            "these nodes are down: \(names.joined(separator: ", ")). Start or remove them, or "
                + fix
        )
    }
}
