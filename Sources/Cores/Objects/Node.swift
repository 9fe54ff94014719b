package import APISchema
import Base
package import JSON

/// A view of `v1.Node`.
package struct Node: KubernetesObject {
    package static var resource: Resource { .nodes }
    package var json: JSON

    package init(_ json: JSON) { self.json = json }

    package var podCIDR: String? { json["spec"]?["podCIDR"]?.string }
    package var isUnschedulable: Bool { json["spec"]?["unschedulable"]?.bool ?? false }
    package var taints: [Taint] { (json["spec"]?["taints"]?.array ?? []).map(Taint.init) }
    /// Capacity less what the system keeps, by resource name.
    package var allocatable: [String: Quantity] {
        (json["status"]?["allocatable"]).stringMap.compactMapValues(Quantity.init)
    }
    package var isReady: Bool { condition("Ready")?.isTrue ?? false }
    /// The reason of the condition Ready while the leader does not hear from the node.
    package static let unreachableReason: String = "NodeStatusUnknown"
    /// The status of the condition Ready, but `Unknown` from the first second of an outage.
    package var readiness: String? {
        condition("Ready").map { $0.reason == Self.unreachableReason ? "Unknown" : $0.status }
    }
    /// Version 0.17.0 turns features off beside a Node that lacks it.
    package static let versionAnnotation: String = "podmesh.io/version"
    package var internalAddress: String? {
        (json["status"]?["addresses"]?.array ?? [])
            .first { $0["type"]?.string == "InternalIP" }?["address"]?.string
    }
}

/// A view of `v1.Taint`.
package struct Taint: Sendable, Equatable {
    package var json: JSON

    package init(_ json: JSON) { self.json = json }

    package init(key: String, value: String = "", effect: String, timeAdded: String? = nil) {
        json = ["key": .string(key), "effect": .string(effect)]
        if !value.isEmpty { json["value"] = .string(value) }
        if let timeAdded { json["timeAdded"] = .string(timeAdded) }
    }

    package var key: String { json["key"]?.string ?? "" }
    package var value: String { json["value"]?.string ?? "" }
    /// `NoSchedule`, `PreferNoSchedule` or `NoExecute`.
    package var effect: String { json["effect"]?.string ?? "" }
}

/// A view of `v1.Toleration`.
package struct Toleration: Sendable, Equatable {
    package var json: JSON

    package init(_ json: JSON) { self.json = json }

    package var key: String { json["key"]?.string ?? "" }
    package var `operator`: String { json["operator"]?.string ?? "Equal" }
    package var value: String { json["value"]?.string ?? "" }
    package var effect: String { json["effect"]?.string ?? "" }
    package var tolerationSeconds: Int64? { json["tolerationSeconds"]?.integer }

    /// Whether the toleration covers the taint; an empty key or effect covers any.
    package func tolerates(_ taint: Taint) -> Bool {
        guard effect.isEmpty || effect == taint.effect else { return false }
        guard key.isEmpty || key == taint.key else { return false }
        switch `operator` {
        case "Exists": return true
        case "Equal", "": return !key.isEmpty && value == taint.value
        default: return false
        }
    }
}

extension Node {
    /// The reason of `Ready=False` on a node that cannot start Pods or load its rules. It takes no
    /// new Pods and keeps those that run: the same problem may have struck all nodes.
    package static let hostProblemReason: String = "HostProblem"
}
