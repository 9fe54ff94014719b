import Base
import Daemon
import Liveness
import Raft
import Store

/// The five safety properties of Raft (figure 3), each by a checker of its own, after every step
/// of every machine. A step that changed nothing that they look at costs a comparison.
struct RaftCheckers {
    /// What a step may have changed that they look at.
    private struct Glance: Equatable {
        let raft: RaftGlance?
        let appliedIndex: UInt64
        let revision: UInt64
    }

    /// What each machine showed after its last step, by number.
    private var glances: [Glance?] = []
    private var electionSafety = ElectionSafety()
    private var leaderAppendOnly = LeaderAppendOnly()
    private var logMatching = LogMatching()
    private var leaderCompleteness = LeaderCompleteness()
    private var stateMachineSafety = StateMachineSafety()

    mutating func forget(_ machine: VirtualMachine) {
        if machine.number < glances.count { glances[machine.number] = nil }
        leaderAppendOnly.forget(machine.name)
        logMatching.forget(machine.name)
        stateMachineSafety.forget(machine.name)
    }

    /// The rule that a machine has just broken, or nil.
    ///
    /// - Parameter others: asked for when a leader of an old term commits something.
    mutating func afterStep(_ machine: VirtualMachine, others: () -> [VirtualMachine]) -> String? {
        guard let store = machine.core?.glance() else { return nil }
        let glance: Glance = Glance(
            raft: machine.liveness?.glance(), appliedIndex: store.appliedIndex,
            revision: store.revision)
        while glances.count <= machine.number { glances.append(nil) }
        let before = glances[machine.number]
        // Nearly always nothing has changed, and optionals of another room's types compare slowly.
        if let before, before == glance { return nil }
        guard let raft = machine.liveness?.raft else { return nil }
        glances[machine.number] = glance
        if let rule = electionSafety.check(raft) ?? leaderAppendOnly.check(raft)
            ?? logMatching.check(raft) ?? leaderCompleteness.check(raft)
        {
            return rule
        }
        if before?.raft?.commitIndex != raft.commitIndex, leaderCompleteness.isOutrun(raft) {
            let leaders = others().compactMap { $0.liveness?.raft }
                .filter { $0.role == .leader }
            if let rule = leaderCompleteness.check(laterLeaders: leaders) { return rule }
        }
        // Raft is yet to hear that the Store has taken the leader's snapshot.
        if glance.appliedIndex > raft.commitIndex, machine.mailbox.hasRequests { return nil }
        return stateMachineSafety.check(
            raft, appliedIndex: glance.appliedIndex, revision: glance.revision)
    }
}
