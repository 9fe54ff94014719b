import Glibc
import Synchronization

/// The CPU priorities of the daemon's threads. On Linux each thread has a nice value of its own,
/// which new threads and child processes inherit.
///
/// A thread far below the busy ones starves, and with it all that wait for its locks, such as
/// those of malloc.
package enum ThreadPriority: Sendable {
    /// For a thread of its own, whose work or children must not have the daemon's priority.
    case host
    case daemon
    case stateLoop
    /// A hundred Pods that stop at once are a hundred runnable processes, and outweigh nice -10.
    case liveness

    /// Zero leaves the priorities as they are.
    static let daemonNiceness: Atomic<Int> = Atomic(0)

    /// Gives it to the calling thread.
    package func apply() {
        let base: Int = Self.daemonNiceness.load(ordering: .relaxed)
        guard base != 0 || self == .host else { return }
        let niceness: Int =
            switch self {
            case .host: 0
            case .daemon: base
            case .stateLoop: min(base, 3 * base / 2)
            case .liveness: min(base, 2 * base)
            }
        // The kernel clamps the value, and `ProcessPriority` has logged a missing capability.
        _ = Self.set(niceness, of: 0)
    }

    /// Lends it to a thread of a dispatch queue.
    package func during<Result>(_ work: () -> Result) -> Result {
        apply()
        defer { Self.daemon.apply() }
        return work()
    }

    /// `PRIO_PROCESS` names one thread, and zero the calling one (setpriority(2)).
    static func set(_ niceness: Int, of thread: id_t) -> Bool {
        ofLibc(Int32(PRIO_PROCESS.rawValue), thread, Int32(niceness)) == 0
    }

    private typealias SetPriority = @convention(c) (Int32, id_t, Int32) -> Int32

    /// The handle is `RTLD_NEXT`.
    private static let ofLibc: SetPriority = unsafeBitCast(
        dlsym(UnsafeMutableRawPointer(bitPattern: -1), "setpriority"), to: SetPriority.self)
}

/// Takes the place of libc's `setpriority` in the whole program. libdispatch calls that on each new
/// thread of its pools, which run all queues and tasks, to set a nice value near zero
/// (swiftlang/swift-corelibs-libdispatch#842). It has no option to leave that out.
@_cdecl("setpriority")
public func adoptPoolThread(_: Int32, _: UInt32, _: Int32) -> Int32 {
    ThreadPriority.daemon.apply()
    return 0
}
