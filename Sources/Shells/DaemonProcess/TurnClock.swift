import Base
import HostSystem
import NIOCore

/// Schedules the turns of a core on its event loop: one for all inputs that arrive together, and
/// one at its deadline. Confined to that loop.
final class TurnClock {
    private let pacer: TurnPacer
    private let eventLoop: any EventLoop
    private let turn: () -> Void
    private let onDeadline: () -> Void
    private var isTurnDue: Bool = false
    private var deadline: Instant?
    private var timer: (task: Scheduled<Void>, time: Instant)?

    init(
        _ pacer: TurnPacer, on eventLoop: any EventLoop, turn: @escaping () -> Void,
        onDeadline: @escaping () -> Void
    ) {
        (self.pacer, self.eventLoop) = (pacer, eventLoop)
        (self.turn, self.onDeadline) = (turn, onDeadline)
    }

    func requestTurn() {
        guard !exchange(&isTurnDue, with: true) else { return }
        let clock: NIOLoopBound<TurnClock> = NIOLoopBound(self, eventLoop: eventLoop)
        pacer.schedule {
            clock.value.isTurnDue = false
            clock.value.turn()
        }
    }

    func endTurn(from start: Instant, deadline: Instant?) {
        let now: Instant = .now
        pacer.noteTurn(from: start, to: now)
        self.deadline = deadline
        arm(at: now)
    }

    private func arm(at now: Instant) {
        guard let deadline, timer.map({ deadline < $0.time }) ?? true else { return }
        timer?.task.cancel()
        let delay: TimeAmount = .nanoseconds(max(0, (deadline - now).nanoseconds))
        timer = (eventLoop.assumeIsolated().scheduleTask(in: delay) { self.wake() }, deadline)
    }

    private func wake() {
        timer = nil
        let now: Instant = .now
        // Most deadlines have moved on by then, as that of an election does with each heartbeat.
        guard let deadline, deadline <= now else { return arm(at: now) }
        onDeadline()
    }
}
