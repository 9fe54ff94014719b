import Base
import JSON
import Objects

/// One CSI volume of one Pod, with all that the API says about it.
struct CSIUse: Sendable, Equatable {
    var target: CSIMountPoint
    private let source: CSIVolumeSource
    private let pod: Pod
    /// `PersistentVolume.spec`; empty for an inline volume.
    let spec: JSON
    let driver: CSIDriver
    /// Nil for an inline volume.
    let claim: ExpandingClaim?
    /// Nil also when it is being deleted.
    let attachment: VolumeAttachment?
    var isReadOnly: Bool
    private var secrets: [ObjectKey: JSON] = [:]
    /// By audience.
    private var tokens: [String: ServiceAccountToken] = [:]

    /// Nil for a volume of another kind, and for one whose PVC is not usable.
    init?(
        _ volume: JSON, of pod: Pod, _ sources: PodSources,
        tokens issued: [TokenRequest: ServiceAccountToken]
    ) {
        let claimed: ClaimedVolume? = try? ClaimedVolume.find(volume, of: pod, in: sources)
        guard let json = volume["csi"] ?? claimed?.spec["csi"],
            let target = CSIMountPoint(volume, claimed, of: pod)
        else { return nil }
        self.target = target
        self.pod = pod
        source = CSIVolumeSource(json)
        spec = claimed?.spec ?? [:]
        driver = CSIDriver(sources.document(.csiDrivers, "", source.driver) ?? [:])
        claim = pod.claimName(of: volume)
            .flatMap { sources.document(.persistentVolumeClaims, pod.namespace, $0) }
            .map(ExpandingClaim.init)
        attachment = sources.document(.volumeAttachments, "", source.attachmentName(for: pod))
            .map(VolumeAttachment.init).flatMap { $0.isBeingDeleted ? nil : $0 }
        isReadOnly = source.isReadOnly || volume["persistentVolumeClaim"]?["readOnly"] == true
        for key in source.secrets(for: pod) { secrets[key] = sources.documents[key] ?? nil }
        for request in driver.tokenRequests(for: pod) { tokens[request.audience] = issued[request] }
        if needsAttachment { self.target.attachmentUID = attachment?.uid }
    }

    var podUID: String { pod.uid }
    var needsAttachment: Bool { !target.isInline && driver.isAttachRequired }
    var accessModes: [String] { spec["accessModes"].strings }

    /// What a driver's error message must not carry into an Event.
    var confidential: [String] {
        let values: [String] = secrets.values.flatMap { Self.data(of: $0).values }
        return (values + tokens.values.map(\.text)).filter { !$0.isEmpty }
            .sorted { ($1.utf8.count, $0) < ($0.utf8.count, $1) }
    }

    /// The arguments for a call about the published volume, without secrets.
    func call(_ plugin: CSIPlugin, staging: CSIMountPoint?) -> CSICall {
        var call: CSICall = CSICall(endpoint: plugin.endpoint, point: target)
        call.staging = staging
        call.accessMode = accessMode(plugin)
        call.fsType = source.fsType
        call.mountFlags = spec["mountOptions"].strings
        call.mountGroup = plugin.capabilities.contains(.mountGroup) ? group : nil
        call.isReadOnly = isReadOnly
        call.publishContext = needsAttachment ? attachment?.attachmentMetadata ?? [:] : [:]
        call.volumeContext = source.attributes
        return call
    }

    func secrets(for use: CSIVolumeSource.SecretUse) throws(ConfigurationError) -> [String: String]
    {
        guard let key = source.secret(for: use, namespace: pod.namespace) else { return [:] }
        guard let secret = secrets[key] else {
            throw ConfigurationError(
                "Secret \(key.namespace)/\(key.name) of \(use.rawValue) not found")
        }
        return Self.data(of: secret)
    }

    func checkLifecycleMode() throws(ConfigurationError) {
        let mode: String = target.isInline ? "Ephemeral" : "Persistent"
        guard !driver.volumeLifecycleModes.contains(mode) else { return }
        throw ConfigurationError(
            "volume mode \"\(mode)\" not supported by driver \(source.driver): its CSIDriver must "
                + "list the mode in spec.volumeLifecycleModes")
    }

