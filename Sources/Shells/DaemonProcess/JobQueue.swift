/// Work that is handed over from anywhere and done side by side, beside the daemon's loop.
final class JobQueue: Sendable {
    typealias Job = @Sendable () async -> Void

    private let jobs: AsyncStream<Job>
    private let input: AsyncStream<Job>.Continuation

    init() { (jobs, input) = AsyncStream.makeStream() }

    /// Hands a job over and returns at once.
    func add(_ job: @escaping Job) { input.yield(job) }

    /// Does what was and will be handed over, until the task is cancelled.
    func run() async {
        await withDiscardingTaskGroup { group in
            for await job in jobs { group.addTask { await job() } }
        }
    }
}
