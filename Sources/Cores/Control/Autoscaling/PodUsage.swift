package import Base
package import Objects

/// What the Pods of the cluster use, as their machines measured it last.
package struct PodUsage: Sendable, Equatable {
    package struct Sample: Sendable, Equatable {
        /// The end of the while that was measured.
        package var time: WallTime
        package var window: Span
        package var containers: [String: ResourceUsage]

        package init(time: WallTime, window: Span, containers: [String: ResourceUsage]) {
            self.time = time
            self.window = window
            self.containers = containers
        }
    }

    /// By the UIDs of the Pods.
    package var samples: [String: Sample]

    package init(_ samples: [String: Sample] = [:]) { self.samples = samples }
}

extension ResourceUsage {
    /// In thousandths of the resource's unit, rounded up; nil for one that is not measured.
    func milli(_ resource: String) -> Int64? {
        switch resource {
        case "cpu": cpu / 1_000_000 + (cpu % 1_000_000 > 0 ? 1 : 0)
        case "memory": min(max(0, memoryBytes), Int64.max / 1_000) * 1_000
        default: nil
        }
    }
}

/// A measurement and how many there were before it, so that each counts once.
struct NumberedUsage: Sendable {
    var number: Int
    var usage: PodUsage
}
