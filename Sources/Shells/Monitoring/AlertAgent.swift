import Alerts
import Base
import ClusterSetup
import Foundation
import HTTP
package import HostSystem
import JSON
import Logging
import NodeConfiguration
import Objects
import RolloutPlan
import Rollouts
import Store
import StoreViews

/// Runs a server's ``Notifier``s: the cluster's while it leads, and its own for a lost quorum.
package actor AlertAgent {
    /// How often the leader looks at Pods, whose changes do not wake it.
    private static let period: Span = .seconds(10)
    /// How long a message waits for the ledger to be saved. A full disk must not keep it back.
    private static let savePatience: Span = .seconds(1)
    private static let fileName: String = "no-quorum.json"

    /// The daemon signals it when its view has changed.
    package nonisolated let wakeup: Wakeup = Wakeup()
    private let host: MonitorHost
    private let api: StorageAPI
    private var rules: AlertRules = AlertRules()
    /// Nil while another server leads.
    private var leading: Notifier?
    private var own: Notifier = Notifier(AlertLedger())
    private var receivers: (version: Revision?, all: [String: Receiver]) = (nil, [:])
    private var stored: (version: Revision?, ledger: AlertLedger) = (nil, AlertLedger())
    private var savedOwn: AlertLedger = AlertLedger()
    /// When the ledger may be written again.
    private var saveAt: Instant = .zero
    private var checks: [String: NodeCheck] = [:]
    private var rollouts: RolloutReader = RolloutReader()
    private var ledAt: Instant = .now
    private var checkAt: Instant = .zero

    package init(_ host: MonitorHost) { (self.host, api) = (host, StorageAPI(host.configuration)) }

    package func run() async {
        if let bytes = try? SystemFile.bytes(
            of: "\(host.configuration.dataDirectory)/\(Self.fileName)"),
            let ledger = try? JSONDecoder().decode(AlertLedger.self, from: Data(bytes))
        {
            (own, savedOwn) = (Notifier(ledger), ledger)
        }
        // A server that starts without a quorum applies nothing of its log.
        readReceivers(await host.daemon.storedSnapshot)
        await wakeup.run { await self.refresh() }
    }

    private func refresh() async {
        let view: MonitorHost.View = await host.daemon.monitorView
        if view.daemon.isCurrent { readReceivers(view.daemon.snapshot) }
        await watchQuorum(view)
        if view.isLeader, view.daemon.isCurrent {
            await lead(view)
        } else if leading.take() != nil {
            (rules, checks) = (AlertRules(), [:])
        }
        let pause: Span = view.daemon.hasLeader ? Self.period : .seconds(1)
        wakeup.signal(at: [.now + pause, own.deadline, leading?.deadline].compactMap { $0 }.min())
    }

    private func readReceivers(_ snapshot: Snapshot) {
        let documents: [Document?] = [snapshot[Receiver.secret], snapshot[ClusterSettings.key]]
        let version: Revision? = documents[0].flatMap { _ in
            documents.compactMap { $0?.modRevision }.max()
        }
        guard version != receivers.version else { return }
        // A rehearsal must not speak for its original, nor keep that one's heartbeat going.
        let isRehearsal: Bool =
            Rehearsal(ClusterSettings(documents[1]?.parseObject() ?? [:])) != nil
        receivers = (version, isRehearsal ? [:] : Receiver.all(in: documents[0]?.parseObject()))
    }

    private func send(_ deliveries: [Notifier.Delivery], isOwn: Bool) {
        for delivery in deliveries {
            Task {
                let failure: String? = await delivery.receiver.send(delivery.notice)
                let known: String? = (isOwn ? own : leading)?.ledger.mailboxes[delivery.name]?
                    .failure
                if let failure, failure != known {
                    host.logger.warning("cannot notify \(delivery.name): \(failure)")
                }
                if isOwn {
                    own.finish(delivery, failure: failure, at: .now)
                } else {
                    leading?.finish(delivery, failure: failure, at: .now)
                }
                wakeup.signal()
            }
        }
    }

    // MARK: Without a quorum

    private func watchQuorum(_ view: MonitorHost.View) async {
        own.ledger.alerts = AlertRules.lostQuorum(
            view.daemon, seenBy: host.name,
            liveServers: view.peers.filter { !$0.isWorker }.map(\.name.text),
            previous: own.ledger, at: .now)
        if view.daemon.hasLeader {
            own.withdrawUnsent()
            ledAt = .now
        } else if rollouts.read(view.daemon.snapshot).contains(where: {
            $0.explainsLostQuorum(lasting: .now - ledAt)
        }) {
            own.ledger.alerts = []
        }
        let deliveries: [Notifier.Delivery] =
            own.step(receivers.all.filter { $0.value.format != .heartbeat }, at: .now, .now)
        // Each start begins without a leader, so only what receivers have been told is saved.
        var told: AlertLedger = AlertLedger()
        told.mailboxes = own.ledger.mailboxes.filter { !$0.value.isEmpty }
        if !told.mailboxes.isEmpty { told.alerts = own.ledger.alerts }
        if exchange(&savedOwn, with: told) != told {
            try? await onThreadOfItsOwn { [told, directory = host.configuration.dataDirectory] in
                try Folder.replace(Self.fileName, in: directory, with: [told.jsonBytes])
            }
        }
        send(deliveries, isOwn: true)
    }

    // MARK: As the leader

    private func lead(_ view: MonitorHost.View) async {
        let document: Document? = view.daemon.snapshot[AlertLedger.key]
        if stored.version != document?.modRevision {
            stored = (document?.modRevision, AlertLedger(document?.parseObject()))
        }
        if leading == nil {
            // The snapshot may still lack its predecessor's last write.
            let newest: JSON?? = await Self.within(Self.savePatience) { [api] in
                try? await api.get(AlertLedger.key)
            }
            leading = Notifier(newest.flatMap { $0 }.map { AlertLedger($0) } ?? stored.ledger)
        }
        if checkAt <= .now { gatherChecks(view) }
        guard var notifier = leading else { return }
        let now: WallTime = .now
        notifier.ledger.alerts =
            rules.evaluate(
                view.daemon, checks: checks, rollouts: rollouts.read(view.daemon.snapshot),
                previous: notifier.ledger.alerts, at: now)
        notifier.ledger.noteOutages(of: rules.nodes, at: now)
        let deliveries: [Notifier.Delivery] = notifier.step(receivers.all, at: now, .now)
        leading = notifier
        if notifier.ledger != stored.ledger, saveAt <= .now {
            await save(notifier.ledger, isNew: document == nil)
        }
        send(deliveries, isOwn: false)
    }

    private func save(_ ledger: AlertLedger, isNew: Bool) async {
        let isSaved: Bool? = await Self.within(Self.savePatience) { [api] in
            (try? await api.perform(ledger.write(isNew: isNew))) != nil
        }
        if isSaved != true { saveAt = .now + Self.period }
    }

    /// Each costs a TLS handshake, so a large cluster is asked less often.
    private func gatherChecks(_ view: MonitorHost.View) {
        checkAt = .now + .seconds(Int64(max(30, view.peers.count)))
        Task { [host] in
            checks = await withTaskGroup(of: (String, NodeCheck?).self) { group in
                for node in [host.name] + view.peers.map(\.name.text) {
                    group.addTask { (node, await host.ask(node, .check, in: view)) }
                }
                return await group.reduce(into: [:]) { $0[$1.0] = $1.1 }
            }
            wakeup.signal()
        }
    }

    /// Nil if it takes longer; the work then goes on.
    private static func within<Value: Sendable>(
        _ limit: Span, _ work: @escaping @Sendable () async -> Value
    ) async -> Value? {
        let results: AsyncStream<Value> = AsyncStream { continuation in
            Task { continuation.yield(await work()) }
            Task {
                try? await Task.sleep(for: .nanoseconds(limit.nanoseconds))
                continuation.finish()
            }
        }
        return await results.first { _ in true }
    }
}
