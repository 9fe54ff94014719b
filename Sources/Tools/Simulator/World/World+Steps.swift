import Base
import Daemon
import Gossip
import Liveness

/// The steps of a node's two cores, as their shells take them.
extension World {
    private static let wallTimePeriod: Span = .milliseconds(100)
    /// How long one thread may take to wake the other.
    private static let switchMax: Span = .microseconds(100)

    // MARK: The state core

    func give(_ input: DaemonInput, to machine: VirtualMachine) {
        if machine.gathered != nil {
            machine.gathered?.append(input)
        } else if machine.stateThread.isStalled {
            machine.stateThread.backlog.append(
                .input(machine: machine.number, life: machine.life, input))
        } else {
            give([input], to: machine)
        }
    }

    /// One turn: the news that wait, and then these inputs.
    func give(_ inputs: [DaemonInput], to machine: VirtualMachine) {
        guard machine.isUp, let members = machine.liveness?.gossip.view else { return }
        let inputs: [DaemonInput] = machine.mailbox.takeNews().map(DaemonInput.liveness) + inputs
        for input in inputs { trace.input(input, machine, at: now) }
        let local: Instant = tellTime(machine)
        let start: Span? = machine.meter?.cpuTime()
        machine.core?.step([.liveness(.members(members))] + inputs, at: local, into: &outbox)
        machine.chargeStep(of: machine.stateThread, since: start, at: now)
        // Before its effects: a machine that dies between two of them has told of changes already.
        if !machine.isWorker, let glance = machine.core?.glance() {
            noteChanges(of: machine, at: glance.revision)
            sharing?.shareStore(of: machine, at: glance.appliedIndex)
        }
        var effects: [DaemonEffect] = outbox.take()
        for effect in effects where survivesEffect(machine) { perform(effect, of: machine) }
        outbox.recycle(&effects)
        guard machine.isUp else { return }
        if machine.hasSaidGoodbye { return finishGoodbye(machine) }
        if !machine.isWorker { agents?.follow(machine) }
        finishStep(of: machine.stateThread, machine)
    }

    /// Tells the core the calendar's time when it is due; returns the local clock's.
    private func tellTime(_ machine: VirtualMachine) -> Instant {
        let local: Instant = machine.clock.local(at: now)
        if machine.wallToldAt.map({ local - $0 >= Self.wallTimePeriod }) ?? true {
            machine.wallToldAt = local
            machine.core?.step(.wallTime(machine.clock.wall(at: now)), at: local, into: &outbox)
        }
        return local
    }

    // MARK: The liveness core

    func give(liveness input: LivenessInput, to machine: VirtualMachine) {
        if machine.gatheredForLiveness == nil { return give(liveness: [input], to: machine) }
        machine.gatheredForLiveness?.append(input)
    }

    /// One turn: these inputs, and then the requests that wait.
    func give(liveness inputs: [LivenessInput], to machine: VirtualMachine) {
        guard machine.isUp else { return }
        let inputs: [LivenessInput] = inputs + machine.mailbox.takeRequests().map { .request($0) }
        for input in inputs { trace.input(input, machine, at: now) }
        let start: Span? = machine.meter?.cpuTime()
        machine.liveness?.step(
            inputs, machine.mailbox.backlog, at: machine.clock.local(at: now), into: &livenessOutbox
        )
        machine.chargeStep(of: machine.livenessThread, since: start, at: now)
        var effects: [LivenessEffect] = livenessOutbox.take()
        for effect in effects where survivesEffect(machine) { perform(effect, of: machine) }
        livenessOutbox.recycle(&effects)
        if machine.isUp { finishStep(of: machine.livenessThread, machine) }
    }

    // MARK: Both

    /// Whether the machine lives to perform one more effect.
    private func survivesEffect(_ machine: VirtualMachine) -> Bool {
        guard let crash = machine.crash else { return machine.isUp }
        machine.crash?.afterEffects -= 1
        guard crash.afterEffects <= 0 else { return true }
        coverage.note(.crashBetweenEffects)
        self.crash(machine.number)
        schedule(.boot(machine.number), after: crash.downFor)
        return false
    }

    private func finishStep(of thread: VirtualThread, _ machine: VirtualMachine) {
        steps += 1
        if steps % 1_024 == 0, steps >= stepsMax {
            fail("after \(steps) steps there is still no rest", .liveness)
        }
        arm(thread, machine)
        if machine.mailbox.hasNews { signal(machine.stateThread, machine) }
        if machine.mailbox.hasRequests { signal(machine.livenessThread, machine) }
        if checkers.outages.isDue(at: now) { checkOutage() }
        if checkers.localData.isDue(at: now) { checkLocalData() }
        if let rule = checkers.afterStep(machine, of: machines, at: now) { fail(rule) }
    }

    private func signal(_ thread: VirtualThread, _ machine: VirtualMachine) {
        guard !exchange(&thread.isWoken, with: true) else { return }
        queue.add(
            .mail(machine: machine.number, life: machine.life, thread.kind),
            at: now + machine.random.span(from: .zero, to: Self.switchMax))
    }

    /// A thread that is gathering inputs takes its mail with them.
    func takeMail(_ thread: DaemonThread, _ machine: VirtualMachine) {
        machine[thread].isWoken = false
        if thread == .state, machine.gathered == nil, machine.mailbox.hasNews {
            give([], to: machine)
        } else if thread == .liveness, machine.gatheredForLiveness == nil,
            machine.mailbox.hasRequests
        {
            give(liveness: [], to: machine)
        }
    }

    func wake(_ thread: VirtualThread, _ machine: VirtualMachine) {
        guard thread.armedAt.map({ $0 <= now }) == true else { return }
        thread.armedAt = nil
        // Most deadlines have moved on by then, as an election's does with each heartbeat.
        guard let deadline = deadline(of: thread, machine), deadline <= machine.clock.local(at: now)
        else { return arm(thread, machine) }
        guard thread.kind == .state else { return give(liveness: .wake, to: machine) }
        give(.wake, to: machine)
    }

    private func deadline(of thread: VirtualThread, _ machine: VirtualMachine) -> Instant? {
        thread.kind == .state ? machine.core?.deadline : machine.liveness?.deadline
    }

    private func arm(_ thread: VirtualThread, _ machine: VirtualMachine) {
        guard let deadline = deadline(of: thread, machine) else { return }
        let time: Instant = max(now, machine.clock.world(atLocal: deadline))
        guard time < thread.armedAt ?? .distantFuture else { return }
        thread.armedAt = time
        queue.add(.wake(machine: machine.number, life: machine.life, thread.kind), at: time)
    }

    /// Machines that talk without end would take all the steps there are: busy ones take some
    /// hundred a second. When hundreds start at once, each hears of every other many times.
    private var stepsMax: Int {
        let start: Int = max(1_000_000, 40 * machinesMax * machinesMax)
        return 2 * (start + Int((now - .zero).seconds) * 300 * machinesMax)
    }
}
