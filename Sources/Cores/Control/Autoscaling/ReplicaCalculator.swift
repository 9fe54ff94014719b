import APISchema
import Base
import JSON
import Objects

/// How many Pods the use of a resource asks for (`pkg/controller/podautoscaler`,
/// `replica_calculator.go`).
struct ReplicaCalculator {
    /// A measurement that says nothing, in Kubernetes' words.
    struct Fault: Error { var message: String }

    /// What a metric should be.
    enum Target {
        /// A percentage of what the Pods request.
        case utilization(Int64)
        /// An average over the Pods, in thousandths.
        case average(Int64)
    }

    struct Answer: Equatable {
        var replicas: Int
        /// In percent, where the target is one.
        var utilization: Int64?
        /// In thousandths.
        var average: Int64
    }

    /// So long after its start a Pod's use of the processor may be that of its start.
    private static let initialization = Span.minutes(5)
    /// A Pod that became unready so soon after its start has never been ready.
    private static let initialReadiness = Span.seconds(30)

    let pods: [Pod]
    let usage: PodUsage
    let rules: ScalingRules
    let current: Int
    let now: WallTime

    /// - Parameter container: the one that counts; nil for all.
    func replicas(
        for target: Target, _ resource: String, of container: String?
    ) throws(Fault) -> Answer {
        var values = try measured(resource, container)
        let groups = group(values, resource)
        for uid in groups.ignored + groups.unready { values[uid] = nil }
        var requests: [String: Int64] = [:]
        if case .utilization = target {
            for pod in pods { requests[pod.uid] = try request(of: pod, resource, container) }
        }
        guard !values.isEmpty else {
            throw Fault(
                message: "did not receive metrics for targeted pods (pods might be unready)")
        }
        let first = try compare(values, requests, target)
        var answer = Answer(
            replicas: current, utilization: first.utilization, average: first.average)
        let isRising = first.ratio > 1
        let countsUnready = isRising && !groups.unready.isEmpty
        // On target those that are not measured are left out.
        let countsMissing = first.ratio != 1 && !groups.missing.isEmpty
        guard countsUnready || countsMissing else {
            if !rules.isNear(first.ratio) {
                answer.replicas = Self.count(first.ratio, groups.readyCount)
            }
            return answer
        }
        // Who is not known is taken to speak against the change.
        for uid in groups.missing {
            values[uid] = isRising ? 0 : Self.fullUse(target, request: requests[uid] ?? 0)
        }
        if countsUnready { for uid in groups.unready { values[uid] = 0 } }
        let second = try compare(values, requests, target).ratio
        let isTurned = (first.ratio < 1 && second > 1) || (isRising && second < 1)
        guard !rules.isNear(second), !isTurned else { return answer }
        let replicas = Self.count(second, values.count)
        if second < 1 ? replicas <= current : replicas >= current { answer.replicas = replicas }
        return answer
    }

    private static func count(_ ratio: Double, _ pods: Int) -> Int {
        Int(min((ratio * Double(pods)).rounded(.up), Double(Int32.max)))
    }

    private static func fullUse(_ target: Target, request: Int64) -> Int64 {
        switch target {
        case .utilization(let percent):
            // Amounts of memory times a percentage may be more than an integer holds.
            Int64(min(Double(request) * Double(max(100, percent)) / 100, 9e18))
        case .average(let value): value
        }
    }

    /// Saturates: the amounts come from manifests and from other machines.
    private static func sum(_ amounts: some Sequence<Int64>) -> Int64 {
        amounts.reduce(Quantity.zero) { $0 + Quantity(milli: $1) }.milli
    }

    /// How far the use is from the target.
    private func compare(
        _ values: [String: Int64], _ requests: [String: Int64], _ target: Target
    ) throws(Fault) -> (ratio: Double, utilization: Int64?, average: Int64) {
        let sum = Self.sum(values.values)
        let average = sum / Int64(max(1, values.count))
        switch target {
        case .average(let wanted):
            return (Double(average) / Double(max(1, wanted)), nil, average)
        case .utilization(let wanted):
            let requested = Self.sum(values.keys.map { requests[$0] ?? 0 })
            guard requested > 0 else {
                throw Fault(message: "no metrics returned matched known pods")
            }
            let percent = Int64(min(Double(sum) * 100 / Double(requested), Double(Int32.max)))
            return (Double(percent) / Double(max(1, wanted)), percent, average)
        }
    }

    /// By Pod, in thousandths. A Pod of which some container is not measured is left out.
    private func measured(
        _ resource: String, _ container: String?
    ) throws(Fault) -> [String: Int64] {
        var values: [String: Int64] = [:]
        for pod in pods {
            guard let sample = usage.samples[pod.uid] else { continue }
            let amounts = container.map { [sample.containers[$0]] }
                ?? sample.containers.values.map(Optional.some)
            let known = amounts.compactMap { $0?.milli(resource) }
            if !known.isEmpty, known.count == amounts.count {
                values[pod.uid] = Self.sum(known)
            }
        }
        if values.isEmpty {
            throw Fault(
                message: "unable to get metrics for resource \(resource): no metrics returned from "
                    + "resource metrics API")
        }
        return values
    }

    private func request(
        of pod: Pod, _ resource: String, _ container: String?
    ) throws(Fault) -> Int64 {
        let whole = pod.spec["resources"]?["requests"]?[resource]?.string.flatMap(Quantity.init)
        if container == nil, let whole { return whole.milli }
        var amounts: [Int64] = []
        for part in pod.containers + pod.sidecars
        where container == nil || container == part.name {
            guard let amount = part.requests[resource] else {
                throw Fault(
                    message: "missing request for \(resource) in container \(part.name) of Pod "
                        + pod.name)
            }
            amounts.append(amount.milli)
        }
        return Self.sum(amounts)
    }

    private struct Groups {
        var readyCount = 0
        var unready: [String] = []
        var missing: [String] = []
        var ignored: [String] = []
    }

    private func group(_ values: [String: Int64], _ resource: String) -> Groups {
        var groups = Groups()
        for pod in pods {
            if pod.isBeingDeleted || pod.phase == "Failed" {
                groups.ignored.append(pod.uid)
            } else if pod.phase == "Pending" {
                groups.unready.append(pod.uid)
            } else if values[pod.uid] == nil {
                groups.missing.append(pod.uid)
            } else if resource == "cpu", isStarting(pod) {
                groups.unready.append(pod.uid)
            } else {
                groups.readyCount += 1
            }
        }
        return groups
    }

    /// Whether the use of the processor still is that of a start.
    private func isStarting(_ pod: Pod) -> Bool {
        guard let ready = pod.condition("Ready"), let start = pod.status["startTime"].time,
            let sample = usage.samples[pod.uid]
        else { return true }
        let change = ready.transitionTime ?? start
        if start + Self.initialization > now {
            return ready.status == "False" || sample.time < change + sample.window
        }
        return ready.status == "False" && start + Self.initialReadiness > change
    }
}
