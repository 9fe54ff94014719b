import Base
import ClusterSetup
import HTTP
package import HostSystem
import JSON
import Logging
import NIOCore
import NIOHTTP1
import Objects
import OutboundHTTP
import RolloutPlan
import Store
import StoreViews

/// Runs a ``RolloutCore`` for each rollout that is active, while this server leads.
package actor RolloutAgent {
    /// The daemon signals it when its view has changed.
    package nonisolated let wakeup: Wakeup = Wakeup()
    private let host: RolloutHost
    private var reader: RolloutReader = RolloutReader()
    /// By the request's ID.
    private var cores: [String: RolloutCore] = [:]

    package init(_ host: RolloutHost) { self.host = host }

    package func run() async { await wakeup.run { await self.refresh() } }

    private func refresh() async {
        let view: DaemonView = await host.daemon.daemonView
        let active: [Rollout] = reader.read(view.snapshot).filter(\.isActive)
        guard !active.isEmpty else {
            cores = [:]
            return
        }
        let start: Instant = .now
        let leads: Bool = await host.daemon.isLeader && view.isCurrent
        cores = cores.filter { id, _ in leads && active.contains { $0.request.id == id } }
        for rollout in active where leads { await advance(rollout) }
        // A round that asks Ceph, or forecasts a large cluster, takes much of a CPU.
        wakeup.signal(at: .now + min(max((.now - start) * 2, .milliseconds(200)), .seconds(10)))
    }

    private func advance(_ rollout: Rollout) async {
        var core: RolloutCore = cores[rollout.request.id] ?? RolloutCore()
        var round: RolloutCore.Round = core.plan(rollout, await host.daemon.rolloutView)
        await perform(&round)
        let view: RolloutView = await host.daemon.rolloutView
        let (next, eviction): (Rollout, ObjectKey?) = core.advance(
            rollout, by: round, view, at: .now)
        cores[rollout.request.id] = core
        guard next != rollout, reader.read(view.daemon.snapshot).contains(rollout),
            await host.daemon.isLeader,
            (try? await host.save([next], over: view.daemon.snapshot)) == true
        else { return }
        for (old, new) in zip(rollout.steps, next.steps) where old.state != new.state {
            host.logger.info("\(next.kind) of \(new.name): \(new.state.rawValue)")
        }
        if let eviction { await evict(eviction) }
        if next.kind == .upgrade, !next.isActive {
            let names: Set<String> = Set(next.steps.map(\.name) + [next.request.origin])
            let orders: [(String, NodeOrder)] = names.map { ($0, .discard(id: next.request.id)) }
            Task { await send(Dictionary(uniqueKeysWithValues: orders)) }
        }
    }

    private func perform(_ round: inout RolloutCore.Round) async {
        if round.savesSnapshot {
            do { try await host.daemon.saveSnapshot() } catch { round.snapshotFailure = "\(error)" }
        }
        if let node = round.storageWitness {
            round.storageProblems = await send([node: .checkStorage])[node]?.storageProblems
        }
        if let node = round.forecastSubject,
            let response = try? await host.configuration.daemonClient(.seconds(60))
                .request(.GET, "/podmesh/v1/failover?node=\(node)"), response.code == 200
        {
            round.forecast = try? JSON(parsing: response.body)
        }
        round.reports = await send(round.orders)
    }

    @discardableResult
    private func send(_ orders: [String: NodeOrder]) async -> [String: NodeReport] {
        let peers: [NodePeer] = await host.daemon.peers
        return await withTaskGroup(of: (String, NodeReport?).self) { [host] group in
            for (node, order) in orders {
                group.addTask { (node, await host.send(order, to: node, among: peers)) }
            }
            return await group.reduce(into: [:]) { $0[$1.0] = $1.1 }
        }
    }

    /// If that fails, the reboot names the workload as its obstacle.
    private func evict(_ pod: ObjectKey) async {
        let eviction: JSON = [
            "apiVersion": "policy/v1", "kind": "Eviction", "metadata": ["name": .string(pod.name)],
        ]
        do {
            _ = try await AdministrationClient(configuration: host.configuration)
                .post(
                    "/api/v1/namespaces/\(pod.namespace)/pods/\(pod.name)/eviction", eviction.bytes)
        } catch {
            host.logger.warning("cannot move a Pod before its node's reboot: \(error)")
        }
    }
}
