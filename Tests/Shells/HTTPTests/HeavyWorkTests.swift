import HTTP
import NIOConcurrencyHelpers
import NIOPosix
import Testing

@Suite("Work away from the event loops")
struct HeavyWorkTests {
    @Test func `clients take turns, and one of them cannot fill the queue`() async throws {
        let threads = NIOThreadPool(numberOfThreads: 1)
        threads.start()
        let work = HeavyWork<String>(on: threads, bytesMax: 120)
        let gate = ConditionLock(value: false)
        let (done, report) = AsyncStream.makeStream(of: String.self)
        let taken = ["a1", "a2", "a3", "a4", "b1", "b2"].map { name in
            work.submit(holding: 10, for: String(name.prefix(1))) {
                gate.lock(whenValue: true)
                gate.unlock()
                report.yield(name)
            }
        }
        #expect(taken == [true, true, true, false, true, true])
        gate.lock()
        gate.unlock(withValue: true)
        var order: [String] = []
        for await name in done.prefix(5) { order.append(name) }
        #expect(order == ["a1", "b1", "a2", "b2", "a3"])
        try await threads.shutdownGracefully()
    }
}
