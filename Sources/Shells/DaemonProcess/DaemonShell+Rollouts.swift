import Backups
import Base
import Daemon
import HostSystem
import Identity
import Liveness
import PeerTransport
import Raft
import RolloutPlan
import Rollouts
import Store

extension DaemonShell: RolloutHost.Daemon {
    var rolloutHost: RolloutHost { RolloutHost(configuration, self, trust, logger) }

    var rolloutView: RolloutView {
        var view: RolloutView = RolloutView(daemonView)
        let (raft, book): (RaftStatus?, IdentityBook) = (liveness.status.raft, core.identities)
        view.leader = raft?.leader?.text
        view.voters = raft?.membership.voters.map(\.text) ?? []
        view.isChangingVoters = raft?.membership.isJoint ?? false
        view.servers = Set(book.servers.map(\.name.text))
        view.workers = Set(book.workers.map(\.text))
        return view
    }

    var standing: (problem: String?, canVote: Bool) {
        (core.unreadiness(at: .now), core.isInContact(at: .now) && diskProblems.isEmpty)
    }

    func transact(_ body: [UInt8]) async -> StoreAnswer {
        await withCheckedContinuation { continuation in
            // Those of a benchmark's calls count up from zero.
            let ticket: Ticket = Ticket(.max - identityTickets.next().number)
            transactions[ticket] = continuation
            receive(.call(ticket, .transact(body)))
        }
    }

    func onAnswered(_ ticket: Ticket, _ answer: StoreAnswer) {
        transactions.removeValue(forKey: ticket)?.resume(returning: answer)
        calls?.end(ticket, answer)
    }

    func saveSnapshot() async throws { try await snapshots.save() }
}
