import APISchema
import JSON
import Objects

/// What the CSI volumes of a Pod ask of its Node: that their drivers run there, and can attach as
/// many more (`NodeVolumeLimits`).
///
/// Unlike Kubernetes, this requires the driver without being asked to. A Pod that is bound to a
/// node without it, such as one of version 0.13, would wait there for good.
struct DriverRules {
    /// The names of the Pod's volumes, by driver. Inline volumes are not attached and have none.
    private let volumes: [String: Set<String>]
    private let state: ClusterState
    private let pod: PodRecord

    init(of pod: PodRecord, in state: ClusterState) {
        var volumes: [String: Set<String>] = Self.volumes(of: pod, in: state).filter {
            Self.isDriver($0.key, for: pod, in: state)
        }
        for volume in pod.parse().volumes {
            guard let driver = volume["csi"].map(CSIVolumeSource.init)?.driver else { continue }
            volumes[driver] = volumes[driver] ?? []
        }
        self.volumes = volumes
        self.state = state
        self.pod = pod
    }

    var isEmpty: Bool { volumes.isEmpty }

    /// The first of the Pod's drivers that has not registered on the node.
    func missingDriver(on node: NodeRecord) -> String? {
        volumes.keys.sorted().first { state.csiDriver(named: $0, on: node.name) == nil }
    }

    func refusal(of node: NodeRecord) -> String? {
        if let driver = missingDriver(on: node) {
            return state.isWithheld(driver: driver, from: node.name)
                ? "node(s) were workers, which cannot mount replicated volumes"
                : "\(driver) CSI driver is not installed on the node"
        }
        let isFull: Bool = volumes.contains { driver, names in
            guard !names.isEmpty,
                let limit = state.csiDriver(named: driver, on: node.name)?.volumesMax
            else { return false }
            let present: Set<String> = volumes(of: driver, on: node.name)
            return !names.isSubset(of: present) && present.union(names).count > limit
        }
        return isFull ? "node(s) exceed max volume count" : nil
    }

    /// Those of the node's Pods and of Pods that it keeps room for, and those still attached.
    private func volumes(of driver: String, on node: String) -> Set<String> {
        var names: Set<String> = Set(
            state.attachments(onNode: node).filter { $0.driver == driver }
                .compactMap { state.csiVolume(of: $0)?.name })
        for other in state.pods(onNode: node) + state.nominees(of: node, before: pod)
        where !other.isFinished {
            names.formUnion(Self.volumes(of: other, in: state)[driver] ?? [])
        }
        return names
    }

    /// By driver or provisioner. A volume that is yet to be provisioned goes by its PVC's UID.
    private static func volumes(of pod: PodRecord, in state: ClusterState) -> [String: Set<String>]
    {
        var names: [String: Set<String>] = [:]
        for claim in pod.claims.compactMap(state.claim) {
            if let volume = state.volume(of: claim) {
                guard let volume = CSIVolume(volume) else { continue }
                names[volume.source.driver, default: []].insert(volume.name)
            } else if let storage = ClassRecord.of(claim, in: state) {
                names[storage.provisioner, default: []].insert(claim.uid)
            }
        }
        return names
    }

    /// A StorageClass does not say whether its provisioner is a CSI driver.
    private static func isDriver(_ name: String, for pod: PodRecord, in state: ClusterState) -> Bool
    {
        state.record(ObjectKey(.csiDrivers, name: name)) != nil
            || state.csiVolumes(of: pod).contains { $0.source.driver == name }
            || state.nodes.keys.contains { state.csiDriver(named: name, on: $0) != nil }
    }
}

/// The nodes on which a driver has room for a new volume, as its CSIStorageCapacities say.
struct CapacityRule {
    private let places: [LabelSelector]

    /// Nil when the driver does not ask for them to be considered.
    init?(for claim: ClaimRecord, in state: ClusterState) {
        guard let storage = ClassRecord.of(claim, in: state),
            state.csiDriver(named: storage.provisioner).reportsCapacity
        else { return nil }
        places = state.records(state.keys(.csiStorageCapacities, referringTo: storage.record.key))
            .map { CSIStorageCapacity($0.parse()) }
            .filter { capacity in
                capacity.volumeSizeMax.map { $0 >= claim.request } ?? false
            }.compactMap(\.nodeTopology)
    }

    func allows(_ node: NodeRecord) -> Bool { places.contains { $0.matches(node.labels) } }
}
