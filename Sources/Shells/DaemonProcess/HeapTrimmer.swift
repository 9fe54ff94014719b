import Base
import CMalloc
import Dispatch
import Foundation
import HostSystem

/// Returns freed memory to the kernel. By itself, glibc does so only at the end of a heap, and
/// the less readily the larger the blocks that it has seen.
enum HeapTrimmer {
    private static let period: DispatchTimeInterval = .seconds(5)
    /// The daemon's CPU time between trims: at least this, and so many times what the last took.
    private static let workMin: Span = .milliseconds(100)
    private static let workPerTrim: Int64 = 200
    /// A daemon that falls idle after it has freed much takes long to use that CPU time.
    private static let periodsMax: Int = 12
    /// Larger blocks are mapped one by one. Most list responses stay below it.
    private static let blockBytesMax: Int32 = 4 << 20
    private static let queue: DispatchQueue = DispatchQueue(label: "podmesh.heap")

    static func start() {
        mallopt(M_MMAP_THRESHOLD, blockBytesMax)
        mallopt(M_TRIM_THRESHOLD, blockBytesMax)
        trim(afterCPU: .zero)
    }

    private static func trim(afterCPU due: Span, periodsLeft: Int = periodsMax) {
        queue.asyncAfter(deadline: .now() + period) {
            guard cpuTime(CLOCK_PROCESS_CPUTIME_ID) >= due || periodsLeft <= 1 else {
                return trim(afterCPU: due, periodsLeft: periodsLeft - 1)
            }
            let start: Span = cpuTime(CLOCK_THREAD_CPUTIME_ID)
            // It holds the locks of all arenas in turn, also of the liveness thread's.
            _ = ThreadPriority.liveness.during { malloc_trim(0) }
            let cost: Span = cpuTime(CLOCK_THREAD_CPUTIME_ID) - start
            let work: Span = max(workMin, Span(nanoseconds: cost.nanoseconds * workPerTrim))
            trim(afterCPU: cpuTime(CLOCK_PROCESS_CPUTIME_ID) + work)
        }
    }

    private static func cpuTime(_ clock: clockid_t) -> Span {
        var time: timespec = timespec()
        clock_gettime(clock, &time)
        return Span(nanoseconds: Int64(time.tv_sec) * 1_000_000_000 + Int64(time.tv_nsec))
    }
}
