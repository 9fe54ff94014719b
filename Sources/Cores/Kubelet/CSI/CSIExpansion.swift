import APISchema
import Base
import JSON
import Objects

/// The node's part of a volume's expansion. The driver's external-resizer grows the device and
/// marks the PVC; the node grows the file system and then reports the PVC's new capacity.
struct CSIExpansion: Sendable {
    var write: WriteSlot = WriteSlot()
    private var retry: Retry = Retry()
    /// The size that the volume is known to have on this node.
    private var bytes: Int64?
    /// A size to which the driver cannot expand the volume while it is in use.
    private var rejectedBytes: Int64?
    private var hasFailed: Bool = false
    /// Not in the PVC's conditions yet.
    private var unreported: RuntimeError?

    var deadlines: [Instant?] { [write.deadline, retry.at] }

    /// Whether new containers should wait: an application may fail for want of the space. They do
    /// not after a failure, because the data may be needed more.
    func isAwaited(by use: CSIUse) -> Bool {
        guard !hasFailed, let goal = use.claim?.goal(volume: use.spec) else { return false }
        return goal.quantity.value > bytes ?? 0
    }

    /// Updates the PVC; returns the size to which the driver is to expand the volume now.
    mutating func advance(_ use: CSIUse, _ turn: inout CSITurn) -> Int64? {
        guard var claim = use.claim else { return nil }
        let goal: Amount? = claim.goal(volume: use.spec)
        if goal == nil { unreported = nil }
        let capacity: Int64 = claim.capacity?.quantity.value ?? 0
        if bytes == nil || (goal == nil && !claim.isExpandedOnEachNode) { bytes = capacity }
        let wanted: Int64 = goal?.quantity.value ?? capacity
        let isGrown: Bool = wanted <= bytes ?? 0
        if let goal, isGrown {
            claim.finish(at: goal)
        } else if let unreported {
            claim.fail(unreported, at: turn.wall)
        } else if claim.state == "NodeResizePending" {
            claim.state = "NodeResizeInProgress"
        } else {
            return isGrown || wanted == rejectedBytes || !retry.isDue(turn.now) ? nil : wanted
        }
        if write.isFree(turn.now) {
            unreported = nil
            write.send(.update(.persistentVolumeClaims, claim.json, subresource: "status"), &turn)
        }
        return nil
    }

    mutating func onExpanded(
        to size: Int64, _ failure: RuntimeError?, _ point: CSIMountPoint, _ turn: inout CSITurn
    ) {
        let subject: String = "for volume \"\(point.name)\""
        hasFailed = failure != nil
        guard let failure else {
            bytes = size
            retry.noteSuccess()
            let event: PodEvent = PodEvent(
                isWarning: false, reason: "FileSystemResizeSuccessful",
                message: "MountVolume.NodeExpandVolume succeeded \(subject)")
            return turn.events.append((point.podUID, event))
        }
        retry.noteFailure(turn.configuration.limits, now: turn.now)
        if failure.isFinal { unreported = failure }
        if failure.code == .inUse { rejectedBytes = size }
        turn.warn(
            "VolumeResizeFailed",
            "NodeExpandVolume failed \(subject) : \(failure.message)", podUID: point.podUID)
    }
}

/// A view of what a `v1.PersistentVolumeClaim` says about its expansion.
struct ExpandingClaim: KubernetesObject {
    static var resource: Resource { .persistentVolumeClaims }
    private static let resizeConditions: [JSON?] = [
        "Resizing", "FileSystemResizePending", "ControllerResizeError", "NodeResizeError",
    ]

    var json: JSON

    init(_ json: JSON) { self.json = json }

    var capacity: Amount? { Amount(json["status"]?["capacity"]?["storage"]) }

    var state: String? {
        get { json["status"]?["allocatedResourceStatuses"]?["storage"]?.string }
        set {
            json["status"]?["allocatedResourceStatuses"] = newValue.map { ["storage": .string($0)] }
        }
    }

    /// The PVC shows its new capacity when the first node is done; the others follow.
    var isExpandedOnEachNode: Bool {
        json["spec"]?["accessModes"].strings.contains("ReadWriteMany") == true
            && metadata.annotations["volume.kubernetes.io/node-expansion-not-required"] == nil
    }

    /// The size for which the PVC waits on a node; nil when it does not.
    ///
    /// - Parameter volume: `PersistentVolume.spec`.
    func goal(volume: JSON) -> Amount? {
        let allocated: Amount? = Amount(json["status"]?["allocatedResources"]?["storage"])
        guard state == nil, allocated == nil else {
            return ["NodeResizePending", "NodeResizeInProgress"].contains(state) ? allocated : nil
        }
        // Older resizers only raise the capacity of the PersistentVolume.
        guard let size = Amount(volume["capacity"]?["storage"]), let capacity else { return nil }
        return size.quantity.value > capacity.quantity.value ? size : nil
    }

    mutating func finish(at size: Amount) {
        json["status"]?["capacity"] = ["storage": .string(size.description)]
        state = nil
        let others: [JSON] = (json["status"]?["conditions"]?.array ?? [])
            .filter { !Self.resizeConditions.contains($0["type"]) }
        json["status"]?["conditions"] = others.isEmpty ? nil : .array(others)
    }

    /// An infeasible expansion is left to the resizer, which lets the user ask for less.
    mutating func fail(_ error: RuntimeError, at wall: WallTime) {
        if state != nil, [.invalidArgument, .notFound].contains(error.code) {
            state = "NodeResizeInfeasible"
        }
        let condition: JSON = [
            "type": "NodeResizeError", "status": "True",
            "lastTransitionTime": .string(wall.rfc3339),
            "message": .string("failed to expand pvc with \(error.message)"),
        ]
        let others: [JSON] = (json["status"]?["conditions"]?.array ?? [])
            .filter { $0["type"] != condition["type"] }
        json["status"]?["conditions"] = .array(others + [condition])
    }
}
