import APISchema
import Base
import JSON
import Objects

/// Why a volume cannot be set up (`FailedMount`).
struct VolumeError: Error, Equatable {
    /// As the Pod calls it, or the name of the PersistentVolume that is refused.
    let volume: String
    let message: String
    /// What failed, in the words of the Event.
    var step = "SetUp"
    /// It is not for want of a document, so no document says when it is over.
    var mustRetry = false
}

/// Where a Pod's files are on the machine.
struct PodPaths: Sendable, Equatable {
    let directory: String
    let logDirectory: String
    /// Records where this node has found ``ExpectedData``; shared by all Pods.
    let restoredDirectory: String

    init(namespace: String, name: String, uid: String, _ configuration: KubeletConfiguration) {
        directory = "\(configuration.podRoot)/\(uid)"
        logDirectory = "\(configuration.podLogRoot)/\(namespace)_\(name)_\(uid)"
        restoredDirectory = "\(configuration.podRoot).restored"
    }

    var hostsFile: String { "\(directory)/etc-hosts" }
    var terminationLogs: String { "\(directory)/containers" }

    func terminationLog(_ container: String, attempt: UInt32) -> String {
        "\(terminationLogs)/\(container)/\(attempt)"
    }

    func log(_ container: String, attempt: UInt32) -> String {
        "\(logDirectory)/\(Self.relativeLog(container, attempt: attempt))"
    }

    /// Relative to ``logDirectory``.
    static func relativeLog(_ container: String, attempt: UInt32) -> String {
        "\(container)/\(attempt).log"
    }
}

/// Turns the volumes of a Pod into steps for the shell.
struct PodVolumes {
    let sources: PodSources
    let fields: FieldReference
    let tokens: [TokenRequest: ServiceAccountToken]
    let paths: PodPaths
    /// Of the machine's Node.
    let nodeLabels: [String: String]
    /// The PersistentVolumes that other Pods here have mounted, with the group of the first.
    let held: [String: Int64?]
    /// The volumes that containers of the Pod have mounted, by name.
    let present: Set<String>

    /// What the volumes of a Pod may hold of documents: it may name a large one thousands of times.
    private static let bytesMax = 32 * 1_024 * 1_024

    private var pod: Pod { fields.pod }
    private var group: Int64? { pod.spec["securityContext"]?["fsGroup"]?.integer }

    /// The steps for all volumes, or the first that lacks its source. One that is there already
    /// stays as it is without it, while the others change.
    func steps() throws(VolumeError) -> [PreparationStep] {
        var steps: [PreparationStep] = [
            // First, because it tells a later daemon of the Pod.
            .directory(path: paths.logDirectory, mode: 0o755, group: nil),
            .directory(path: paths.directory, mode: 0o750, group: nil),
        ]
        var shown: [String: String] = [:]
        var room = Self.bytesMax
        for volume in pod.mountedVolumes {
            do throws(VolumeError) {
                let own = try self.steps(for: volume, &room)
                if let refusal = refusal(of: volume) ?? rehearsalRefusal(of: volume) {
                    throw refusal
                }
                steps += expectingData(in: volume, own)
                if let (name, path) = dataDirectory(of: volume) { shown[name] = path }
            } catch {
                guard present.contains(volume["name"]?.string ?? "") else { throw error }
            }
        }
        return steps + [.kubeletDirectory(uid: pod.uid, volumes: shown)]
    }

    /// Of a volume with data to back up: what Kubernetes calls its directory, and where it is.
    private func dataDirectory(of volume: JSON) -> (name: String, path: String)? {
        guard let location = try? paths.location(of: volume, in: pod, sources), !location.isDevice
        else { return nil }
        let claimed: ClaimedVolume? = try? ClaimedVolume.find(volume, of: pod, in: sources)
        let name: String = claimed?.name ?? volume["name"]?.string ?? ""
        return [("emptyDir", "empty-dir"), ("local", "local-volume"), ("nfs", "nfs")]
            .first { (claimed?.spec ?? volume)[$0.0] != nil }
            .map { ("kubernetes.io~\($0.1)/\(name)", location.path) }
    }

