import Base
import Leases
import Liveness
import Raft
import Testing

@Suite struct MailboxTests {
    private var mailbox = LivenessMailbox(LivenessLimits())

    @Test mutating func `a backlog is applied in slices, and a contact stays behind it`() {
        let command = RaftEntryPayload.command(Array(repeating: 0, count: 100_000))
        mailbox.post(.apply((1...200).map { RaftEntry(index: $0, term: 1, payload: command) }))
        mailbox.post(.contact(.zero, tenure: 1))
        var (indexes, turns, hasContact): ([UInt64], Int, Bool) = ([], 0, false)
        while mailbox.hasNews {
            turns += 1
            for news in mailbox.takeNews() {
                #expect(!hasContact)
                if case .apply(let entries) = news { indexes += entries.map(\.index) }
                if case .contact = news { hasContact = true }
            }
        }
        #expect(indexes == Array(1...200) && hasContact)
        #expect((10...11).contains(turns))
    }

    @Test mutating func `only the newest leases are delivered, ahead of the rest`() {
        var report = LeaseReport()
        for second in 1...3 as ClosedRange<Int64> {
            mailbox.post(.ping)
            report.contact = .zero + .seconds(second)
            mailbox.post(.leases(report))
        }
        let news = mailbox.takeNews()
        #expect(news.count == 4)
        #expect(news.first.map { if case .leases(report) = $0 { true } else { false } } == true)
    }

    @Test mutating func `a worker's flood displaces no other worker's frames`() throws {
        let (loud, quiet) = (try #require(MachineName("loud")), try #require(MachineName("quiet")))
        let frame = [UInt8](repeating: 70, count: 1 << 20)
        for _ in 0..<1_000 { mailbox.post(.feed(from: loud, isWorker: true, frame: frame)) }
        mailbox.post(.feed(from: quiet, isWorker: true, frame: frame))
        var counts: [MachineName: Int] = [:]
        while mailbox.hasNews {
            for case .feed(let from, _, _) in mailbox.takeNews() { counts[from, default: 0] += 1 }
        }
        #expect(counts == [loud: 16, quiet: 1])
        mailbox.post(.feed(from: loud, isWorker: true, frame: frame))
        #expect(mailbox.hasNews)
    }

    @Test mutating func `large proposals reach Raft a few at a time, in order`() {
        let bytes = [UInt8](repeating: 0, count: 900_000)
        let proposals = (1...9).map { RaftProposal(ticket: Ticket($0), bytes: bytes) }
        mailbox.post(.raft(.proposeAll(proposals), term: 3))
        var turns: [[UInt64]] = []
        while mailbox.hasRequests {
            for case .raft(.proposeAll(let part), term: 3) in mailbox.takeRequests() {
                turns.append(part.map(\.ticket.number))
            }
        }
        #expect(turns == [[1, 2], [3, 4], [5, 6], [7, 8], [9]])
    }
}
