import Base
import Daemon
import Gossip
import Identity
import JSON
import Objects
import Raft
import Store
import StoreViews

/// What `podmesh members --output json` shows: a list of objects whose members
/// `docs/reference/cli.md` documents. Members may be added; none changes its meaning.
struct MembersReport {
    private let core: DaemonCore
    private let status: LivenessShell.Status
    private let sealer: DatagramSealer
    private let now: Instant

    init(_ shell: isolated DaemonShell, at now: Instant) {
        (core, status, sealer, self.now) = (shell.core, shell.liveness.status, shell.sealer, now)
    }

    var json: JSON {
        let servers: [MachineName] = status.raft?.membership.members ?? []
        let names = Set(status.gossip.sortedMembers.map(\.name) + servers)
        return .array(names.sorted().map(member))
    }

    private func member(_ name: MachineName) -> JSON {
        let isSelf = name == core.configuration.name
        let known = isSelf ? status.gossip.local : status.gossip[name]
        let traffic = sealer.traffic(of: name)
        let contact = status.gossip.contact(name)
        let record = core.identities.records[name]
        return [
            "name": .string(name.text),
            "address": known.map { .string($0.address.ip) } ?? .null,
            "status": known.map { .string("\($0.status)") } ?? "unknown",
            "role": .string(role(of: name)),
            "version": version(of: name).map(JSON.string) ?? .null,
            "neverVote": .bool(known?.neverVotes ?? false),
            "incarnation": known.map { .integer(Int64(clamping: $0.incarnation)) } ?? .null,
            "isSelf": .bool(isSelf),
            "localHealth": (isSelf ? status.gossip.healthScore : contact?.health)
                .map { .integer(Int64($0)) } ?? .null,
            "roundTripMilliseconds": contact?.roundTrip.map { .number($0.seconds * 1_000) }
                ?? .null,
            "lastHeardSeconds": contact?.lastHeard.map(seconds(since:)) ?? .null,
            "datagramsIn": .integer(Int64(clamping: traffic.datagramsIn)),
            "datagramsOut": .integer(Int64(clamping: traffic.datagramsOut)),
            "bytesIn": .integer(Int64(clamping: traffic.bytesIn)),
            "bytesOut": .integer(Int64(clamping: traffic.bytesOut)),
            "keyID": known?.certificate.map { certificate in
                .string(String(GossipIdentity.keyID(of: certificate.publicKey), radix: 16))
            } ?? .null,
            "certificateExpiry": record.map { .string($0.certified.expiry.rfc3339) } ?? .null,
        ]
    }

    private func version(of name: MachineName) -> String? {
        Node(core.store.snapshot[ObjectKey(.nodes, name: name.text)]?.parseObject() ?? [:])
            .metadata.annotations[Node.versionAnnotation]
    }

    private func seconds(since instant: Instant) -> JSON {
        .number(Double(max(0, (now - instant).milliseconds)) / 1_000)
    }

    private func role(of name: MachineName) -> String {
        if core.identities.worker(name) != nil { return "worker" }
        // A worker does not know who votes.
        guard let membership = status.raft?.membership else {
            return core.identities.isRemoved(name) ? "" : "server"
        }
        if name == status.raft?.leader { return "leader" }
        if membership.voters.contains(name) { return "voter" }
        return membership.learners.contains(name) ? "learner" : ""
    }
}
