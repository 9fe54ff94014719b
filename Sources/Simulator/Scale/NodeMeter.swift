package import Base

/// What one simulated node has used.
package struct NodeUsage: Sendable {
    /// Real CPU time of its cores; the shell's work, such as TLS, is not simulated.
    package var cpu: Span = .zero
    package var longestStep: Span = .zero
    /// Of Raft and gossip, without the headers of TLS, TCP and UDP.
    package var bytesSent: Int = 0
    package var messagesSent: Int = 0

    mutating func noteSent(_ bytes: [UInt8]) {
        bytesSent += bytes.count
        messagesSent += 1
    }
}

/// Measures a node's steps by a real clock. Each then keeps the node busy for as long in virtual
/// time, so a run with a meter does not repeat exactly.
struct NodeMeter {
    let cpuTime: () -> Span
    var usage: NodeUsage = NodeUsage()
}

extension VirtualMachine {
    /// Accounts for a step that began at that reading of the meter's clock.
    func chargeStep(since start: Span?, at now: Instant) {
        guard let start, var meter else { return }
        let used: Span = meter.cpuTime() - start
        meter.usage.cpu = meter.usage.cpu + used
        meter.usage.longestStep = max(meter.usage.longestStep, used)
        self.meter = meter
        busyUntil = max(busyUntil, now + used)
    }
}
