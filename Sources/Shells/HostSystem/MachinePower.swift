import Base
import Foundation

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

    package static var rebootProblem: String? {
        Systemd.isRunning || Programs.path(of: "reboot") != nil
            ? nil : "it has neither systemd nor the program \"reboot\""
    }

    /// For the daemon, whose Pods are stopped first.
    package static func reboot() throws(ShellError) {
        guard !Systemd.isRunning else {
            try SystemCommand.run("systemctl", ["reboot"])
            return
        }
        let script: String = "kill -s PWR $0; while kill -0 $0; do sleep 0.1; done; exec reboot"
        try DetachedProcess.start(
            "/bin/sh", ["sh", "-c", script, "\(getpid())"],
            environment: ProcessInfo.processInfo.environment.map { "\($0)=\($1)" })
    }
}
