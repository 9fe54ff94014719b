import Daemon
import Gossip
import Testing

@Suite struct RowReviewTests {
    @Test func `each step checks one page, and the last yields all rows that differ`() {
        var review = RowReview()
        review.begin((0..<10).map { .pod("default", "\($0)") })
        var steps: [(checked: Int, names: [String])] = []
        while !review.isDone {
            var checked = 0
            let keys = review.checkPage(limit: 4) {
                checked += 1
                return ["0", "9"].contains($0.name)
            }
            steps.append((checked, keys.map(\.name).sorted()))
        }
        #expect(steps.map(\.checked) == [4, 4, 2])
        #expect(steps.map(\.names) == [[], [], ["0", "9"]])
    }
}
