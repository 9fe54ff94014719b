import HostSystem
package import Kubelet
import NIOConcurrencyHelpers
package import Objects

/// Reads how full the file systems of claims are. The kernel answers for a dead file server when it
/// likes: that costs the figures of its claim, and one thread.
package final class ClaimedFileSystems: Sendable {
    package typealias FileSystem = MachineStatistics.FileSystem

    private let read: @Sendable (String) -> FileSystem
    private let timeMax: Duration
    /// Claims that a thread is looking at.
    private let asked = NIOLockedValueBox<Set<ObjectKey>>([])

    /// - Parameter read: asks the kernel.
    package init(timeMax: Duration, read: @escaping @Sendable (String) -> FileSystem) {
        self.timeMax = timeMax
        self.read = read
    }

    /// What answered in time.
    package func figures(of folders: [ObjectKey: String]) async -> [ObjectKey: FileSystem] {
        let (answers, continuation) = AsyncStream<(ObjectKey, FileSystem)>.makeStream()
        var awaited = 0
        for (claim, folder) in folders
        where ask(claim, folder, { continuation.yield((claim, $0)) }) { awaited += 1 }
        var figures: [ObjectKey: FileSystem] = [:]
        guard awaited > 0 else { return figures }
        async let _ = end(continuation)
        for await (claim, figure) in answers {
            figures[claim] = figure
            if figures.count == awaited { break }
        }
        return figures
    }

    private func end(_ answers: AsyncStream<(ObjectKey, FileSystem)>.Continuation) async {
        try? await Task.sleep(for: timeMax)
        answers.finish()
    }

    /// False when the claim has not answered the last time yet.
    private func ask(
        _ claim: ObjectKey, _ folder: String, _ answer: @escaping @Sendable (FileSystem) -> Void
    ) -> Bool {
        guard asked.withLockedValue({ $0.insert(claim).inserted }) else { return false }
        do {
            try startThread { [self] in
                let figure = read(folder)
                _ = asked.withLockedValue { $0.remove(claim) }
                answer(figure)
            }
            return true
        } catch {
            _ = asked.withLockedValue { $0.remove(claim) }
            return false
        }
    }
}
