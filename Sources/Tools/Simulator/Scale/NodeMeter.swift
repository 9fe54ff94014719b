package import Base

/// What one simulated node has used.
package struct NodeUsage: Sendable {
    /// Real CPU time of its cores and of compression; TLS and system calls are not simulated.
    package var cpu: Span = .zero
    package var longestStep: Span = .zero
    package var messagesSent: Int = 0
}

/// Measures a node's steps by a real clock. Each then keeps its thread busy for as long in virtual
/// time, so a run with a meter does not repeat exactly.
struct NodeMeter {
    let cpuTime: () -> Span
    var usage: NodeUsage = NodeUsage()
}

extension VirtualMachine {
    /// Accounts for a step that began at that reading of the meter's clock.
    func chargeStep(of thread: VirtualThread, since start: Span?, at now: Instant) {
        guard let start, var meter else { return }
        let used: Span = meter.cpuTime() - start
        meter.usage.cpu = meter.usage.cpu + used
        meter.usage.longestStep = max(meter.usage.longestStep, used)
        self.meter = meter
        thread.busyUntil = max(thread.busyUntil, now + used)
    }

    /// Accounts for work on a step's effects, which follows the step.
    func chargeSending(since start: Span?, at now: Instant) {
        guard let start, var meter else { return }
        let used: Span = meter.cpuTime() - start
        meter.usage.cpu = meter.usage.cpu + used
        self.meter = meter
        livenessThread.busyUntil = max(livenessThread.busyUntil, now) + used
    }
}
