import Foundation
import HostSystem
import Logging
package import NodeConfiguration

/// Restarts the node's own containerd once its program has been replaced, by a package or by hand.
///
/// containerd starts the shims that are installed now, and cannot talk to those of a later release.
/// Its package restarts only the system's instance. Containers outlive the restart.
package struct ContainerdUpgrades {
    /// Tells a file from its replacement, and from itself while it is still being written.
    private struct Stamp: Equatable {
        let numbers: [Int]

        init?(of path: String?) {
            var status: stat = stat()
            guard let path, stat(path, &status) == 0 else { return nil }
            numbers = [
                Int(truncatingIfNeeded: status.st_dev), Int(truncatingIfNeeded: status.st_ino),
                status.st_size,
            ]
        }
    }

    private static let periodSeconds: UInt32 = 5

    private let node: MachineConfiguration
    private let logger: Logger
    private let problems: ProblemLog
    /// The installed program at the last look.
    private var seen: Stamp?
    /// The installed program that needs no further restart.
    private var settled: Stamp?

    /// Watches for as long as this process runs.
    package static func watch(_ node: MachineConfiguration) {
        guard node.hasOwnContainerd else { return }
        Thread.detachNewThread {
            let logger: Logger = Logger(label: "podmesh") {
                StreamLogHandler.standardError(label: $0)
            }
            var upgrades: Self = Self(node: node, logger: logger, problems: ProblemLog(logger))
            while true {
                sleep(periodSeconds)
                upgrades.look()
            }
        }
    }

    private mutating func look() {
        let installed: Stamp? = Stamp(of: Programs.path(of: "containerd"))
        defer { seen = installed }
        let services: NodeServices = NodeServices(configuration: node)
        // One period is left for the installation of the other files.
        guard installed != nil, installed == seen, installed != settled,
            let process = services.runtimeProcess, let running = Stamp(of: "/proc/\(process)/exe")
        else { return }
        guard running != installed else {
            settled = installed
            return
        }
        do {
            // The old program is better than none.
            try SystemCommand.run("containerd", ["--version"])
            _ = try OwnContainerd.files(for: node)
            _ = try ProxyEnvironment(lastValidOf: node)
            logger.info("restarting containerd, whose program has been replaced")
            // Without systemd, the containers would inherit the daemon's priority from this thread.
            ThreadPriority.host.apply()
            try services.restartRuntime()
            settled = installed
        } catch {
            problems.report(["cannot restart containerd, whose program has been replaced: \(error)"]
            )
        }
    }
}