    /// What stands against a volume whose sources are there.
    private func refusal(of volume: JSON) -> VolumeError? {
        guard let claimed = try? ClaimedVolume.find(volume, of: pod, in: sources) else {
            return nil
        }
        guard claimed.isReachable(fromNode: fields.nodeName, labels: nodeLabels) else {
            return VolumeError(
                volume: claimed.name, message: "no matching NodeSelectorTerms",
                step: "NodeAffinity check", mustRetry: true)
        }
        if let name = pod.claimName(of: volume),
            let claim = sources.document(.persistentVolumeClaims, pod.namespace, name),
            RestoreHold(of: claim) != nil
        {
            return VolumeError(
                volume: claimed.name, message: RestoreHold.message(forClaim: name), mustRetry: true)
        }
        guard claimed.isForOnePod, held.keys.contains(claimed.name) else { return nil }
        return VolumeError(
            volume: claimed.name,
            message: "volume uses the ReadWriteOncePod access mode and is already in use by "
                + "another pod",
            mustRetry: true)
    }

    /// The volumes that keep the group of another Pod, each with a warning.
    var groupConflicts: [String] {
        guard let group else { return [] }
        return pod.mountedVolumes.compactMap { volume in
            guard let claimed = try? ClaimedVolume.find(volume, of: pod, in: sources),
                claimed.spec["local"] != nil, !claimed.isDevice,
                let other = held[claimed.name] ?? nil, other != group
            else { return nil }
            return "The requested fsGroup is \(group), but the volume \(claimed.name) has GID "
                + "\(other). The volume may not be shareable."
        }
    }

    private func steps(
        for volume: JSON, _ room: inout Int
    ) throws(VolumeError) -> [PreparationStep] {
        let name = volume["name"]?.string ?? ""
        do throws(ConfigurationError) {
            guard let location = try paths.location(of: volume, in: pod, sources) else {
                throw ConfigurationError("no volume plugin matched")
            }
            return try steps(for: volume, at: location, &room)
        } catch {
            throw VolumeError(volume: name, message: error.message)
        }
    }

    private func steps(
        for volume: JSON, at location: VolumeLocation, _ room: inout Int
    ) throws(ConfigurationError) -> [PreparationStep] {
        let path = location.path
        if let source = volume["emptyDir"] { return [try emptyDirectory(source, path)] }
        if let source = volume["hostPath"] {
            return [.hostPath(path: path, type: source["type"]?.string ?? "")]
        }
        if let source = volume["nfs"] { return [nfs(source, location)] }
        // Mounted once the image is there.
        if volume["image"] != nil { return [] }
        // Published by the ``CSIVolumeManager``.
        if location.isOfDriver { return [] }
        if pod.claimName(of: volume) != nil {
            return claimed(try ClaimedVolume.find(volume, of: pod, in: sources), location)
        }
        let files = PreparationStep.fileSet(
            path: path, files: try contents(of: volume, &room), group: group)
        // What is secret stays off the disk.
        guard volume["configMap"] == nil else { return [files] }
        return [.memoryDirectory(path: path, sizeLimit: nil, group: group), files]
    }

    /// Writable by everyone, as `kubernetes.io/empty-dir` is.
    private func emptyDirectory(
        _ source: JSON, _ path: String
    ) throws(ConfigurationError) -> PreparationStep {
        let medium = source["medium"]?.string ?? ""
        if medium.hasBytePrefix("HugePages") {
            let pageBytes = try HugePages.pageBytes(ofMedium: medium, in: pod)
            return .hugePageDirectory(path: path, pageBytes: pageBytes, group: group)
        }
        if medium.isEmpty { return .emptyDirectory(path: path, group: group) }
        guard medium == "Memory" else {
            throw ConfigurationError("unknown storage medium \"\(medium)\"")
        }
        // Not more than the containers may use together, nor than the machine gives to Pods.
        let bounds = [
            source["sizeLimit"]?.string.flatMap(Quantity.init)?.value,
            PodResources.memoryLimit(of: pod), fields.allocatable.memoryBytes,
        ]
        let size = bounds.compactMap { $0 }.filter { $0 > 0 }.min()
        return .memoryDirectory(path: path, sizeLimit: size, group: group)
    }