    /// The arguments of `NodePublishVolume`.
    func publication(
        _ plugin: CSIPlugin, staging: CSIMountPoint?
    ) throws(ConfigurationError) -> CSICall {
        let prefix: String = "csi.storage.k8s.io/"
        var call: CSICall = call(plugin, staging: staging)
        call.secrets = try secrets(for: .publish)
        if driver.wantsPodInfo {
            call.volumeContext[prefix + "pod.name"] = pod.name
            call.volumeContext[prefix + "pod.namespace"] = pod.namespace
            call.volumeContext[prefix + "pod.uid"] = pod.uid
            call.volumeContext[prefix + "serviceAccount.name"] = pod.serviceAccountName
            call.volumeContext[prefix + "ephemeral"] = String(target.isInline)
        }
        guard !driver.tokenRequests.isEmpty else { return call }
        let statuses: [(String, JSON)] = tokens.sorted { $0.key < $1.key }.map { audience, token in
            let members: [(String, JSON)] = [
                ("token", .string(token.text)),
                ("expirationTimestamp", .string(token.expiresAt.rfc3339)),
            ]
            return (audience, .object(JSONObject(members)))
        }
        let text: String = String(decoding: JSON.object(JSONObject(statuses)).bytes, as: UTF8.self)
        if driver.wantsTokensInSecrets {
            call.secrets[prefix + "serviceAccount.tokens"] = text
        } else {
            call.volumeContext[prefix + "serviceAccount.tokens"] = text
        }
        return call
    }

    /// Gives the files to the Pod's `fsGroup` where the driver's `fsGroupPolicy` allows it.
    func ownership(_ plugin: CSIPlugin) -> [PreparationStep] {
        guard let group, !isReadOnly, !target.isBlock, driver.fsGroupPolicy != "None",
            !plugin.capabilities.contains(.mountGroup)
        else { return [] }
        let isExclusive: Bool =
            target.isInline || accessModes.contains { $0.hasBytePrefix("ReadWriteOnce") }
        guard driver.fsGroupPolicy == "File" || (isExclusive && !source.fsType.isEmpty) else {
            return []
        }
        let policy: String? = pod.spec["securityContext"]?["fsGroupChangePolicy"]?.string
        return [
            .group(path: target.path(), group: group, onlyOnMismatch: policy == "OnRootMismatch")
        ]
    }

    private var group: Int64? { pod.spec["securityContext"]?["fsGroup"]?.integer }

    private func accessMode(_ plugin: CSIPlugin) -> CSICall.AccessMode {
        let countsWriters: Bool = plugin.capabilities.contains(.singleNodeMultiWriter)
        switch accessModes.first {
        case "ReadOnlyMany": return .multiNodeReaderOnly
        case "ReadWriteMany": return .multiNodeMultiWriter
        case "ReadWriteOncePod": return countsWriters ? .singleNodeSingleWriter : .singleNodeWriter
        default: return countsWriters ? .singleNodeMultiWriter : .singleNodeWriter
        }
    }

    private static func data(of secret: JSON) -> [String: String] {
        secret["data"].stringMap.compactMapValues { text in
            Base64.decode(text).map { String(decoding: $0, as: UTF8.self) }
        }
    }
}

extension CSIMountPoint {
    /// Where a volume of a Pod is published; nil unless it is a CSI volume.
    init?(_ volume: JSON, _ claimed: ClaimedVolume?, of pod: Pod) {
        if let claimed, let source = claimed.spec["csi"].map(CSIVolumeSource.init) {
            self.init(
                driver: source.driver, handle: source.handle, name: claimed.name, podUID: pod.uid)
            isBlock = claimed.isDevice
        } else if let source = volume["csi"], let name = volume["name"]?.string {
            self.init(
                driver: CSIVolumeSource(source).driver,
                handle: "csi-" + Self.digest(pod.uid + name), name: name, podUID: pod.uid)
            isInline = true
        } else {
            return nil
        }
    }

    /// Its entry in `Node.status.volumesInUse`.
    var volumeName: String { Node.volumeName(driver: driver, handle: handle) }
}

extension CSIVolumeSource {
    func attachmentName(for pod: Pod) -> String {
        VolumeAttachment.name(driver: driver, handle: handle, node: pod.nodeName ?? "")
    }

    func secrets(for pod: Pod) -> [ObjectKey] {
        SecretUse.allCases.compactMap { secret(for: $0, namespace: pod.namespace) }
    }
}

extension CSIDriver {
    func tokenRequests(for pod: Pod) -> [TokenRequest] {
        tokenRequests.map {
            TokenRequest(
                namespace: pod.namespace, serviceAccount: pod.serviceAccountName,
                audience: $0.audience, expirationSeconds: $0.expirationSeconds, podName: pod.name,
                podUID: pod.uid)
        }
    }
}
