import JSON
import Objects

/// Where a volume of a Pod is on the machine, and what containers may do with it.
struct VolumeLocation: Equatable {
    var path: String
    /// What the kubelet keeps up to date belongs to it alone.
    var isReadOnly = false
    /// Passed on to containers as it stands, not mounted (`volumeMode: Block`).
    var isDevice = false
    /// A CSI driver mounts it.
    var isOfDriver: Bool = false
}

extension VolumeLocation {
    fileprivate init(_ target: CSIMountPoint, _ source: JSON?, isReadOnly: Bool = false) {
        self.init(
            path: target.path(),
            isReadOnly: isReadOnly || CSIVolumeSource(source ?? [:]).isReadOnly,
            isDevice: target.isBlock, isOfDriver: true)
    }
}

/// The PersistentVolume behind a claim of a Pod.
struct ClaimedVolume {
    let name: String
    /// `PersistentVolume.spec`.
    let spec: JSON
    let annotations: [String: String]

    /// Whether the kubelet makes the folder (``VolumeReclaimer``).
    var isProvisionedHere: Bool {
        annotations[LocalProvisioner.provisionedBy] == LocalProvisioner.name
    }

    var isDevice: Bool { spec["volumeMode"]?.string == "Block" }

    /// An administrator's `local` path, which may be a directory or a device with a file system.
    var isStaticLocal: Bool { spec["local"] != nil && !isDevice && !isProvisionedHere }

    /// Only with no other access mode is it known how the Pod means to use it.
    var isForOnePod: Bool { spec["accessModes"].strings == ["ReadWriteOncePod"] }

    /// The group that owns the files (`pv.beta.kubernetes.io/gid`).
    var group: Int64? { annotations["pv.beta.kubernetes.io/gid"].flatMap { Int64($0) } }

    func isReachable(fromNode name: String, labels: [String: String]) -> Bool {
        guard let required = spec["nodeAffinity"]?["required"] else { return true }
        return NodeSelector(required).matches(name: name, labels: labels)
    }

    var path: String? { spec["local"]?["path"]?.string ?? spec["hostPath"]?["path"]?.string }

    static func find(
        _ volume: JSON, of pod: Pod, in sources: PodSources
    ) throws(ConfigurationError) -> ClaimedVolume {
        let name = pod.claimName(of: volume) ?? ""
        func refusal(_ reason: String) -> ConfigurationError {
            ConfigurationError("error processing PVC \(pod.namespace)/\(name): \(reason)")
        }
        guard let claim = sources.document(.persistentVolumeClaims, pod.namespace, name) else {
            throw refusal(
                "failed to fetch PVC from API server: persistentvolumeclaims \"\(name)\" not found")
        }
        if volume["ephemeral"] != nil, !owns(pod, claim) {
            throw refusal("PVC was not created for pod \(pod.name) (pod is not owner)")
        }
        guard claim["status"]?["phase"]?.string == "Bound",
            let volumeName = claim["spec"]?["volumeName"]?.string, !volumeName.isEmpty
        else { throw refusal("PVC is not bound") }
        guard let found = sources.document(.persistentVolumes, "", volumeName) else {
            throw refusal(
                "failed to fetch PV \(volumeName) from API server: persistentvolumes "
                    + "\"\(volumeName)\" not found")
        }
        let reference = found["spec"]?["claimRef"]?["uid"]
        guard reference != nil, reference == claim["metadata"]?["uid"] else {
            throw refusal("PV \(volumeName) is bound to another PVC")
        }
        let result = ClaimedVolume(
            name: volumeName, spec: found["spec"] ?? [:],
            annotations: (found["metadata"]?["annotations"]).stringMap)
        try result.checkMode(volume, of: pod)
        return result
    }

