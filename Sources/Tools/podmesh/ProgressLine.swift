import Foundation

/// Shows how far each step of a command has come: in place on a terminal, and else in a few lines.
final class ProgressLine: @unchecked Sendable {
    private let isTerminal: Bool = isatty(STDERR_FILENO) == 1
    private let lock: NSLock = NSLock()
    private var (step, text, shown): (String, String, String) = ("", "", "")
    private var shownAt: ContinuousClock.Instant = .now

    @Sendable func show(_ step: String, _ bytes: Int64, of total: Int64?) {
        func megabytes(_ bytes: Int64) -> String { String(format: "%.1f", Double(bytes) / 1e6) }
        lock.withLock {
            let isNew: Bool = step != self.step
            if isNew { finishStep() }
            let whole: String = total.map { " of \(megabytes($0))" } ?? ""
            (self.step, text) = (
                step, bytes >= 50_000 ? "\(step): \(megabytes(bytes))\(whole) MB" : step
            )
            let pause: Duration = isTerminal ? .milliseconds(100) : .seconds(2)
            if isNew || shownAt + pause < .now { write() }
        }
    }

    func end() { lock.withLock { finishStep() } }

    private func write() {
        guard text != shown else { return }
        remark(isTerminal ? "\r\(text)\u{1B}[K" : "\(text)\n")
        (shown, shownAt) = (text, .now)
    }

    private func finishStep() {
        guard !step.isEmpty else { return }
        write()
        if isTerminal { remark("\n") }
        step = ""
    }
}
