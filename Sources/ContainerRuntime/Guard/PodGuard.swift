package import Base
import Foundation
import Glibc
import HostSystem
package import Kubelet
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

    /// When the guard ends which Pods, by UID, as an earlier daemon has told it.
    package var inheritedEnds: [String: Instant] {
        var ends: [String: Instant] = [:]
        for order in file.read() ?? [] {
            guard let name = order.cgroup.split(separator: "/").last else { continue }
            ends[String(name.trimmingPrefix("pod"))] = order.end
        }
        return ends
    }

    package mutating func watch(_ pods: [GuardedPod]) {
        do throws(ShellError) {
            if !hasFolder { hasFolder = mkdir(GuardFile.folder, 0o755) == 0 || errno == EEXIST }
            try file.write(pods.map { GuardFile.Order(end: $0.end, cgroup: $0.cgroup) })
            guard !pods.isEmpty, startedAt.map({ Instant.now - $0 > Self.startMax }) ?? true,
                try file.lock() != nil
            else { return }
            startedAt = .now
            try start()
        } catch {
            logger.error(
                """
                fencing guard not started: StatefulSet Pods will keep running if the daemon crashes
                """,
                metadata: ["error": "\(error)"])
        }
    }

    /// With none of this process' files: the data folder's lock and the ports must be free when the
    /// daemon has ended.
    private func start() throws(ShellError) {
        var files = posix_spawn_file_actions_t()
        posix_spawn_file_actions_init(&files)
        defer { posix_spawn_file_actions_destroy(&files) }
        for descriptor in 0...2 as ClosedRange<Int32> {
            posix_spawn_file_actions_addopen(&files, descriptor, "/dev/null", O_RDWR, 0)
        }
        for descriptor in try Folder.list("/proc/self/fd").compactMap(Int32.init)
        where descriptor > 2 {
            posix_spawn_file_actions_addclose(&files, descriptor)
        }

        // The daemon ignores SIGTERM, by which a machine that shuts down ends the guard.
        var attributes = posix_spawnattr_t()
        posix_spawnattr_init(&attributes)
        defer { posix_spawnattr_destroy(&attributes) }
        var (all, none) = (sigset_t(), sigset_t())
        sigfillset(&all)
        sigemptyset(&none)
        posix_spawnattr_setsigdefault(&attributes, &all)
        posix_spawnattr_setsigmask(&attributes, &none)
        let flags = POSIX_SPAWN_SETSIGDEF | POSIX_SPAWN_SETSIGMASK
        posix_spawnattr_setflags(&attributes, Int16(flags))

        var arguments: [UnsafeMutablePointer<CChar>?] = []
        for word in ["podmesh", "guard", file.path] { arguments.append(strdup(word)) }
        defer { for argument in arguments { free(argument) } }
        arguments.append(nil)
        let environment: [UnsafeMutablePointer<CChar>?] = [nil]
        var process: pid_t = 0
        let code = posix_spawn(
            &process, "/proc/self/exe", &files, &attributes, arguments, environment)
        guard code == 0 else { throw .system("start the fencing guard", code) }
        logger.debug("started the fencing guard", metadata: ["pid": "\(process)"])
        let child = process
        Thread.detachNewThread { waitpid(child, nil, 0) }
    }
}
