import APISchema
import Base
import JSON
import Objects

/// One entry of `spec.metrics`: how many Pods it asks for, and how it stands in the status.
struct AutoscalerMetric {
    /// What a metric asks for.
    struct Proposal {
        var replicas: Int
        /// As the reason of a change names it.
        var name: String
        /// Its entry in `status.currentMetrics`.
        var status: JSON
    }

    /// Why a metric says nothing.
    struct Fault: Error, Equatable {
        /// The reason of the condition and of the Event.
        var reason: String
        var message: String
        /// What stands before the message where all faults are summed up.
        var prefix: String

        var summary: String { prefix.isEmpty ? message : "\(prefix): \(message)" }
    }

    let spec: JSON
    let namespace: String

    private var type: String { spec["type"]?.string ?? "" }

    func proposal(_ calculator: ReplicaCalculator) throws(Fault) -> Proposal {
        switch type {
        case "Resource", "ContainerResource": try resource(calculator)
        case "Pods", "Object", "External": throw unserved
        default:
            throw Fault(
                reason: "InvalidMetricSourceType",
                message: "unknown metric source type \"\(type)\"", prefix: "")
        }
    }

    private func resource(_ calculator: ReplicaCalculator) throws(Fault) -> Proposal {
        let isOfContainer = type == "ContainerResource"
        let member = isOfContainer ? "containerResource" : "resource"
        let source = spec[member] ?? [:]
        let name = source["name"]?.string ?? ""
        let container = isOfContainer ? source["container"]?.string ?? "" : nil
        let wanted = source["target"] ?? [:]
        func fault(_ message: String) -> Fault {
            Fault(
                reason: "FailedGet\(type)Metric", message: message,
                prefix: container.map { "failed to get \($0) container metric value" }
                    ?? "failed to get \(name) resource metric value")
        }
        let target: ReplicaCalculator.Target
        var what = "\(name) resource"
        if let value = Amount(wanted["averageValue"]) {
            target = .average(value.quantity.milli)
        } else if let percent = wanted["averageUtilization"]?.integer {
            target = .utilization(percent)
            what = "\(name) \(isOfContainer ? "container " : "")resource utilization "
                + "(percentage of request)"
        } else {
            throw fault(
                "invalid resource metric source: neither an average utilization target nor an "
                    + "average value (usage) target was set")
        }
        let answer: ReplicaCalculator.Answer
        do throws(ReplicaCalculator.Fault) {
            answer = try calculator.replicas(for: target, name, of: container)
        } catch {
            let kind = if case .average = target { "usage" } else { "utilization" }
            throw fault("failed to get \(name) \(kind): \(error.message)")
        }
        let average = Amount(
            Quantity(milli: answer.average), name == "memory" ? .binary : .decimal)
        var current: JSON = ["averageValue": .string(average.description)]
        if let percent = answer.utilization { current["averageUtilization"] = .integer(percent) }
        var status: JSON = ["name": .string(name), "current": current]
        if let container { status["container"] = .string(container) }
        return Proposal(
            replicas: answer.replicas, name: what,
            status: ["type": .string(type), member: status])
    }

    /// Numbers that other servers would have to give (`custom.metrics.k8s.io`,
    /// `external.metrics.k8s.io`); no such server can be registered here.
    private var unserved: Fault {
        let missing =
            "unable to fetch metrics from custom metrics API: no custom metrics API "
            + "(custom.metrics.k8s.io) registered"
        let source = spec[type.lowercased()] ?? [:]
        let metric = source["metric"] ?? [:]
        let name = metric["name"]?.string ?? ""
        let hasAverage = source["target"]?["averageValue"] != nil
        switch type {
        case "Pods":
            return Fault(
                reason: "FailedGetPodsMetric", message: "unable to get metric \(name): \(missing)",
                prefix: "failed to get pods metric value")
        case "Object":
            let object = source["describedObject"] ?? [:]
            let place = "\(object["kind"]?.string ?? "") on \(namespace) "
                + "\(object["name"]?.string ?? "")"
            return Fault(
                reason: "FailedGetObjectMetric",
                message: "unable to get metric \(name): \(place)/\(missing)",
                prefix: "failed to get object metric value"
                    + (hasAverage ? ": failed to get \(name) object metric" : ""))
        default:
            let selector = metric["selector"].map { LabelSelector($0).goText } ?? "nil"
            return Fault(
                reason: "FailedGetExternalMetric",
                message: "unable to get external metric \(namespace)/\(name)/\(selector): unable "
                    + "to fetch metrics from external metrics API: the server could not find the "
                    + "requested resource (get \(name).external.metrics.k8s.io)",
                prefix: "failed to get \(name) external metric value: "
                    + (hasAverage
                        ? "failed to get \(name) external metric"
                        : "failed to get external metric \(name)"))
        }
    }
}
