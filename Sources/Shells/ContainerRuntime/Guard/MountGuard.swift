import Base
import Foundation
import Glibc
package import HostSystem
package import Leases
package import Logging

/// The daemon's side of ``WatchdogProcess``: tells it what to guard, and starts one when there is
/// none. One that an earlier daemon started is as good.
package struct MountGuard {
    private let file: GuardFile
    /// Empty on a node without a watchdog.
    private let device: String
    private let logger: Logger
    private var startedAt: Instant?
    /// The last orders may have left the watchdog armed.
    private var hadMounts: Bool = false

    /// How long a process may need until it holds the lock.
    private static let startMax: Span = .seconds(1)

    package init(dataDirectory: String, device: String, logger: Logger) {
        file = GuardFile(watchdogOf: dataDirectory)
        self.device = device
        self.logger = logger
    }

    /// Throws when the device is of no use. Without one, withdraws an earlier daemon's orders,
    /// which nobody would renew.
    package mutating func prepare() throws(ShellError) {
        hadMounts = file.read()?.isEmpty == false
        guard !device.isEmpty else { return hadMounts ? try file.write([]) : () }
        mkdir(GuardFile.folder, 0o755)
        guard try file.lock() != nil else { return }
        try WatchdogDevice.check(device)
        if hadMounts { try start() }
    }

    /// When the watchdog lets which mounts reset the machine, as an earlier daemon has told it.
    package var inheritedDeadlines: [GuardDeadline] {
        (file.read() ?? []).map { GuardDeadline(id: $0.path, path: $0.path, end: $0.end) }
    }

    package mutating func watch(_ mounts: [GuardDeadline]) -> GuardResult {
        guard hadMounts || !mounts.isEmpty else { return GuardResult(deadlines: []) }
        do throws(ShellError) {
            try file.write(mounts.map { GuardFile.Order(end: $0.end, path: $0.path) })
            hadMounts = !mounts.isEmpty
            if startedAt.map({ Instant.now - $0 > Self.startMax }) ?? true, try file.lock() != nil {
                try start()
            }
            return GuardResult(deadlines: mounts)
        } catch {
            return GuardResult(deadlines: nil, problem: error.description)
        }
    }

    private mutating func start() throws(ShellError) {
        let process: pid_t = try DetachedProcess.start(
            "/proc/self/exe", [GuardProcess.name, "guard", "--watchdog", device, file.path],
            environment: [])
        startedAt = .now
        Thread.detachNewThread { [logger, device] in
            var status: Int32 = 0
            guard waitpid(process, &status, 0) == process, status != 0 else { return }
            logger.error(
                "the watchdog's process failed; check that no other program uses the device",
                metadata: ["device": "\(device)", "status": "\(status)"])
        }
    }
}
