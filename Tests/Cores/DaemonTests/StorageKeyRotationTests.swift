import Daemon
import Identity
import Testing

@Suite struct StorageKeyRotationTests {
    private typealias Step = StorageKeyRotation.Step

    /// The steps from `first` on, when all but the one at index `failing` succeed.
    private func steps(
        from first: Step?, of rotation: inout StorageKeyRotation, failing: Int? = nil
    ) -> [Step] {
        var steps: [Step] = []
        var next: Step? = first
        while let step = next {
            next = rotation.finishStep(succeeded: steps.count != failing)
            steps.append(step)
        }
        return steps
    }

    @Test func `a start makes a missing key and completes an interrupted rotation`() {
        let expected: [[Step]] = [
            [.addKey, .reencrypt], [.reencrypt], [.reencrypt, .dropOldKeys],
        ]
        for (count, wanted) in expected.enumerated() {
            var rotation = StorageKeyRotation(keyCount: count)
            #expect(steps(from: rotation.start(), of: &rotation) == wanted)
        }
    }

    @Test(arguments: 0..<3)
    func `a failed step ends the rotation, and the next one is complete`(failing: Int) {
        let all: [Step] = [.addKey, .reencrypt, .dropOldKeys]
        var rotation = StorageKeyRotation(keyCount: 1)
        let done: [Step] = steps(from: rotation.rotate(), of: &rotation, failing: failing)
        #expect(done == Array(all[...failing]))
        #expect(steps(from: rotation.rotate(), of: &rotation) == all)
    }

    @Test func `requests during a rotation become one more rotation after it`() {
        let all: [Step] = [.addKey, .reencrypt, .dropOldKeys]
        var rotation = StorageKeyRotation(keyCount: 1)
        let first: Step? = rotation.rotate()
        #expect(rotation.rotate() == nil)
        #expect(rotation.rotate() == nil)
        #expect(steps(from: first, of: &rotation) == all + all)
        #expect(rotation.finishStep(succeeded: true) == nil)
    }
}
