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
        let script: String = """
            kill -s PWR $0; while kill -0 $0 2>/dev/null; do sleep 0.1; done
            words=$(reboot 2>&1) && exit
            mkdir -p /run/podmesh; echo "$words" | tee \(failurePath)
            exec podmesh "$@"
            """
        try DetachedProcess.start(
            "/bin/sh", ["sh", "-c", script, "\(getpid())"] + CommandLine.arguments.dropFirst(),
            environment: ProcessInfo.processInfo.environment.map { "\($0)=\($1)" },
            log: "/var/log/podmesh.log")
    }

    private static let failurePath: String = "/run/podmesh/reboot-failure"

    /// For the daemon that is started when the program `reboot` has failed.
    package static func takeRebootFailure() -> String? {
        guard let words = try? SystemFile.text(of: failurePath) else { return nil }
        unlink(failurePath)
        return "the program \"reboot\" has failed: \(words.prefix(beforeByte: "\n"))"
    }
}
