package import Base

/// Machines that are stopped by a signal or slow, and threads that stall.
extension World {
    package func pause(_ number: Int) {
        guard machines[number].isRunning else { return }
        beginOutage(of: number)
        trace.note("is paused", machines[number].name.text, at: now)
        machines[number].isPaused = true
    }

    /// A resumed daemon finds what waits in its sockets before its timers.
    package func resume(_ number: Int) {
        let machine = machines[number]
        guard machine.isPaused else { return }
        checkers.outages.noteEnd(of: number, at: now)
        trace.note("goes on", machine.name.text, at: now)
        machine.isPaused = false
        for thread in machine.threads { requeueBacklog(of: thread) }
    }

    /// One of the daemon's threads finishes no step, while the other goes on.
    package func stall(_ thread: DaemonThread, of number: Int) {
        guard machines[number].isUp else { return }
        trace.note("its \(thread) thread stalls", machines[number].name.text, at: now)
        machines[number][thread].isStalled = true
    }

    package func release(_ thread: DaemonThread, of number: Int) {
        guard exchange(&machines[number][thread].isStalled, with: false) else { return }
        trace.note("its \(thread) thread goes on", machines[number].name.text, at: now)
        requeueBacklog(of: machines[number][thread])
    }

    func requeueBacklog(of thread: VirtualThread) {
        for delivery in exchange(&thread.backlog, with: []) { queue.add(delivery, at: now) }
    }

    /// From now on each input takes the machine so long, and others wait meanwhile.
    package func slow(_ number: Int, perInput span: Span) {
        let machine = machines[number]
        trace.note("takes \(span.nanoseconds / 1_000) us an input", machine.name.text, at: now)
        machine.timePerInput = span
        for thread in machine.threads { thread.busyUntil = now }
    }

    /// Whether the thread cannot take what is due now; then it is kept for later.
    func isPutOff(_ delivery: Delivery, _ machine: VirtualMachine, _ thread: VirtualThread) -> Bool
    {
        guard machine.isPaused || machine.isBusy(thread) else { return false }
        let isStopped: Bool = machine.isPaused || thread.isStalled
        if !isStopped, thread.backlog.isEmpty, thread.busyUntil <= now {
            thread.busyUntil = now + machine.timePerInput
            return false
        }
        switch delivery {
        case .datagram, .frame:
            guard thread.backlog.count < VirtualMachine.backlogMax || machine.meter != nil else {
                return true
            }
        default: break
        }
        thread.backlog.append(delivery)
        if !isStopped, thread.backlog.count == 1 { awaitWork(thread, machine) }
        return true
    }

    /// A slow thread takes what has waited longest, in one step, as the shell does.
    func workOff(_ thread: VirtualThread, _ machine: VirtualMachine) {
        guard !machine.isPaused, !thread.isStalled, !thread.backlog.isEmpty else { return }
        coverage.note(.slowMachine)
        // A measured node takes all that has arrived, as the shell does.
        let most: Int = machine.meter == nil ? 1 + machine.random.below(Self.gatheredMax) : .max
        let count = min(thread.backlog.count, most)
        let deliveries = thread.backlog.prefix(count)
        thread.backlog.removeFirst(count)
        thread.busyUntil = now + machine.timePerInput * Int64(count)
        if count > 1 { coverage.note(.gatheredInputs) }
        if thread.kind == .state {
            machine.gathered = []
            for delivery in deliveries { act(on: delivery) }
            give(machine.gathered.take() ?? [], to: machine)
        } else {
            machine.gatheredForLiveness = []
            for delivery in deliveries { act(on: delivery) }
            give(liveness: machine.gatheredForLiveness.take() ?? [], to: machine)
        }
        if !thread.backlog.isEmpty { awaitWork(thread, machine) }
    }

    /// What a slow thread takes at once, at most.
    private static let gatheredMax = 12

    private func awaitWork(_ thread: VirtualThread, _ machine: VirtualMachine) {
        queue.add(
            .unbusy(machine: machine.number, life: machine.life, thread.kind),
            at: max(now, thread.busyUntil))
    }
}