    /// The files keep the owners that the server gives them.
    private func nfs(
        _ source: JSON, _ location: VolumeLocation, options: [String] = []
    ) -> PreparationStep {
        let folder = "\(source["server"]?.string ?? ""):\(source["path"]?.string ?? "")"
        return .nfs(
            source: folder, path: location.path,
            options: options + (location.isReadOnly ? ["ro"] : []))
    }

    private func claimed(
        _ volume: ClaimedVolume, _ location: VolumeLocation
    ) -> [PreparationStep] {
        let path = location.path
        if let source = volume.spec["nfs"] {
            return [nfs(source, location, options: volume.spec["mountOptions"].strings)]
        }
        guard !volume.isDevice else { return [.hostPath(path: path, type: "BlockDevice")] }
        guard volume.spec["local"] != nil else {
            let type = volume.spec["hostPath"]?["type"]?.string ?? ""
            return [.hostPath(path: path, type: type)]
        }
        let isNew: Bool = volume.annotations[LocalProvisioner.createdAnnotation] == nil
        var steps: [PreparationStep] = [
            volume.isProvisionedHere
                ? .provisionedVolume(path: path, mayCreate: isNew)
                : .localVolume(LocalMount(volume, at: location))
        ]
        // Who mounts a volume first decides about its group.
        if let group, !location.isReadOnly, !held.keys.contains(volume.name) {
            let policy = pod.spec["securityContext"]?["fsGroupChangePolicy"]?.string
            steps.append(
                .group(path: path, group: group, onlyOnMismatch: policy == "OnRootMismatch"))
        }
        return steps
    }

    private func contents(
        of volume: JSON, _ room: inout Int
    ) throws(ConfigurationError) -> [VolumeFile] {
        if let source = volume["configMap"] {
            let name = source["name"]?.string ?? ""
            return try files(.configMaps, name, source, defaultMode(source), &room)
        }
        if let source = volume["secret"] {
            let name = source["secretName"]?.string ?? ""
            return try files(.secrets, name, source, defaultMode(source), &room)
        }
        if let source = volume["downwardAPI"] {
            return try downwardFiles(source, defaultMode(source), &room)
        }
        guard let projected = volume["projected"] else { return [] }
        let mode = defaultMode(projected)
        var result: [VolumeFile] = []
        for source in projected["sources"]?.array ?? [] {
            if let map = source["configMap"] {
                result += try files(.configMaps, map["name"]?.string ?? "", map, mode, &room)
            } else if let secret = source["secret"] {
                let name = secret["name"]?.string ?? ""
                result += try files(.secrets, name, secret, mode, &room)
            } else if let downward = source["downwardAPI"] {
                result += try downwardFiles(downward, mode, &room)
            } else if let token = source["serviceAccountToken"] {
                result.append(try tokenFile(token, mode))
            } else if source["clusterTrustBundle"] != nil {
                throw ConfigurationError("ClusterTrustBundle projection is not supported")
            } else if source["podCertificate"] != nil {
                throw ConfigurationError("PodCertificate projection is not supported")
            }
        }
        return result
    }

    private func defaultMode(_ source: JSON) -> UInt32 { mode(source["defaultMode"]) ?? 0o644 }

    private func mode(_ value: JSON?) -> UInt32? {
        value?.integer.flatMap { UInt32(exactly: $0) }.map { $0 & 0o777 }
    }

    private func files(
        _ resource: Resource, _ name: String, _ source: JSON, _ defaultMode: UInt32,
        _ room: inout Int
    ) throws(ConfigurationError) -> [VolumeFile] {
        let isOptional = source["optional"]?.bool ?? false
        let noun = resource == .secrets ? "secret" : "configmap"
        guard let document = sources.document(resource, pod.namespace, name) else {
            if isOptional { return [] }
            throw ConfigurationError("\(noun) \"\(name)\" not found")
        }
        var result: [VolumeFile] = []
        guard let items = source["items"]?.array, !items.isEmpty else {
            for key in PodSources.keys(of: document) {
                guard let content = PodSources.content(of: document, key: key) else { continue }
                try Self.admit(content, &room)
                result.append(
                    VolumeFile(path: try checked(key), content: content, mode: defaultMode))
            }
            return result
        }
        for item in items {
            let key = item["key"]?.string ?? ""
            let path = try checked(item["path"]?.string ?? key)
            guard let content = PodSources.content(of: document, key: key) else {
                if isOptional { continue }
                throw ConfigurationError(
                    resource == .secrets
                        ? "references non-existent secret key: \(key)"
                        : "configmap references non-existent config key: \(key)")
            }
            try Self.admit(content, &room)
            let mode = mode(item["mode"]) ?? defaultMode
            result.append(VolumeFile(path: path, content: content, mode: mode))
        }
        return result
    }

