import Base
import JSON
import Objects
import RolloutPlan
import Store
import StoreViews

/// A leader's core, and models of the nodes that it gives orders to. A round takes a second.
struct Fleet {
    struct Machine {
        var boots = 0
        var reboots = 0
        var downUntil = 0
        var isBad = false
        var isInstalled = false
        var isPrepared = false
        var trialEnd: Int?
        var trials = 0
        var outcome: UpgradeProgress?
        var shutdownEnd: Int?
        var problem: String?
    }

    var machines: [String: Machine] = [:]
    var servers: [String]
    var leader: String
    var second = 0
    var rollout: Rollout?
    var core = RolloutCore()
    var snapshots = 0
    var snapshotFailure: String?
    var forecast: [JSON] = []
    var evictions: [String] = []
    /// The nodes that were told to restart, by the second.
    var restarts: [Int: [String]] = [:]
    var violations: [String] = []
    /// Whether to lose an order, a response or a write.
    var isLost: () -> Bool = { false }
    private var store = StoreCore()

    /// The workers from the seventh on are arm64.
    init(servers: Int, workers: Int = 0) {
        self.servers = (0..<servers).map { "s\($0)" }
        leader = "s0"
        for name in self.servers + (0..<workers).map({ "w\($0)" }) {
            machines[name] = Machine()
            publish(name)
        }
    }

    mutating func put(_ resource: Resource, _ name: String, _ object: JSON?) {
        let key = ObjectKey(resource, namespace: resource.isNamespaced ? "ns" : "", name: name)
        var json = object
        json?[path: ["metadata", "name"]] = .string(name)
        json?[path: ["metadata", "namespace"]] = .string(key.namespace)
        put(Key(key), json)
    }

    mutating func put(_ key: Key, _ json: JSON?) {
        let revision = Revision(store.revision.number + 1)
        let document = json.map {
            Document(bytes: $0.bytes, createRevision: revision, modRevision: revision)
        }
        _ = store.merge([(key, document)], revision: revision, index: revision.number)
    }

    private mutating func publish(_ name: String) {
        let architecture: JSON = name > "w5" ? "arm64" : "amd64"
        let info: JSON = [
            "bootID": .string("\(machines[name]!.boots)"), "architecture": architecture,
        ]
        put(
            .nodes, name,
            [
                "metadata": ["labels": ["kubernetes.io/arch": architecture]],
                "status": ["conditions": [["type": "Ready", "status": "True"]], "nodeInfo": info],
            ])
    }

    func isUp(_ name: String) -> Bool { machines[name].map { $0.downUntil <= second } ?? false }

    private func isSteady(_ name: String) -> Bool {
        isUp(name) && machines[name]?.trialEnd == nil && machines[name]?.shutdownEnd == nil
    }

    var view: RolloutView {
        var daemon = DaemonView(store.snapshot)
        daemon.alive = Set(machines.keys.filter(isUp))
        var view = RolloutView(daemon)
        (view.leader, view.voters, view.servers) = (leader, servers, Set(servers))
        view.workers = Set(machines.keys).subtracting(servers)
        return view
    }

    var states: [String: Rollout.State] {
        Dictionary(uniqueKeysWithValues: rollout!.status.nodes.map { ($0.name, $0.state) })
    }

    func message(of name: String) -> String { rollout!.steps.first { $0.name == name }!.message }

    mutating func start(_ kind: Rollout.Kind, _ change: (inout RolloutRequest) -> Void = { _ in })
        throws
    {
        var request = RolloutRequest(id: "\(second)", origin: "s0")
        if kind == .upgrade {
            request.upgrade = Upgrade(id: request.id, source: "s0", version: "2", packages: [])
        }
        change(&request)
        rollout = try request.begin(beside: rollout.map { [$0] } ?? [], in: view) { _ in false }
        core = RolloutCore()
        for name in machines.keys { machines[name]?.outcome = nil }
    }

    mutating func cutPower(of name: String, for seconds: Int) {
        var machine = machines[name]!
        machine.boots += 1
        (machine.downUntil, machine.isPrepared) = (second + seconds, false)
        (machine.trialEnd, machine.shutdownEnd, machine.outcome) = (nil, nil, nil)
        machines[name] = machine
        publish(name)
    }

    mutating func elect(_ name: String) { (leader, core) = (name, RolloutCore()) }

    mutating func run(seconds: Int = 3_000) {
        for _ in 0..<seconds where rollout!.isActive { tick() }
    }

    mutating func tick() {
        second += 1
        for (name, machine) in machines.sorted(by: { $0.key < $1.key }) {
            if machine.shutdownEnd == second {
                machines[name]?.reboots += 1
                cutPower(of: name, for: 20)
            } else if machine.trialEnd == second {
                machines[name]?.trialEnd = nil
                machines[name]?.isInstalled = !machine.isBad
                machines[name]?.outcome =
                    machine.isBad
                    ? UpgradeProgress(.rolledBack, "bad") : UpgradeProgress(.installed)
            }
        }
        if !isUp(leader), let other = servers.first(where: isUp) { elect(other) }
        guard servers.count(where: isUp) > servers.count / 2, let stored = rollout else { return }
        var round = core.plan(stored, view)
        if round.savesSnapshot {
            (snapshots, round.snapshotFailure) = (snapshots + 1, snapshotFailure)
        }
        round.forecast = ["nodes": [["workloads": .array(forecast)]]]
        for (name, order) in round.orders.sorted(by: { $0.key < $1.key }) {
            guard isUp(name), !isLost() else { continue }
            let report = perform(order, on: name)
            if !isLost() { round.reports[name] = report }
        }
        let (next, eviction) = core.advance(
            stored, by: round, view, at: .zero + .seconds(Int64(second)))
        guard !isLost() else { return }
        rollout = next
        if let eviction { evictions.append(eviction.name) }
    }

    private mutating func noteRestart(of name: String) {
        restarts[second, default: []].append(name)
        if rollout?.steps.first(where: { $0.name == name })?.state != .running {
            violations.append("\(name) restarts without a record")
        }
        let busy = machines.filter { $0.value.trialEnd != nil || $0.value.shutdownEnd != nil }.keys
        let limit = rollout?.kind == .upgrade && !servers.contains(name) ? 5 : 1
        if busy.count >= limit { violations.append("\(name) restarts beside \(busy.sorted())") }
    }

    private mutating func perform(_ order: NodeOrder, on name: String) -> NodeReport {
        var machine = machines[name]!
        var report = NodeReport(bootID: "\(machine.boots)")
        switch order {
        case .reboot(report.bootID) where machine.shutdownEnd == nil:
            noteRestart(of: name)
            machine.shutdownEnd = second + 5
        case .install where machine.isPrepared:
            noteRestart(of: name)
            (machine.isPrepared, machine.trialEnd) = (false, second + 8)
            machine.trials += 1
        case .prepare where machine.trialEnd == nil:
            machine.isPrepared = !machine.isInstalled && machine.outcome == nil
            report.upgrade = UpgradeProgress(machine.isInstalled ? .installed : .prepared)
        default: break
        }
        machines[name] = machine
        if machine.trialEnd != nil { report.upgrade = UpgradeProgress(.installing) }
        report.upgrade = machine.outcome ?? report.upgrade
        (report.canVote, report.isRebooting) = (isSteady(name), machine.shutdownEnd != nil)
        (report.problem, report.needsReboot) = (machine.problem, name == "s1")
        return report
    }

    var waves: [String] { restarts.sorted { $0.key < $1.key }.map { $1.joined(separator: " ") } }
}
