import Base
import Daemon
import Gossip
import Kubelet
import Liveness
import Raft
import Store

/// The rules that are looked at after every step of every machine.
struct Checkers {
    private var raft = RaftCheckers()
    private var detection = DetectionChecker()
    var refusals = RefusalChecker()
    var restarts = RestartChecker()
    var outages = OutageChecker()
    var connections: [VirtualConnection] = []
    var localData: LocalDataChecker = LocalDataChecker()
    /// Steps of each machine, by number, since its core's invariants were looked at.
    private var sinceInvariants: [Int] = []
    private var stepsSeen = 0
    /// How often each rare branch was taken.
    var marks: [String: Int] = [:]
    var undecidedHistories = 0
    /// How much rarer the cores' invariants are looked at, each look being of the whole Store.
    var invariantsPauseFactor: Int = 1

    // Looking at the whole Store after each step would cost more than the step. A cluster that
    // lives for hours is looked at less often than one that lives for seconds.
    private static let stepsBetweenBounds = 16
    /// A prime, so that no machine's turn is missed for ever.
    private static let stepsBetweenBoundsLater = 127
    private static let stepsBetweenInvariants = 97
    private static let stepsBetweenInvariantsLater = 4_999
    private static let earlySteps = 10_000

    /// The rule that a machine has just broken, or nil.
    mutating func afterStep(
        _ machine: VirtualMachine, of machines: [VirtualMachine], at now: Instant
    ) -> String? {
        detection.noteStep(machine, at: now)
        if let rule = detection.look(machines, at: now) { return rule }
        if !machine.isWorker, let rule = raft.afterStep(machine, others: { machines }) {
            return rule
        }
        stepsSeen += 1
        let isEarly = stepsSeen < Self.earlySteps
        let pauseOfBounds = isEarly ? Self.stepsBetweenBounds : Self.stepsBetweenBoundsLater
        if stepsSeen % pauseOfBounds == 0, let rule = BoundChecker.check(machine) {
            return rule
        }
        while sinceInvariants.count <= machine.number { sinceInvariants.append(0) }
        sinceInvariants[machine.number] += 1
        let pause = isEarly ? Self.stepsBetweenInvariants : Self.stepsBetweenInvariantsLater
        guard sinceInvariants[machine.number] >= pause * invariantsPauseFactor else { return nil }
        sinceInvariants[machine.number] = 0
        machine.core?.checkInvariants()
        machine.liveness?.raft?.checkInvariants()
        return machine.liveness?.gossip.invariantViolation.map { "\(machine.name): \($0)" }
    }

    /// A machine starts again from its disk, and must agree with everything once more.
    mutating func forget(_ machine: VirtualMachine) { raft.forget(machine) }
}

/// No container runs twice: of each Pod, by its name, and each name in it there is at most one live
/// process on all machines together. Only StatefulSets give a name again, to a Pod with another
/// UID.
enum ContainerChecker {
    /// Asked whenever a container of that Pod starts, as only that can make a second one.
    static func doubles(of pod: String, on machines: [VirtualMachine]) -> String? {
        var live: [String: String] = [:]
        for machine in machines where machine.isPowered {
            let containers = machine.runtime.containers.values.filter { $0.podName == pod }
            for container in containers.sorted(by: { $0.state.id < $1.state.id })
            where container.isLive {
                let owner = "\(container.podName)/\(container.state.name)"
                let place = "\(machine.name)/\(container.state.id) of \(container.podUID)"
                if let other = live.updateValue(place, forKey: owner) {
                    return "container \(owner) runs twice: \(other) and \(place)"
                }
            }
        }
        return nil
    }
}
