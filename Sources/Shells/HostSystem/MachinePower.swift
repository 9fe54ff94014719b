import Base
import Glibc

/// Whether the machine itself is going off, or only its daemon is told to end.
package enum MachinePower {
    /// Whoever switches a machine off without systemd says so by the signal that an init knows for
    /// a failing power supply. systemd ends its services with SIGTERM and can be asked.
    package static func isGoingOff(_ signal: Int32) async -> Bool {
        if signal == SIGPWR { return true }
        let state = try? await onBlockingThread {
            try SystemCommand.run("sh", ["-c", "systemctl is-system-running 2>/dev/null || :"])
        }
        return state?.hasBytePrefix("stopping") ?? false
    }
}