    /// Files are mounted and devices are passed on, not the other way about.
    private func checkMode(_ volume: JSON, of pod: Pod) throws(ConfigurationError) {
        let mode = spec["volumeMode"]?.string ?? "Filesystem"
        let other = mode == "Block" ? "volumeMounts" : "volumeDevices"
        let name = volume["name"]?.string ?? ""
        let isNamed = (pod.initContainers + pod.containers).contains { container in
            (container.json[other]?.array ?? []).contains { $0["name"] == volume["name"] }
        }
        guard !isNamed else {
            throw ConfigurationError(
                "volume \(name) has volumeMode \(mode), but is specified in \(other)")
        }
        guard mode == "Filesystem" || spec["local"] != nil || spec["csi"] != nil else {
            throw ConfigurationError(
                "volume \(name) has volumeMode Block, which only local and CSI volumes may have")
        }
    }

    private static func owns(_ pod: Pod, _ claim: JSON) -> Bool {
        (claim["metadata"]?["ownerReferences"]?.array ?? []).contains {
            $0["uid"]?.string == pod.uid && $0["controller"]?.bool == true
        }
    }
}

extension PodPaths {
    /// The folder of a volume, or the path that it names; nil for kinds that this kubelet has not.
    func location(
        of volume: JSON, in pod: Pod, _ sources: PodSources
    ) throws(ConfigurationError) -> VolumeLocation? {
        if let path = volume["hostPath"]?["path"]?.string { return VolumeLocation(path: path) }
        if pod.claimName(of: volume) != nil {
            let claimed = try ClaimedVolume.find(volume, of: pod, in: sources)
            let isReadOnly = volume["persistentVolumeClaim"]?["readOnly"]?.bool ?? false
            if let target = CSIMountPoint(volume, claimed, of: pod) {
                return VolumeLocation(target, claimed.spec["csi"], isReadOnly: isReadOnly)
            }
            let mounted = claimed.spec["nfs"].map { _ in nfsFolder(claimed.name) }
            let local: String? = claimed.isStaticLocal ? localVolume(claimed.name) : nil
            guard let path = local ?? claimed.path ?? mounted else { return nil }
            return VolumeLocation(
                path: path, isReadOnly: isReadOnly, isDevice: claimed.isDevice)
        }
        if let target = CSIMountPoint(volume, nil, of: pod) {
            return VolumeLocation(target, volume["csi"])
        }
        guard let name = volume["name"]?.string else { return nil }
        if volume["emptyDir"] != nil { return VolumeLocation(path: emptyDirectory(name)) }
        if let source = volume["nfs"] {
            return VolumeLocation(
                path: nfsFolder(name), isReadOnly: source["readOnly"]?.bool ?? false)
        }
        let kinds = [
            ("configMap", "configmap"), ("secret", "secret"),
            ("projected", "projected"), ("downwardAPI", "downward-api"), ("image", "image"),
        ]
        guard let kind = kinds.first(where: { volume[$0.0] != nil }) else { return nil }
        return VolumeLocation(
            path: "\(directory)/volumes/kubernetes.io~\(kind.1)/\(name)",
            isReadOnly: true)
    }

    func emptyDirectory(_ name: String) -> String {
        "\(directory)/volumes/kubernetes.io~empty-dir/\(name)"
    }

    /// See ``PreparationStep/localVolume(_:)``.
    func localVolume(_ name: String) -> String {
        "\(directory)/volumes/kubernetes.io~local-volume/\(name)"
    }

    private func nfsFolder(_ name: String) -> String {
        "\(directory)/volumes/kubernetes.io~nfs/\(name)"
    }

    /// Holds every ``subPath(volume:container:mount:)`` of a Pod.
    static func subPaths(ofPod uid: String, _ configuration: KubeletConfiguration) -> String {
        "\(configuration.podRoot)/\(uid)/volume-subpaths"
    }

    /// Where the part of a volume that a mount names by `subPath` is bound.
    func subPath(volume: String, container: String, mount: Int) -> String {
        "\(directory)/volume-subpaths/\(volume)/\(container)/\(mount)"
    }
}
