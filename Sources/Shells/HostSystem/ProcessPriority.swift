import Base
import Glibc
package import Logging
import Synchronization

/// Keeps CPU and memory for the daemon when Pods or the container runtime want all of them. A
/// starved daemon misses probes and heartbeats, and its node is taken for failed.
package enum ProcessPriority {
    /// The kubelet's score in Kubernetes: below that of every Pod.
    private static let oomScoreAdjustment: Int = -999
    /// `MCL_ONFAULT` (mlockall(2)): lock pages only once they are touched.
    private static let lockOnFault: Int32 = 4

    /// Does as much as the daemon's capabilities allow, and logs the rest.
    ///
    /// - Parameter niceness: zero leaves the CPU priority as it is.
    package static func raise(niceness: Int, _ logger: Logger) {
        func attempt(_ protection: String, _ work: () throws -> Void) {
            do {
                try work()
            } catch {
                logger.info("running without \(protection)", metadata: ["error": "\(error)"])
            }
        }
        attempt("CPU priority") { if niceness != 0 { try renice(to: niceness) } }
        attempt("protection from the OOM killer", lowerOOMScore)
        attempt("locked memory", lockMemory)
    }

    private static func renice(to niceness: Int) throws {
        ThreadPriority.daemonNiceness.store(niceness, ordering: .relaxed)
        for thread in try FileTree.entries(of: "/proc/self/task").compactMap({ id_t($0) }) {
            guard ThreadPriority.set(niceness, of: thread) || errno == ESRCH else {
                throw SystemError("set the nice value")
            }
        }
    }

    private static func lowerOOMScore() throws {
        let file = open("/proc/self/oom_score_adj", O_WRONLY | O_CLOEXEC)
        guard file >= 0 else { throw SystemError("open oom_score_adj") }
        defer { close(file) }
        let text = Array("\(oomScoreAdjustment)".utf8)
        guard write(file, text, text.count) == text.count else {
            throw SystemError("set oom_score_adj")
        }
    }

    /// The program's first segment has 4 MB of relocations, which only the loader has read. What
    /// else is needed of it comes back from the page cache.
    private static func releaseHeaders() {
        let program: String? = FileTree.target(of: "/proc/self/exe")
        let maps: String = (try? SystemFile.text(of: "/proc/self/maps")) ?? ""
        guard let program,
            let line = maps.splitBytes(separator: "\n").first(where: { $0.hasByteSuffix(program) }),
            line.containsBytes(" r--p 00000000 ")
        else { return }
        let ends: [UInt] = line.prefix(beforeByte: " ").splitBytes(separator: "-")
            .compactMap { UInt($0, radix: 16) }
        guard ends.count == 2 else { return }
        madvise(UnsafeMutableRawPointer(bitPattern: ends[0]), Int(ends[1] - ends[0]), MADV_DONTNEED)
    }

    /// The program's code is always locked: under pressure the kernel drops it like any cached
    /// file. The heap is locked only where there is swap, as malloc cannot trim locked arenas.
    private static func lockMemory() throws {
        releaseHeaders()
        let hasSwap = (try? SystemFile.text(of: "/proc/swaps"))?.contains("\n/") ?? false
        guard mlockall(MCL_CURRENT | lockOnFault | (hasSwap ? MCL_FUTURE : 0)) == 0 else {
            throw SystemError("mlockall")
        }
    }
}
