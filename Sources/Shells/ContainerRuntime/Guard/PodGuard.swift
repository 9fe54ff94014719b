import Base
import Foundation
import Glibc
import HostSystem
package import Leases
package import Logging

/// The daemon's side of the guard: tells it what to end, and starts one when there is none. One
/// that an earlier daemon started is as good.
package struct PodGuard {
    private let file: GuardFile
    private let logger: Logger
    private var hasFolder = false
    private var startedAt: Instant?

    /// How long a guard may need until it holds the lock.
    private static let startMax = Span.seconds(1)

    package init(dataDirectory: String, logger: Logger) {
        file = GuardFile(dataDirectory: dataDirectory)
        self.logger = logger
    }

    /// When the guard ends which Pods, as an earlier daemon has told it.
    package var inheritedDeadlines: [GuardDeadline] {
        (file.read() ?? []).map { order in
            let name: Substring = order.path.splitBytes(separator: "/").last ?? ""
            return GuardDeadline(
                id: String(name.trimmingPrefix("pod")), path: order.path, end: order.end)
        }
    }

    package mutating func watch(_ pods: [GuardDeadline]) -> GuardResult {
        var written: [GuardDeadline]?
        do throws(ShellError) {
            if !hasFolder { hasFolder = mkdir(GuardFile.folder, 0o755) == 0 || errno == EEXIST }
            try file.write(pods.map { GuardFile.Order(end: $0.end, path: $0.path) })
            written = pods
            if !pods.isEmpty, startedAt.map({ Instant.now - $0 > Self.startMax }) ?? true,
                try file.lock() != nil
            {
                try start()
                startedAt = .now
            }
            return GuardResult(deadlines: pods)
        } catch {
            return GuardResult(deadlines: written, problem: error.description)
        }
    }

    private func start() throws(ShellError) {
        let process: pid_t = try DetachedProcess.start(
            "/proc/self/exe", [GuardProcess.name, "guard", file.path], environment: [])
        logger.debug("started the fencing guard", metadata: ["pid": "\(process)"])
        Thread.detachNewThread { waitpid(process, nil, 0) }
    }
}
