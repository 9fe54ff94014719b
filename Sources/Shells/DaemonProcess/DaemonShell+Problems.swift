import Backups
import Base
import Ceph
import Daemon
package import Gossip
import HostNetwork
package import HostSystem
import Identity
import Images
import Kubelet
import Liveness
import NIOConcurrencyHelpers
import NodeConfiguration
import NodeMetrics
import PKI
import Raft
import ReplicatedStorage

/// What is wrong with the running daemon. Each problem goes away with its cause.
extension DaemonShell {
    /// By the name of the check in `podmesh doctor`.
    var problems: [String: [HostProblem]] {
        guard !isWorker else {
            return [
                "fencing": fencingProblems, "certificates": certificateProblems,
                "worker": workerProblems + versionProblems, "network": pathProblems,
                "nftables": network.problems,
            ]
        }
        return [
            "disk": diskProblems + slowDisk, "fencing": fencingProblems,
            "certificates": certificateProblems,
            "quorum": quorumProblems + voterProblems + versionProblems, "traffic": trafficProblems,
            "backup": snapshots.status.problems, "network": pathProblems,
            "nftables": network.problems, "storage": StorageAgent.problems(daemonView),
            "images": images.keeper.problems,
        ]
    }

    /// Those with which the node should get no new Pods.
    var readinessProblems: [HostProblem] {
        diskProblems + fencingProblems + network.problems + addressProblems
    }

    func noteAddress(isLost: Bool) { hasLostAddress = isLost }

    /// Peers would notice, but the only server has none that can mark it NotReady.
    private var addressProblems: [HostProblem] {
        guard hasLostAddress else { return [] }
        return [
            HostProblem(
                "no interface has the address \(configuration.address)",
                fix: "restore it, or change \"address\" in the configuration and restart the daemon"
            )
        ]
    }

    var voterProblems: [HostProblem] {
        (core.server.map(VoterWarning.all) ?? [])
            .map { HostProblem($0.message, fix: $0.fix, isError: false) }
    }

    /// The daemon runs on beside such nodes: if it stopped, they would evict its Pods.
    private var versionProblems: [HostProblem] {
        core.gossip.sortedMembers.compactMap(HostProblem.init(versionOf:))
    }

    var diskProblems: [HostProblem] {
        guard let raft = liveness.status.raft else { return [] }
        if raft.hasDiskFailed {
            let cause: ShellError.Code? = liveness.walError.withLockedValue { $0?.code }
            return [
                HostProblem(
                    "cannot write the WAL: \(cause?.rawValue ?? "its compaction fails")",
                    fix: "free space or repair the disk; the daemon retries by itself")
            ]
        }
        guard let due = raft.writeDueAt, Instant.now - due > .seconds(3) else { return [] }
        return [HostProblem("the disk of the WAL is stalled", fix: "see dmesg and the disk's load")]
    }

    /// A voter's disk holds up every write to the API. An SSD takes a few milliseconds.
    private var slowDisk: [HostProblem] {
        guard !configuration.raft.neverVote,
            let usual = liveness.metrics.withLockedValue({ $0.usualSyncDuration }),
            usual > .milliseconds(50)
        else { return [] }
        return [
            HostProblem(
                "the disk is slow: a write to the WAL takes \(usual.milliseconds) ms",
                fix: "move \(configuration.dataDirectory) to an SSD, or set raft.neverVote if "
                    + "three other servers have one", isError: false)
        ]
    }

    private var fencingProblems: [HostProblem] {
        guard let cause = core.kubelet.guardProblem else { return [] }
        return [
            HostProblem(
                "cannot update the fencing guard, so movable StatefulSet Pods do not start and "
                    + "may be stopped: \(cause)", fix: "make /run/podmesh writable")
        ]
    }

    private var quorumProblems: [HostProblem] {
        guard liveness.status.raft?.leader == nil else { return [] }
        let voters: [MachineName] = liveness.status.raft?.membership.voters ?? []
        let names: String = voters.map(\.text).joined(separator: ", ")
        let fix: String
        if voters.isEmpty {
            fix =
                "it has never reached one; check that \(configuration.address) and the "
                + "other nodes' addresses reach each other on tcp port \(configuration.raft.port) "
                + "and udp port \(configuration.mesh.port)"
        } else if voters.count(where: { core.gossip[$0]?.isLive == true }) > voters.count / 2 {
            fix =
                "most voters (\(names)) are alive; run \"podmesh doctor\" on them, and check tcp "
                + "port \(configuration.raft.port)"
        } else {
            fix =
                "run \"podmesh doctor\" on the voters (\(names)); if most are lost for good, run "
                + "\"podmesh recover\""
        }
        return [HostProblem("this node knows no leader", fix: fix)]
    }

    private var certificateProblems: [HostProblem] {
        let now: WallTime = .now
        var problems: [HostProblem] = []
        if let own = CertificateValidity(pem: identity.certificatePEM), !own.includes(now) {
            problems.append(
                HostProblem(
                    "the node's certificate is valid from \(own.notBefore.rfc3339) to "
                        + "\(own.notAfter.rfc3339), but the clock says \(now.rfc3339)",
                    fix: "correct the clock if it is wrong; renewal is automatic with a quorum"))
        }
        if let pem = identity.authorities.last?.certificatePEM,
            let authority = CertificateValidity(pem: pem),
            !authority.includes(now) || !authority.includes(now + IdentityBook.certificateLifetime)
        {
            problems.append(
                HostProblem(
                    "the cluster CA is valid only from \(authority.notBefore.rfc3339) to "
                        + authority.notAfter.rfc3339,
                    fix: "if the clock is right, run \"podmesh keyring rotate\" on a server",
                    isError: false))
        }
        return problems
    }
}

extension HostProblem {
    /// Nil for a member that works beside this version, or is down.
    package init?(versionOf member: GossipMember) {
        guard member.isLive, member.isTooOld else { return nil }
        self.init(Release.problem(ofNode: member.name.text), fix: Release.upgradeAdvice)
    }
}
