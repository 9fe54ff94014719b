import Base
import Daemon
import Kubelet
import Leases
import Liveness

/// The guard of a machine: a process beside the daemon, which ends fenced Pods when their lease is
/// over, whether the daemon runs, is stopped, or is gone.
extension World {
    /// No simulated machine has a watchdog.
    func writeGuard(_ kind: GuardKind, _ deadlines: [GuardDeadline], on machine: VirtualMachine) {
        let result: GuardResult =
            machine.hasGuardFailed
            ? GuardResult(deadlines: nil, problem: "read-only file system")
            : GuardResult(deadlines: deadlines)
        let input: LivenessInput = .guardWritten(kind, result)
        queue.add(.livenessInput(machine: machine.number, life: machine.life, input), at: now)
        guard !machine.hasGuardFailed else { return coverage.note(.guardFailure) }
        if kind == .pods { machine.guarded = deadlines }
        armGuard(of: machine)
    }

    /// Whether the node's guard would let any fenced Pod run.
    package func hasLease(on number: Int) -> Bool {
        let local: Instant = machines[number].clock.local(at: now)
        return machines[number].guarded.contains { $0.end > local }
    }

    private func armGuard(of machine: VirtualMachine) {
        let local = machine.clock.local(at: now)
        guard let end = machine.guarded.map(\.end).filter({ $0 > local }).min() else { return }
        let at = machine.clock.world(atLocal: end) + machine.guardDelay
        if let armed = machine.guardArmedAt, armed <= at { return }
        machine.guardArmedAt = at
        queue.add(.guardWakes(machine: machine.number, boot: machine.boot), at: at)
    }

    func wakeGuard(of machine: VirtualMachine) {
        machine.guardArmedAt = nil
        let local = machine.clock.local(at: now)
        let over = machine.guarded.filter { $0.end <= local }.map(\.id)
        guard !over.isEmpty else { return armGuard(of: machine) }
        for container in machine.runtime.containersInOrder
        where container.isLive && over.contains(container.podUID) {
            let id = container.state.id
            trace.note("the guard ends \(id)", machine.name.text, at: now)
            coverage.note(.fencing)
            machine.runtime.end(id, exitCode: 137, machine.clock.wall(at: now))
            queue.add(
                .input(
                    machine: machine.number, life: machine.life,
                    .kubelet(.containerExited(id: id))), at: now)
        }
        armGuard(of: machine)
    }
}