    private func downwardFiles(
        _ source: JSON, _ defaultMode: UInt32, _ room: inout Int
    ) throws(ConfigurationError) -> [VolumeFile] {
        var result: [VolumeFile] = []
        for item in source["items"]?.array ?? [] {
            let path = try checked(item["path"]?.string ?? "")
            let text: String?
            if let field = item["fieldRef"] {
                text = fields.value(of: field["fieldPath"]?.string ?? "")
            } else if let reference = item["resourceFieldRef"] {
                let name = reference["containerName"]?.string
                text = (pod.containers + pod.initContainers).first { $0.name == name }
                    .flatMap { fields.value(ofResource: reference, in: $0) }
            } else {
                text = nil
            }
            guard let text else {
                throw ConfigurationError("downwardAPI item \(path) cannot be resolved")
            }
            let content = Array(text.utf8)
            try Self.admit(content, &room)
            let mode = mode(item["mode"]) ?? defaultMode
            result.append(VolumeFile(path: path, content: content, mode: mode))
        }
        return result
    }

    private static func admit(
        _ content: [UInt8], _ room: inout Int
    ) throws(ConfigurationError) {
        room -= content.count
        guard room >= 0 else {
            throw ConfigurationError("the volumes of the Pod hold more than \(bytesMax) bytes")
        }
    }

    private func tokenFile(
        _ source: JSON, _ mode: UInt32
    ) throws(ConfigurationError) -> VolumeFile {
        let path = try checked(source["path"]?.string ?? "token")
        guard let token = tokens[PodNeeds.tokenRequest(source, pod)] else {
            throw ConfigurationError("failed to fetch token: not issued yet")
        }
        // The processes read it as its owner, or by the group of the Pod, which may read it, too.
        let user = onlyUser
        return VolumeFile(
            path: path, content: Array(token.text.utf8),
            mode: user == nil && group == nil ? mode : 0o600, user: user)
    }

    /// The user that all containers run as, when the Pod says so and it is one.
    private var onlyUser: Int64? {
        let ofPod = pod.spec["securityContext"]?["runAsUser"]?.integer
        var users: Set<Int64?> = []
        for container in pod.initContainers + pod.containers {
            users.insert(container.json["securityContext"]?["runAsUser"]?.integer ?? ofPod)
        }
        return users.count == 1 ? users.first ?? nil : nil
    }

    /// The API checks this too, but older versions stored paths that it rejects.
    private func checked(_ text: String) throws(ConfigurationError) -> RelativePath {
        guard let path = try? RelativePath(validating: text), path.isForVolumeFile else {
            throw ConfigurationError("invalid path \(quotedText(text)) in volume")
        }
        return path
    }
}

extension Pod {
    func volume(named name: String) -> JSON? {
        volumes.first { $0["name"]?.string == name }
    }

    /// Those that a container names; nothing is set up for the others (`GetPodVolumeNames`).
    var mountedVolumes: [JSON] {
        guard !volumes.isEmpty else { return [] }
        let all = initContainers + containers + ephemeralContainers
        let names = Set(all.flatMap(\.volumeNames))
        return volumes.filter { names.contains($0["name"]?.string ?? "") }
    }
}

extension Container {
    /// Of the volumes that it needs.
    var volumeNames: [String] {
        let mounts = ["volumeMounts", "volumeDevices"].flatMap { field in
            (json[field]?.array ?? []).compactMap { $0["name"]?.string }
        }
        return mounts + (json["env"]?.array ?? []).compactMap {
            $0["valueFrom"]?["fileKeyRef"]?["volumeName"]?.string
        }
    }
}
