import Base
import DaemonProcess
import Testing

@Suite struct TurnPacerTests {
    /// Which of twelve turns of 3 ms wait, when this much time lies between them.
    private func delayed(gap: Span) -> [Int] {
        var pacer = TurnPacer()
        var now = Instant.zero
        return (0..<12).filter { _ in
            let delay = pacer.takeDelay(at: now)
            pacer.noteTurn(from: now, to: now + .milliseconds(3))
            now = now + .milliseconds(3) + gap
            return delay != nil
        }
    }

    @Test func `turns without a gap pause every 10 ms`() {
        #expect(delayed(gap: .zero) == [4, 8])
    }

    @Test func `a loop that idles in between is never delayed`() {
        #expect(delayed(gap: .milliseconds(1)) == [])
    }
}
