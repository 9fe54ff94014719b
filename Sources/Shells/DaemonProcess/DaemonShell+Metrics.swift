import APIServer
import Backups
import Base
import Daemon
import Gossip
import HTTP
import HostNetwork
import HostSystem
import Identity
import NIOConcurrencyHelpers
import NIOHTTP1
import NodeMetrics
import Raft
import Store

/// The numbers of this machine for Prometheus. `docs/reference/metrics.md` lists them.
extension DaemonShell {
    func serveMetrics(_ ticket: Ticket, _ page: MetricsPage) {
        let client = exchanges.removeValue(forKey: ticket)
        let type = MetricsText.contentType
        auditor?.write(
            client?.audit?.completed(APIResponse(code: 200, contentType: type, body: []), at: .now))
        client?.exchange.respond(
            code: 200, headers: [("content-type", type)],
            body: Array(text(of: page).utf8))
    }

    private func text(of page: MetricsPage) -> String {
        switch page {
        case .daemon: metricsText + serverText
        // Without the server's, so that nobody counts requests twice who reads both pages.
        case .kubelet:
            metricsText + KubeletMetrics(core).kubelet + runtimeMeter.withLockedValue { $0.text }
        case .resources: KubeletMetrics(core).resources
        case .containers: KubeletMetrics(core).containers
        case .probes: KubeletMetrics(core).probes
        }
    }

    private var metricsText: String {
        var text = MetricsText()
        text.add(
            .gauge, "podmesh_build_info", "The running version.",
            [([("version", Version.text), ("kubernetes", Version.kubernetes)], "1")])
        addBuild(to: &text)
        addGossip(to: &text)
        addDatagrams(to: &text)
        addRaft(to: &text)
        addStore(to: &text)
        addRequests(to: &text)
        addIdentities(to: &text)
        addAudit(to: &text)
        addReplicatedStorage(to: &text)
        dns.statistics.add(to: &text)
        snapshots.status.add(to: &text)
        BackupAgent.addMetrics(daemonView, to: &text)
        return text.text + ProcessMetrics().text
    }

    /// Of the API server alone.
    private var serverText: String {
        var text = MetricsText()
        let waiting = exchanges.values.filter { !$0.exchange.hasBegun }
        let reading = waiting.count { [.GET, .HEAD].contains($0.request.head.method) }
        text.add(
            .gauge, "apiserver_current_inflight_requests",
            "[STABLE] Requests in flight, excluding watches and streams, per request kind.",
            [
                ([("request_kind", "mutating")], "\(waiting.count - reading)"),
                ([("request_kind", "readOnly")], "\(reading)"),
            ])
        text.add(
            .counter, "apiserver_audit_event_total",
            "[ALPHA] Counter of audit events generated and sent to the audit backend.",
            auditor?.counts.written ?? 0)
        return text.text + APIServerMetrics(meter: meter, snapshot: core.store.snapshot).text
    }

    /// What `/version` tells.
    private func addBuild(to text: inout MetricsText) {
        let version = core.configuration.api.version
        text.add(
            .gauge, "kubernetes_build_info",
            "[ALPHA] A metric with a constant '1' value labeled by major, minor, git version, "
                + "git commit, git tree state, build date, Go version, and compiler from which "
                + "Kubernetes was built, and platform on which it is running.",
            [
                (
                    [
                        ("build_date", version.buildDate), ("compiler", version.compiler),
                        ("git_commit", version.gitCommit), ("git_tree_state", "clean"),
                        ("git_version", version.gitVersion), ("go_version", "none"),
                        ("major", version.major), ("minor", version.minor),
                        ("platform", version.platform),
                    ], "1"
                )
            ])
    }

    private func addGossip(to text: inout MetricsText) {
        let members = core.gossip.sortedMembers
        let statuses: [GossipMember.Status] = [.alive, .suspect, .failed, .left]
        text.add(
            .gauge, "podmesh_gossip_members", "Gossip members by status.",
            statuses.map { status in
                ([("status", "\(status)")], "\(members.count { $0.status == status })")
            })
        text.add(
            .gauge, "podmesh_gossip_local_health",
            "Lifeguard's local health score; zero is healthy.", core.gossip.healthScore)
        text.add(
            .gauge, "podmesh_gossip_incarnation", "This node's gossip incarnation number.",
            core.gossip.local.incarnation)
        let peers = members.map(\.name).filter { $0 != core.configuration.name }
        let sealer: DatagramSealer = sealer
        let traffic = peers.map { ($0, sealer.traffic(of: $0)) }
        func perPeer(_ value: (PeerTraffic) -> UInt64) -> [(MetricsText.Labels, String)] {
            traffic.map { ([("peer", $0.0.text)], "\(value($0.1))") }
        }
        text.add(
            .counter, "podmesh_gossip_peer_received_bytes_total",
            "Bytes of authenticated gossip datagrams received, by peer.", perPeer(\.bytesIn))
        text.add(
            .counter, "podmesh_gossip_peer_received_datagrams_total",
            "Authenticated gossip datagrams received, by peer.", perPeer(\.datagramsIn))
        text.add(
            .counter, "podmesh_gossip_peer_sent_bytes_total",
            "Bytes of gossip datagrams sent, by peer.", perPeer(\.bytesOut))
        text.add(
            .counter, "podmesh_gossip_peer_sent_datagrams_total", "Gossip datagrams sent, by peer.",
            perPeer(\.datagramsOut))
    }

