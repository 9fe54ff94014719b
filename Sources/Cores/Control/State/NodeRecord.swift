import APISchema
import Base
import JSON
package import Objects

/// What scheduling and eviction need of a Node, worked out once per change.
package struct NodeRecord: Sendable, Equatable {
    package let name: String
    package let labels: [String: String]
    package let taints: [Taint]
    package let isUnschedulable: Bool
    package let allocatable: ResourceVector
    package let podsMax: Int64
    /// See ``Node/readiness``; nil before the kubelet has posted any.
    package let ready: String?
    /// It is not ready, but its Pods are better off where they are.
    let hasHostProblem: Bool
    /// The taints that its conditions of pressure, and of a missing network, ask for.
    package let pressureTaints: [String]
    /// The sizes of the images that it has, by each of their names.
    let images: [String: Int64]
    /// It may have more images, which are smaller.
    let isImageListFull: Bool
    let warmImageSpace: Int64?
    let architecture: String
    /// See ``Node/unsupportedImagesAnnotation``.
    let unsupportedImages: [String: Set<String>]
    let isShuttingDown: Bool
    /// Its daemon has announced a restart, which extends the leases of its Pods.
    let isRestarting: Bool
    let hasWatchdog: Bool
    /// Where it creates local volumes.
    let localDirectory: String

    var isWorker: Bool { labels[Node.workerLabel] != nil }

    /// What Kubernetes' kubelet allows unless told otherwise.
    private static let podsMaxDefault: Int64 = 110

    package init(_ record: ObjectRecord) {
        let node = Node(record.parse())
        name = record.key.name
        labels = record.labels
        taints = node.taints
        isRestarting = node.restartNotice != nil
        hasWatchdog = node.hasWatchdog
        localDirectory = LocalProvisioner.directory(of: node)
        isUnschedulable = node.isUnschedulable
        let quantities = node.allocatable
        allocatable = ResourceVector(quantities)
        podsMax = quantities["pods"]?.value ?? Self.podsMaxDefault
        ready = node.readiness
        hasHostProblem = node.condition("Ready")?.reason == Node.hostProblemReason
        pressureTaints = WellKnownTaint.ofConditions.filter {
            node.condition($0.condition)?.isTrue ?? false
        }.map(\.key)
        var sizes: [String: Int64] = [:]
        for image in node.json["status"]?["images"]?.array ?? [] {
            let size = max(0, image["sizeBytes"]?.integer ?? 0)
            for name in image["names"].strings { sizes[name] = size }
        }
        images = sizes
        isImageListFull = node.json["status"]?["images"]?.array?.count ?? 0 >= Node.imagesMax
        warmImageSpace = node.warmImageSpace
        architecture = node.architecture ?? ""
        unsupportedImages = node.unsupportedImages
        isShuttingDown = node.isShuttingDown
    }

    /// - Parameter references: see ``PodImage/reference``.
    func hasImages(_ references: [String]) -> Bool {
        references.allSatisfy { images[$0] != nil }
    }
}

/// The taints that Kubernetes' controllers put on Nodes (`core/v1/well_known_taints.go`).
package enum WellKnownTaint {
    package static let notReady = "node.kubernetes.io/not-ready"
    package static let unreachable = "node.kubernetes.io/unreachable"
    package static let unschedulable = "node.kubernetes.io/unschedulable"
    /// Put on by people alone.
    static let outOfService = "node.kubernetes.io/out-of-service"
    /// Those that follow from a Node's conditions, and go by themselves.
    static let transient: [String] = [notReady, unreachable] + ofConditions.map(\.key)
    package static let ofConditions = [
        (condition: "MemoryPressure", key: "node.kubernetes.io/memory-pressure"),
        (condition: "DiskPressure", key: "node.kubernetes.io/disk-pressure"),
        (condition: "PIDPressure", key: "node.kubernetes.io/pid-pressure"),
        (condition: "NetworkUnavailable", key: "node.kubernetes.io/network-unavailable"),
    ]
}

extension ClusterState {
    /// The taints that a Node should have for its condition and for what the mesh says.
    package func wantedTaints(of node: NodeRecord) -> [Taint] {
        var taints: [Taint] = []
        let isUnreachable = isMachineLost(node.name) || node.ready == "Unknown"
        if isUnreachable || node.ready != "True" {
            let key = isUnreachable ? WellKnownTaint.unreachable : WellKnownTaint.notReady
            taints = [Taint(key: key, effect: "NoSchedule")]
            // A Node that a client made may never have a condition, and it keeps its Pods.
            if isUnreachable || (node.ready != nil && !node.hasHostProblem) {
                taints.append(Taint(key: key, effect: "NoExecute"))
            }
        } else if isMachineAway(node.name) {
            taints = [Taint(key: WellKnownTaint.unreachable, effect: "NoSchedule")]
        }
        if node.isUnschedulable {
            taints.append(Taint(key: WellKnownTaint.unschedulable, effect: "NoSchedule"))
        }
        return taints + node.pressureTaints.map { Taint(key: $0, effect: "NoSchedule") }
    }

    /// The taints that it has and those that it is about to get. Nothing is placed on a failed
    /// machine because its taint is still on the way to the Store.
    package func effectiveTaints(of node: NodeRecord) -> [Taint] {
        let wanted = wantedTaints(of: node)
        let kept = node.taints.filter { taint in
            let isManaged = [WellKnownTaint.notReady, WellKnownTaint.unreachable]
                .contains(taint.key)
            return !isManaged
                && !wanted.contains { $0.key == taint.key && $0.effect == taint.effect }
        }
        return kept + wanted
    }
}
