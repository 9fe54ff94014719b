import Glibc
import NIOPosix

/// Runs work that blocks (files, mounts) on a thread pool made for it, so that it holds up
/// neither an event loop nor a task's thread.
package func onBlockingThread<Result: Sendable>(
    _ work: @escaping @Sendable () throws -> Result
) async throws -> Result {
    try await NIOThreadPool.singleton.runIfActive(work)
}

/// The same on a thread of its own, for folders that containers and operators name: one of a server
/// that is dead holds its thread for as long as it likes.
package func onThreadOfItsOwn<Value: Sendable>(
    _ work: @escaping @Sendable () throws -> Value
) async throws -> Value {
    try await withCheckedThrowingContinuation { continuation in
        do {
            try startThread { continuation.resume(with: Result { try work() }) }
        } catch {
            continuation.resume(throwing: error)
        }
    }
}

/// Runs work on a new thread; throws when there is none left, which `Thread` would not say.
package func startThread(_ work: @escaping @Sendable () -> Void) throws {
    let job = Unmanaged.passRetained(ThreadJob(work))
    var thread = pthread_t()
    let code = pthread_create(&thread, nil, { argument in
        pthread_detach(pthread_self())
        Unmanaged<ThreadJob>.fromOpaque(argument!).takeRetainedValue().run()
        return nil
    }, job.toOpaque())
    if code != 0 {
        job.release()
        throw SystemError("start a thread", errno: code)
    }
}

private final class ThreadJob: Sendable {
    let run: @Sendable () -> Void

    init(_ run: @escaping @Sendable () -> Void) { self.run = run }
}
