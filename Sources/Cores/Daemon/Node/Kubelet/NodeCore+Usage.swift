package import APIServer
package import Base
import Control
import Gossip
import Kubelet
import Objects

/// Another machine's API server.
package struct MachineContact: Sendable, Equatable {
    package let name: MachineName
    package let host: String
    package let port: UInt16
    package let isWorker: Bool
}

extension PodUsage {
    /// The Pods of all these machines.
    init(_ reports: [UsageReport]) {
        self.init()
        for report in reports {
            for (uid, containers) in report.pods {
                samples[uid] = Sample(
                    time: report.time, window: .milliseconds(report.windowMilliseconds),
                    containers: containers)
            }
        }
    }
}

extension NodeCore {
    /// What this machine used between its last two readings; nil while there are fewer.
    package var usageReport: UsageReport? {
        guard let newest = kubelet.statistics.newest, let previous = kubelet.statistics.previous
        else { return nil }
        let milliseconds = (newest.time - previous.time).nanoseconds / 1_000_000
        guard milliseconds > 0 else { return nil }
        func rate(_ now: UInt64, _ before: UInt64) -> Int64 {
            // A container that was restarted counts from zero again.
            let spent = now >= before ? now - before : now
            let (rate, overflow) = (spent / UInt64(milliseconds))
                .multipliedReportingOverflow(by: 1_000)
            return overflow ? .max : Int64(clamping: rate)
        }
        let hasSwap = newest.swap.capacityBytes > 0
        var pods: [String: [String: ResourceUsage]] = [:]
        for (uid, containers) in newest.pods {
            for (name, container) in containers {
                let before = previous.pods[uid]?[name]?.cpuNanoseconds
                guard let before else { continue }
                pods[uid, default: [:]][name] = ResourceUsage(
                    cpu: rate(container.cpuNanoseconds, before),
                    memoryBytes: container.workingSetBytes,
                    swapBytes: hasSwap ? container.swapBytes : nil)
            }
        }
        return UsageReport(
            time: newest.time, windowMilliseconds: milliseconds,
            machine: ResourceUsage(
                cpu: rate(newest.cpuNanoseconds, previous.cpuNanoseconds),
                memoryBytes: newest.memory.capacityBytes - newest.memory.availableBytes,
                swapBytes: hasSwap ? newest.swap.capacityBytes - newest.swap.availableBytes : nil),
            pods: pods)
    }

    /// The API servers of all other machines that are alive.
    package var liveContacts: [MachineContact] {
        gossip.sortedMembers.compactMap { member in
            guard member.isLive, member.name != configuration.name,
                let tags = MeshTags(member.tags)
            else { return nil }
            return MachineContact(
                name: member.name, host: member.address.ip, port: tags.api,
                isWorker: member.isWorker)
        }
    }
}
