import Base
import PodLogs
import Testing

struct LogRetentionTests {
    private let day = Span.minutes(24 * 60)

    private func file(_ namespace: String, hour: Int64, megabytes: Int64 = 1) -> LogRetention.File {
        LogRetention.File(
            path: "\(namespace)\(hour)", namespace: namespace, bytes: megabytes << 20,
            keptAt: WallTime(seconds: hour * 3_600))
    }

    @Test func `a flood pushes out only its own namespace's logs, the oldest first`() {
        let files = [file("quiet", hour: 0, megabytes: 3)] + (1...10).map { file("loud", hour: $0) }
        #expect(
            LogRetention.excess(files, over: 9 << 20).map(\.path) == (1...4).map { "loud\($0)" })
        #expect(LogRetention.excess(files, over: 0).count == files.count)
    }

    @Test func `a file goes after its days`() {
        var retention = LogRetention(days: 7, megabytes: 1)
        let files = [file("a", hour: 0), file("a", hour: 2)]
        let expired = retention.expired(files, at: WallTime(seconds: 3_600) + day * 7, .zero)
        #expect(expired == [files[0]])
    }

    @Test func `a clock that jumps ahead removes nothing for a day`() {
        var retention = LogRetention(days: 7, megabytes: 1)
        let (files, ahead) = ([file("a", hour: 0)], WallTime(seconds: 0) + day * 90)
        let counts = [
            (ahead, 0), (ahead, 23), (WallTime(seconds: 9), 24), (ahead, 25), (ahead, 48),
            (ahead, 49),
        ].map { retention.expired(files, at: $0, .zero + .minutes($1 * 60)).count }
        #expect(counts == [0, 0, 0, 0, 0, 1])
    }
}
