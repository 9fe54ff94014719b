package import APIServer
import Alerts
import Base
import Diagnosis
package import HTTP
import HostSystem
import JSON
import NIOConcurrencyHelpers
import NIOHTTP1
import Objects
import OutboundHTTP
import PodLogs
import RolloutPlan
import Rollouts
import Store
import StoreViews

/// Serves `/podmesh/v1/logs`, `why` and `health` on a server. Each shows only what its user may
/// read through the API.
package final class Inspector: Sendable {
    private static let requestsMax: Int = 96
    private static let requestsPerUserMax: Int = 48
    private static let ailmentsMax: Int = 30

    private let host: MonitorHost
    private let requestCounts: NIOLockedValueBox<[String: Int]> = NIOLockedValueBox([:])
    /// The last lines of containers that have ended, which a dashboard asks for again and again.
    private let lastLines: NIOLockedValueBox<[Finding.Witness: [String]]> = NIOLockedValueBox([:])

    package init(_ host: MonitorHost) { self.host = host }

    package func serve(_ inspection: Inspection, _ exchange: HTTPExchange) async {
        let user: String = inspection.user.name
        let isAdmitted: Bool = requestCounts.withLockedValue { counts in
            counts[user, default: 0] += 1
            // An administrator gets in although tenants have taken all places.
            return counts[user, default: 0] <= Self.requestsPerUserMax
                && (inspection.user.isMaster || counts.values.reduce(0, +) <= Self.requestsMax)
        }
        defer {
            requestCounts.withLockedValue { $0[user] = $0[user].flatMap { $0 > 1 ? $0 - 1 : nil } }
        }
        do throws(StatusError) {
            guard isAdmitted else {
                throw StatusError(
                    .tooManyRequests, "too many searches and diagnoses are running; end one",
                    retryAfterSeconds: 1)
            }
            let view: MonitorHost.View = await host.daemon.monitorView
            switch inspection.kind {
            case .logs: try await logs(inspection, view, exchange)
            case .why: exchange.respond(json: try await why(inspection, view, exchange))
            case .health: exchange.respond(json: await health(inspection, view, exchange))
            }
        } catch {
            exchange.refuse(error)
        }
    }

    /// Beside the threads that serve others.
    private func compute<Value: Sendable>(
        for exchange: HTTPExchange, _ work: @escaping @Sendable () -> Value
    ) async -> Value {
        await withCheckedContinuation { continuation in
            ScanThreads.run(for: exchange) { continuation.resume(returning: work()) }
        }
    }

    // MARK: Logs

    private func logs(_ inspection: Inspection, _ view: MonitorHost.View, _ exchange: HTTPExchange)
        async throws(StatusError)
    {
        let snapshot: Snapshot = view.daemon.snapshot
        let query: LogQuery = try await compute(for: exchange) {
            Result { () throws(StatusError) in try LogQuery(inspection, in: snapshot) }
        }.get()
        let subject: ObjectKey = ObjectKey(.pods, namespace: query.namespace, name: query.pod ?? "")
        await LogRelay(host, query, exchange).run(view) {
            await host.daemon.rights(of: inspection.user).allows(subject, subresource: "log")
        }
    }

    private func addLogs(to finding: Finding, _ rights: ReadRights, _ view: MonitorHost.View) async
        -> Finding
    {
        var finding: Finding = finding
        guard let witness = finding.witness.take(),
            rights.allows(
                ObjectKey(.pods, namespace: witness.namespace, name: witness.pod ?? ""),
                subresource: "log")
        else { return finding }
        if let known = lastLines.withLockedValue({ $0[witness] }) {
            finding.logs = known
            return finding
        }
        var query: LogQuery = LogQuery(namespace: witness.namespace, in: view.daemon.snapshot)
        (query.pod, query.container, query.tail) = (
            witness.pod, witness.container, Finding.logLinesMax
        )
        query.workloads = witness.workload.map { [$0] } ?? []
        // The API's times have whole seconds.
        query.from = witness.startedAt?.logTime ?? 0
        query.through = witness.endedAt.map { ($0 + .seconds(1)).logTime } ?? .max
        let nodes: [String] = witness.node.map { [$0] } ?? [host.name] + view.peers.map(\.name.text)
        finding.logs = await lines(query, on: nodes, view)
        guard witness.endedAt != nil, !finding.logs.isEmpty else { return finding }
        lastLines.withLockedValue { [lines = finding.logs] known in
            if known.count > 4 * Self.ailmentsMax { known = [:] }
            known[witness] = lines
        }
        return finding
    }

    private func lines(_ query: LogQuery, on nodes: [String], _ view: MonitorHost.View) async
        -> [String]
    {
        var merge: LogMerge = LogMerge()
        await withTaskGroup(of: (String, HTTPClient.Response?).self) { group in
            for node in nodes {
                group.addTask { [host] in
                    let headers: [(String, String)] = NodeMonitor.Request.logs(query).headers
                    return (
                        node,
                        try? await host.client(of: node, in: view)?
                            .request(.GET, NodeMonitor.path, headers: headers)
                    )
                }
            }
            for await case (let node, let response?) in group where response.code == 200 {
                let number: Int = merge.add(node: node)
                _ = merge.receive(response.body, from: number, at: .now)
                merge.end(number)
            }
        }
        var printer: LogPrinter = LogPrinter(.message, tail: query.tail)
        return printer.print(merge.take(at: .zero)).split(separator: 0x0A).suffix(
            Finding.logLinesMax
        )
        .map { Finding.shortened(String(decoding: $0, as: UTF8.self)) }
    }

    // MARK: Diagnoses

    private func diagnoser(_ view: MonitorHost.View, _ rights: ReadRights) -> Diagnoser {
        var evidence: Evidence = Evidence(view.daemon.snapshot, at: .now)
        evidence.lostNodes = view.daemon.lost
        evidence.mayRead = { rights.allows($0) }
        return Diagnoser(evidence)
    }

    private func why(_ inspection: Inspection, _ view: MonitorHost.View, _ exchange: HTTPExchange)
        async throws(StatusError) -> Finding
    {
        guard let key = try inspection.subject else {
            throw StatusError(.badRequest, "name an object, as in deployment/web")
        }
        let rights: ReadRights = await host.daemon.rights(of: inspection.user)
        func examine(with diagnoser: Diagnoser) async -> (Diagnoser, Finding) {
            await compute(for: exchange) {
                var diagnoser: Diagnoser = diagnoser
                let finding: Finding = diagnoser.examine(key)
                return (diagnoser, finding)
            }
        }
        var (diagnoser, finding): (Diagnoser, Finding) = await examine(
            with: diagnoser(view, rights))
        if !diagnoser.unchecked.isEmpty {
            diagnoser.listeners = await listeners(of: diagnoser.unchecked, view)
            finding = await examine(with: diagnoser).1
        }
        guard view.daemon.hasLeader || !finding.isHealthy else {
            return Finding(
                .unknown, key, "was healthy, but the cluster has no quorum to tell of changes",
                fix: "run \"podmesh doctor\" on a server")
        }
        return await addLogs(to: finding, rights, view)
    }

    private func listeners(of pods: [Pod], _ view: MonitorHost.View) async -> [String: [Listener]] {
        await withTaskGroup(of: (String, [Listener]?).self) { group in
            for pod in pods {
                guard let node = pod.nodeName, let id = pod.inspectableContainerID else { continue }
                let request: NodeMonitor.Request = .listeners(podUID: pod.uid, containerID: id)
                group.addTask { [host] in (pod.uid, await host.ask(node, request, in: view)) }
            }
            return await group.reduce(into: [:]) { $0[$1.0] = $1.1 }
        }
    }

    private func health(
        _ inspection: Inspection, _ view: MonitorHost.View, _ exchange: HTTPExchange
    )
        async -> Health
    {
        let rights: ReadRights = await host.daemon.rights(of: inspection.user)
        var health: Health = await compute(for: exchange) { [self] in
            var (health, diagnoser): (Health, Diagnoser) = (Health(), diagnoser(view, rights))
            (health.workloads, health.moreWorkloads) =
                diagnoser.survey(inspection["namespace"] ?? "", limit: Self.ailmentsMax)
            guard rights.allows(AlertLedger.key) else { return health }
            let ledger: AlertLedger = AlertLedger(
                view.daemon.snapshot[AlertLedger.key]?.parseObject())
            var rules: AlertRules = AlertRules()
            health.alerts = rules.evaluate(
                view.daemon, checks: [:], rollouts: RolloutReader.read(view.daemon.snapshot),
                previous: ledger.alerts, at: .now)
            health.outages = ledger.recentOutages(at: .now)
            health.deliveryFailures = ledger.mailboxes.compactMapValues(\.failure)
            return health
        }
        guard inspection["logs"] != nil else { return health }
        await withTaskGroup(of: (Int, Finding).self) { group in
            for (index, ailment) in health.workloads.enumerated() {
                group.addTask { (index, await self.addLogs(to: ailment.finding, rights, view)) }
            }
            for await (index, finding) in group { health.workloads[index].finding = finding }
        }
        return health
    }
}
