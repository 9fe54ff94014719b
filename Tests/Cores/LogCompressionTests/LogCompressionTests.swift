import Base
import LogCompression
import Raft
import Store
import Testing

@Suite struct LogCompressionTests {
    /// Both ends of a connection.
    private struct Connection {
        var window = LogWindow()
        let decompressor = LogDecompressor()

        /// Returns the frame's size, after checking that the entries arrive unchanged.
        @discardableResult
        mutating func send(_ entries: [RaftEntry], by compressor: LogCompressor) throws -> Int {
            let append = LogCompressionTests.append(entries)
            let frame = compressor.frame(of: append, for: &window)
            #expect(try decompressor.message(in: frame) == .append(append))
            return frame.count
        }
    }

    private let compressor = LogCompressor()

    private static func append(_ entries: [RaftEntry]) -> RaftAppend {
        RaftAppend(term: 9, previousIndex: 0, previousTerm: 0, entries: entries, commit: 0)
    }

    /// Bytes that only their own repetition can compress.
    private func noise(_ count: Int, seed: UInt64 = 1) -> [UInt8] {
        var random = Random(seed: seed)
        return (0..<count).map { _ in UInt8(random.below(256)) }
    }

    private func entry(
        _ index: Int, term: UInt64 = 1, _ resource: String = "pods", _ bytes: [UInt8]? = nil
    ) throws -> RaftEntry {
        let origin = try #require(MachineName("node-1"))
        let key = Key(group: "", resource: resource, name: "object-\(index)")
        let transaction = Transaction(
            id: CommandID(origin: origin, epoch: term, sequence: UInt64(index)), preconditions: [],
            operations: [.put(key, bytes ?? noise(2_000))])
        return RaftEntry(index: UInt64(index), term: term, payload: .command(transaction.encode()))
    }

    @Test func `an object that resembles an earlier one costs a few bytes on every connection`()
        throws
    {
        var connections = [Connection(), Connection()]
        for index in 1...5 {
            let sizes = try (0..<2).map { try connections[$0].send([entry(index)], by: compressor) }
            #expect(sizes[0] == sizes[1])
            #expect(index == 1 ? sizes[0] > 2_000 : sizes[0] < 100)
        }
    }

    @Test func `a connection that enters late is compressed once it has 32 KiB`() throws {
        var (first, late) = (Connection(), Connection())
        try first.send((1...10).map { try entry($0) }, by: compressor)
        let sizes = try (11...30).map { try late.send([entry($0)], by: compressor) }
        #expect(sizes.map { $0 > 2_000 } == (0..<20).map { $0 < 17 })
    }

    @Test func `a member that is far behind does not cost the others their window`() throws {
        var (current, behind) = (Connection(), Connection())
        try current.send([entry(100)], by: compressor)
        #expect(try behind.send([entry(5), entry(6)], by: compressor) > 4_000)
        #expect(try current.send([entry(101)], by: compressor) < 100)
    }

    @Test(arguments: ["secrets", "keyrings"])
    func `no frame's size tells whether a guess of a secret was right`(resource: String) throws {
        func sizes(secret: [UInt8]) throws -> [Int] {
            let compressor = LogCompressor()
            var connection = Connection()
            let guess = noise(64, seed: 7)
            return try [
                entry(1, "configmaps", guess), entry(2, resource, secret),
                entry(3, "configmaps", guess),
                entry(4, resource, secret + secret),
                entry(5, "configmaps", noise(64, seed: 8)),
            ].map { try connection.send([$0], by: compressor) }
        }
        let wrong = try sizes(secret: noise(64, seed: 9))
        #expect(try sizes(secret: noise(64, seed: 7)) == wrong, "guessed before")
        #expect(try sizes(secret: noise(64, seed: 8)) == wrong, "guessed afterwards")
    }

    @Test func `a frame is rejected when the one before it was lost`() throws {
        var connection = Connection()
        try connection.send([entry(1, "pods", noise(4_000, seed: 2))], by: compressor)
        _ = compressor.frame(of: Self.append([try entry(2)]), for: &connection.window)
        let frame = compressor.frame(of: Self.append([try entry(3)]), for: &connection.window)
        #expect(throws: DecodeError.self) { try connection.decompressor.message(in: frame) }
    }

    @Test func `a frame that would inflate beyond the largest message is rejected`() throws {
        let zeros = [UInt8](repeating: 0, count: 60_000)
        var connection = Connection()
        let frame = compressor.frame(
            of: Self.append(try (1...300).map { try entry($0, "pods", zeros) }),
            for: &connection.window)
        #expect(frame.count < 100_000)
        #expect(throws: DecodeError.self) { try connection.decompressor.message(in: frame) }
    }

    @Test func `messages of older versions are read on the same connection`() throws {
        var connection = Connection()
        try connection.send([entry(1)], by: compressor)
        let plain = RaftMessage.append(Self.append([try entry(2)]))
        #expect(try connection.decompressor.message(in: RaftCodec.encode(plain)) == plain)
        #expect(try connection.send([entry(2)], by: compressor) < 100)
    }

    @Test func `entries beyond the cache are forgotten, and still arrive`() throws {
        var (first, late) = (Connection(), Connection())
        for index in 1...80 {
            let bytes = noise(60_000, seed: UInt64(index))
            try first.send([entry(index, "pods", bytes)], by: compressor)
        }
        try late.send([entry(1, "pods", noise(60_000))], by: compressor)
    }

    @Test(arguments: 0..<10 as Range<UInt64>)
    func `entries arrive unchanged through new terms, repetitions, drops and reconnections`(
        seed: UInt64
    ) throws {
        var random = Random(seed: seed)
        var connections = [Connection(), Connection(), Connection()]
        var next = [0, 0, 0]
        var (log, term): ([RaftEntry], UInt64) = ([], 1)
        let parts = (0..<8).map { noise(700, seed: $0) }
        for _ in 0..<400 {
            if random.chance(0.02) {
                term += 1
                log.removeLast(random.below(min(log.count, 5) + 1))
                log.append(RaftEntry(index: UInt64(log.count + 1), term: term, payload: .noop))
            }
            let count = random.chance(0.02) ? 100 : random.below(6)
            let bytes = (0..<count).flatMap { _ in parts[random.below(parts.count)] }
            let resource = random.chance(0.1) ? "secrets" : "pods"
            log.append(try entry(log.count + 1, term: term, resource, bytes))
            let peer = random.below(3)
            if random.chance(0.03) { connections[peer] = Connection() }
            if random.chance(0.03) || next[peer] > log.count {
                next[peer] = random.below(log.count)
            }
            let entries = Array(log[next[peer]...].prefix(20))
            next[peer] += entries.count
            guard random.chance(0.03) else {
                try connections[peer].send(entries, by: compressor)
                continue
            }
            _ = compressor.frame(of: Self.append(entries), for: &connections[peer].window)
            connections[peer].window = LogWindow()
        }
    }
}