    private func addDatagrams(to text: inout MetricsText) {
        let counters = sealer.counters
        text.add(
            .counter, "podmesh_gossip_datagrams_sealed_total", "Gossip datagrams encrypted.",
            counters.sealed)
        text.add(
            .counter, "podmesh_gossip_datagrams_opened_total", "Gossip datagrams decrypted.",
            counters.opened)
        text.add(
            .counter, "podmesh_gossip_received_bytes_total",
            "Bytes of all gossip datagrams received.", counters.receivedBytes)
        let dropped = [
            ("malformed", counters.malformed), ("misdirected", counters.misdirected),
            ("unknown_sender", counters.unknownSender),
            ("bad_certificate", counters.badCertificate), ("forged", counters.forged),
            ("replayed", counters.replayed), ("flooded", counters.flooded),
        ]
        text.add(
            .counter, "podmesh_gossip_datagrams_dropped_total",
            "Gossip datagrams dropped, by reason.",
            dropped.map { ([("reason", $0.0)], "\($0.1)") })
    }

    private func addRaft(to text: inout MetricsText) {
        let (raft, metrics) = (liveness.status.raft, liveness.metrics.withLockedValue { $0 })
        text.add(
            .gauge, "podmesh_raft_is_leader", "Whether this node is the Raft leader.",
            raft?.role == .leader ? 1 : 0)
        text.add(
            .gauge, "podmesh_raft_has_leader", "Whether this node knows a Raft leader.",
            raft?.leader == nil ? 0 : 1)
        text.add(.gauge, "podmesh_raft_term", "The current term.", raft?.term ?? 0)
        text.add(.gauge, "podmesh_raft_commit_index", "The commit index.", raft?.commitIndex ?? 0)
        text.add(
            .gauge, "podmesh_raft_applied_index", "The applied index.",
            isWorker ? 0 : core.store.appliedIndex)
        text.add(
            .gauge, "podmesh_raft_last_index", "The last index of the Raft log.",
            raft?.lastIndex ?? 0)
        text.add(
            .gauge, "podmesh_raft_members", "Raft members by role.",
            [
                ([("role", "voter")], "\(raft?.membership.voters.count ?? 0)"),
                ([("role", "learner")], "\(raft?.membership.learners.count ?? 0)"),
            ])
        text.add(
            .gauge, "podmesh_disk_syncs_pending", "WAL writes that are not durable yet.",
            metrics.syncing.count)
        text.add(
            .counter, "podmesh_disk_records_synced_total", "WAL records synced to disk.",
            metrics.syncedRecords)
        text.add(
            "podmesh_disk_sync_duration_seconds",
            "WAL write latency in seconds, including the sync.", metrics.syncDurations)
    }

    private func addStore(to text: inout MetricsText) {
        text.add(
            .gauge, "podmesh_store_revision", "The current revision of the store.",
            core.store.revision.number)
        text.add(
            .gauge, "podmesh_store_objects", "Objects in the store.", core.store.snapshot.count)
        text.add(
            .counter, "podmesh_controller_warnings_total",
            "Warning Events that this node recorded as leader, by reason.",
            (core.server?.warningCounts ?? [:]).sorted { $0.key < $1.key }
                .map { ([("reason", $0)], "\($1)") })
    }

    private func addRequests(to text: inout MetricsText) {
        let counts = meter.counts
        text.add(
            .counter, "podmesh_api_requests_total", "Completed requests, by method and code.",
            counts.answers.sorted { $0.key < $1.key }.map { answer, count in
                ([("method", answer.method), ("code", "\(answer.code)")], "\(count)")
            })
        text.add(
            "podmesh_api_request_duration_seconds",
            "Request latency in seconds, excluding watches and streams.",
            counts.durations)
        text.add(
            .gauge, "podmesh_api_requests_open", "Open requests, watches and streams.",
            exchanges.count + watches.count)
    }

    private func addAudit(to text: inout MetricsText) {
        guard let (written, lost) = auditor?.counts else { return }
        text.add(
            .counter, "podmesh_audit_events_total", "Events sent to the audit log.", written)
        text.add(
            .counter, "podmesh_audit_events_lost_total",
            "Audit events dropped.", lost)
    }

    private func addIdentities(to text: inout MetricsText) {
        let book = core.identities
        text.add(
            .gauge, "podmesh_keyring_generation", "The generation of the keyring.",
            book.keyring?.generation ?? 0)
        text.add(
            .gauge, "podmesh_keyring_authorities", "Number of trusted CAs.",
            book.keyring?.authorities.count ?? 0)
        text.add(
            .gauge, "podmesh_certificate_expiration_timestamp_seconds",
            "Expiry of each node's certificates, in seconds since the Unix epoch.",
            book.names.compactMap { name in
                guard let record = book.records[name], !record.isRemoved else { return nil }
                return ([("machine", name.text)], "\(record.certified.expiry.seconds)")
            })
    }
}
