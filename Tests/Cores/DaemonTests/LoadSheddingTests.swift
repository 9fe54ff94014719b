import APIServer
import Base
import Daemon
import Testing

@Suite struct LoadSheddingTests {
    @Test func `a client's jobs run one at a time, in order, within a quarter of the bytes`() {
        var queue = HeavyWorkQueue<String, Int>(bytesMax: 120)
        let verdicts = (1...4).map { queue.submit($0, holding: 9 + $0, for: "a") }
        #expect(verdicts == [.run, .queued, .queued, .rejected])
        #expect(queue.finish(for: "a") == 2)
        #expect(queue.bytes == 23)
        #expect(queue.submit(5, holding: 1, for: "a") == .queued)
        #expect((0..<4).map { _ in queue.finish(for: "a") } == [3, 5, nil, nil])
        #expect(queue.bytes == 0)
        #expect(queue.submit(6, holding: 1, for: "a") == .run)
    }

    @Test func `a job of any size gets through, and a full queue rejects every client`() {
        var queue = HeavyWorkQueue<String, Int>(bytesMax: 120)
        #expect(queue.submit(1, holding: 1_000, for: "a") == .run)
        #expect(queue.submit(2, holding: 1, for: "b") == .rejected)
        #expect(queue.finish(for: "a") == nil)
        #expect(queue.submit(2, holding: 1, for: "b") == .run)
    }

    @Test(arguments: ["admin", "alice"])
    func `a quiet client's job is next, whoever shares its name`(user: String) throws {
        typealias Queue = FairShareQueue<Int>
        var queue = Queue()
        for number in 1...32 {
            queue.add(number, for: Queue.Client(user: Array("admin".utf8), connection: number))
        }
        var counts: [Int: Int] = [:]
        for turn in 1...640 {
            let isQuiet = turn > 32 && turn % 5 == 0
            if isQuiet { queue.add(0, for: Queue.Client(user: Array(user.utf8), connection: 0)) }
            let taken = queue.next()
            let (job, client) = try #require(taken)
            #expect((job == 0) == isQuiet)
            queue.charge(.milliseconds(job == 0 ? 1 : 200), to: client)
            if job != 0 { queue.add(job, for: client) }
            counts[job, default: 0] += 1
        }
        #expect((1...32).allSatisfy { (15...18).contains(counts[$0] ?? 0) })
    }

    @Test func `a user gains no time by opening connections`() throws {
        typealias Queue = FairShareQueue<String>
        var queue = Queue()
        for number in 1...100 { queue.add("many", for: .init(user: [1], connection: number)) }
        for _ in 1...100 { queue.add("one", for: .init(user: [2], connection: 0)) }
        var count = 0
        for _ in 1...100 {
            let taken = queue.next()
            let (job, client) = try #require(taken)
            queue.charge(.milliseconds(10), to: client)
            if job == "one" { count += 1 }
        }
        #expect(count == 50)
    }

    @Test func `the oldest reservations are evicted until a quarter is free`() {
        var ledger = MemoryLedger(limit: 800)
        let reservations: [MemoryLedger.Reservation] = (0..<9).map { _ in ledger.reserve() }
        let evicted = reservations.map { ledger.grow($0, by: 10_000) }
        #expect(evicted == Array(repeating: [], count: 8) + [Array(reservations[..<3])])
        #expect(ledger.bytes == 600)
        #expect(ledger.grow(reservations[0], by: 50) == [])
        #expect(ledger.bytes == 600)
        for reservation in reservations { ledger.release(reservation) }
        #expect(ledger.bytes == 0)
    }
}
