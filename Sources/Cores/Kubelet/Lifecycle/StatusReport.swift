import Base
import JSON
import Objects

/// What the API was last told of a Pod.
struct StatusReport: Sendable {
    /// The status as computed when it was last sent.
    var sent: JSON?
    /// The status that the API made of it.
    var acknowledged: JSON?
    /// The last one of which the ends of containers were counted, whatever came of the write.
    var counted: JSON?
    var isWriting = false
    var retry = Retry()
    /// Of a Pod that ended in an earlier life of the daemon: its status stays as it is.
    var isFrozen = false
    var isDeleting = false
    var transitions = ConditionTimes()
}

/// When the conditions of a Pod or a Node last changed their status.
struct ConditionTimes: Sendable {
    private var known: [String: (status: String, time: WallTime)] = [:]

    /// - Parameter told: the condition as the API has it, which is older than this daemon perhaps.
    mutating func time(
        of type: String, _ status: String, _ told: Condition?, at wall: WallTime
    ) -> WallTime {
        if let last = known[type], last.status == status { return last.time }
        let since = told?.json["lastTransitionTime"].time
        let time = told?.status == status ? since ?? wall : wall
        known[type] = (status, time)
        return time
    }
}

/// A container's identifier as statuses have it, behind the name of the runtime.
enum ReportedID {
    private static let prefix = "containerd://"

    static func text(of id: String) -> JSON { .string(prefix + id) }

    static func id(in text: JSON?) -> String? {
        guard let text = text?.string, text.hasBytePrefix(prefix) else { return nil }
        return String(text.dropFirstBytes(prefix.utf8.count))
    }
}

extension JSON {
    /// Whether the document says all that `part` says; lists are compared by type or whole.
    func says(_ part: JSON) -> Bool {
        switch (self, part) {
        case (.object(let members), .object(let wanted)):
            return wanted.allSatisfy { name, value in members[name]?.says(value) ?? false }
        case (.array(let elements), .array(let wanted)):
            guard wanted.contains(where: { $0["type"] != nil }) else {
                return elements.count == wanted.count
                    && zip(elements, wanted).allSatisfy { $0.says($1) }
            }
            return wanted.allSatisfy { value in
                elements.contains { $0["type"] == value["type"] && $0.says(value) }
            }
        default: return self == part
        }
    }

    /// What nobody but the kubelet says of a Pod, and what may be missing.
    private static let ownMembers = [
        "reason", "message", "hostIP", "podIP", "resources", "allocatedResources",
        "initContainerStatuses", "containerStatuses", "ephemeralContainerStatuses",
    ]
    private static let ownConditions = [
        "PodReadyToStartContainers", "Initialized", "Ready", "ContainersReady", "PodScheduled",
        "AllContainersRestarting", "PodResizePending", "PodResizeInProgress",
        Pod.neverReadyCondition,
    ]

    /// A patch that makes the API's status the desired one and leaves other writers' conditions
    /// alone. Members that went away are removed by null, addresses replaced as a list.
    ///
    /// `current` decides only the order: it lacks a write that timed out, or was sent before a
    /// restart, and commits later.
    static func statusPatch(_ desired: JSON, over current: JSON) -> JSON {
        var patch = desired
        for name in ownMembers where desired[name] == nil {
            patch[name] = .null
        }
        let known = current["conditions"]?.array ?? []
        let conditions = (desired["conditions"]?.array ?? []).map { condition in
            var result = condition
            for name in ["reason", "message"] where condition[name] == nil {
                result[name] = .null
            }
            return result
        }
        // The binding has set one already; users read them in the kubelet's order.
        let order = conditions.map { $0["type"] }
        if known.map({ $0["type"] }).filter(order.contains) != order {
            patch["$setElementOrder/conditions"] = .array(order.map { ["type": $0 ?? ""] })
        }
        let passing = ownConditions.filter { !order.contains(.string($0)) }
        let changes = conditions + passing.map { ["$patch": "delete", "type": .string($0)] }
        patch["conditions"] = .array(changes)
        for name in ["podIPs", "hostIPs"] {
            patch[name] = desired[name]?.array.map(replacement) ?? JSON.null
        }
        return patch
    }

    /// A list that a strategic merge patch does not merge with the stored one.
    static func replacement(_ elements: [JSON]) -> JSON {
        .array([["$patch": "replace"]] + elements)
    }
}
