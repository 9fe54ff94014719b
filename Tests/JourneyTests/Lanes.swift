import Foundation
import Testing

/// Lets a few suites run at once, each with a network of its own for ``Cluster/shared``.
actor Lanes {
    static let all = Lanes()

    /// With more, the nodes wait so long for a CPU that tests miss their deadlines.
    private static let count =
        ProcessInfo.processInfo.environment["PODMESH_LANES"].flatMap { Int($0) }
        ?? min(8, ProcessInfo.processInfo.activeProcessorCount + 1)
    /// The longest suites start first, so that none is left to run by itself at the end.
    private static let first = [
        "SoundBackups", "Clients", "Installed", "NewerRuntime", "Failures", "KubectlAndInformers",
        "Outages", "Images", "Monitoring",
        "RuntimeFaults", "LoadBalancers", "VolumeFailover", "Package", "NetworkPolicies",
        "Applications", "Workers", "Backups", "Reboots", "Recovery", "Guides", "PodPaths", "Setup",
        "PowerCuts", "SickDisks",
    ]
    /// These saturate the CPUs or bound a latency, so they run last, and alone.
    private static let alone = [
        "Connections", "Dashboard", "Disaster", "ForkBomb", "Mesh", "PatchDay", "PatchDayAlone",
        "ReplicatedVolumes", "Rollouts", "SharedVolumes", "Soak", "SoakOfStorage",
        "StorageMaintenance", "StorageRepair",
    ]

    private var free = Array(0..<max(1, count))
    private var waiting: [String] = []

    private static func rank(_ suite: String) -> Int {
        first.firstIndex(of: suite) ?? first.count + (alone.contains(suite) ? 1 : 0)
    }

    func take(for suite: String) async throws -> [Int] {
        waiting.append(suite)
        waiting.sort { (Self.rank($0), $0) < (Self.rank($1), $1) }
        defer { waiting.removeAll { $0 == suite } }
        let needed = Self.alone.contains(suite) ? max(1, Self.count) : 1
        // The first pause lets all suites line up.
        repeat {
            try await Task.sleep(for: .milliseconds(500))
        } while waiting.first != suite || free.count < needed
        return (0..<needed).map { _ in free.removeFirst() }
    }

    func release(_ lanes: [Int]) { free += lanes }
}

/// Runs each suite directly below the one that has this trait in one of the ``Lanes``.
struct InLanes: SuiteTrait, TestTrait, TestScoping {
    let isRecursive = true

    func scopeProvider(for test: Test, testCase: Test.Case?) -> Self? {
        test.isSuite && test.id.nameComponents.count == 2 ? self : nil
    }

    func provideScope(
        for test: Test, testCase: Test.Case?, performing body: @Sendable () async throws -> Void
    ) async throws {
        let lanes = try await Lanes.all.take(for: test.name)
        let start = ContinuousClock.now
        do {
            try await Cluster.$shared.withValue(.inLane(lanes[0]), operation: body)
        } catch {
            Issue.record(error)
        }
        print("end-to-end: \(test.name) held its lane for \((ContinuousClock.now - start).text)")
        await Lanes.all.release(lanes)
    }
}
