import Base
import Diagnosis
import Objects
import StoreViews

/// One node's part in a reboot.
extension RolloutCore {
    mutating func advanceReboot(_ index: Int, _ report: NodeReport?, _ turn: inout Turn) {
        let step: Rollout.Step = turn.rollout.steps[index]
        guard let report else {
            let isExpected: Bool = step.state == .running
            let obstacle: String = isExpected ? "it has not come back" : "it does not respond"
            return wait(index, for: obstacle, isShown: !isExpected, &turn)
        }
        if let bootID = step.bootID, bootID != report.bootID {
            awaitReadiness(index, report, &turn)
        } else if turn.rollout.request.onlyIfRequired, !report.needsReboot, step.bootID == nil {
            set(index, .skipped, "it needs no reboot", &turn)
        } else if let problem = report.rebootProblem {
            fail(index, .failed, problem, &turn)
        } else if step.bootID == nil {
            turn.rollout.steps[index].bootID = report.bootID
        } else if report.isRebooting, !turn.rollout.request.isDryRun {
            set(index, .running, "rebooting", &turn)
            wait(index, for: "it has not shut down", isShown: false, &turn)
        } else if step.state == .running {
            takeBack(index, &turn)
        } else {
            admit(index, &turn)
        }
    }

    /// Its Pods' conditions are those of this boot once its Node's are.
    private mutating func awaitReadiness(_ index: Int, _ report: NodeReport, _ turn: inout Turn) {
        let name: String = turn.rollout.steps[index].name
        let node: Node? = turn.view.node(name)
        guard report.problem == nil, node?.isReady == true, node?.bootID == report.bootID,
            turn.view.daemon.alive.contains(name)
        else {
            let cause: String = report.problem.map { ": \($0)" } ?? ""
            return wait(index, for: "it has booted, but is not Ready\(cause)", &turn)
        }
        set(index, .done, "", &turn)
        turn.rollout.thinned = []
    }

    private mutating func admit(_ index: Int, _ turn: inout Turn) {
        let name: String = turn.rollout.steps[index].name
        let verdict: RebootGate.Verdict = turn.rollout.request.isForced ? .go : turn.examine(name)
        switch (verdict, turn.rollout.request.isDryRun) {
        case (.go, true): set(index, .done, "it would be rebooted", &turn)
        case (.evict(let pod, _), true):
            set(index, .done, "it would be rebooted, if Pod \(pod.name) moves when evicted", &turn)
        case (.wait(let obstacle), true):
            set(index, .failed, "it would wait, because \(obstacle)", &turn)
        case (.go, false): begin(index, "rebooting", &turn)
        case (.wait(let obstacle), false): wait(index, for: obstacle, &turn)
        case (.evict(let pod, let workload), false):
            turn.rollout.thinned.append(workload)
            turn.eviction = pod
            set(index, .waiting, "moving Pod \(pod.name), so that \(workload) stays up", &turn)
        }
    }
}

extension RolloutCore.Turn {
    /// What has yet to recover from the last reboot.
    var recoveryObstacle: String? {
        let found: [String]? = rollout.request.isDryRun ? [] : round.storageProblems
        return RebootGate.storageObstacle(view, found: found)
            ?? RebootGate.shortfall(of: rollout.readyCounts, view)
    }

    fileprivate mutating func examine(_ name: String) -> RebootGate.Verdict {
        if let obstacle = quorumObstacle(name) ?? recoveryObstacle { return .wait(obstacle) }
        guard let forecast = round.forecast else {
            return .wait("\"podmesh failover \(name)\" gives no forecast")
        }
        let gate: RebootGate = RebootGate(name, view, forecast)
        rollout.readyCounts = gate.readyCounts
        return gate.verdict(thinned: rollout.thinned)
    }
}
