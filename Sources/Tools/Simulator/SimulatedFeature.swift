import Base

/// What a run has besides the usual work. Each is drawn on its own, so that all of them meet.
package enum SimulatedFeature: String, CaseIterable, Sendable {
    case workers, loadBalancers, csiVolumes, replicatedStorage, backups, fenceAnnotation

    package static func all(of seed: UInt64) -> [SimulatedFeature] {
        var random: Random = Random(seed: seed ^ 0xFEA7)
        return allCases.filter { _ in random.chance(0.33) }
    }

    /// The pairs that no run has had together. Each length and size of the batch counts as a
    /// feature, too. A short batch may lack a pair by chance, and so has none.
    package static func pairs(missingFrom tasks: [SimulationTask]) -> [String] {
        guard tasks.count >= 200 else { return [] }
        let runs: [Set<String>] = tasks.map { task in
            let size: String = task.machines == 1 ? "one server" : "several servers"
            return Set(all(of: task.seed).map(\.rawValue) + [task.length.rawValue, size])
        }
        return allCases.map(\.rawValue).flatMap { feature in
            Set(runs.joined()).subtracting(runs.filter { $0.contains(feature) }.joined()).sorted()
                .map { "\(feature) with \($0)" }
        }
    }
}
