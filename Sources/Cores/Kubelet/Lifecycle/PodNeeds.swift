package import JSON
package import Objects

/// The documents, Services and tokens without which a Pod cannot be set up.
struct PodNeeds: Sendable, Equatable {
    /// Sorted, without repetition.
    private(set) var documents: [ObjectKey] = []
    private(set) var serviceNamespaces: [String]
    private(set) var tokens: [TokenRequest] = []
    /// By ``CSIMountPoint/name``.
    private(set) var csiVolumes: [String] = []

    /// - Parameters:
    ///   - sources: what is known by now; a claim tells its PersistentVolume.
    ///   - volumes: those that count, unless it is the mounted ones.
    init(
        _ pod: Pod, _ sources: PodSources = PodSources(documents: [:], services: [:]),
        volumes: [JSON]? = nil, isStatic: Bool = false
    ) {
        serviceNamespaces = Set(["default", pod.namespace]).sorted()
        let volumes: [JSON] = volumes ?? pod.mountedVolumes
        var keys: Set<ObjectKey> = PodReferences(pod, volumes: volumes).keys
        var asked: Set<TokenRequest> = []
        if let name = pod.spec["runtimeClassName"]?.string, !name.isEmpty {
            keys.insert(ObjectKey(.runtimeClasses, name: name))
        }
        for volume in volumes {
            if let name = pod.claimName(of: volume) {
                let claim = sources.document(.persistentVolumeClaims, pod.namespace, name)
                if let bound = claim?["spec"]?["volumeName"]?.string, !bound.isEmpty {
                    keys.insert(ObjectKey(.persistentVolumes, name: bound))
                    let found = sources.document(.persistentVolumes, "", bound)
                    keys.formUnion(addCSI(found?["spec"]?["csi"], named: bound, pod, sources))
                }
            }
            keys.formUnion(addCSI(volume["csi"], named: volume["name"]?.string ?? "", pod, sources))
            for source in volume["projected"]?["sources"]?.array ?? [] {
                guard let token = source["serviceAccountToken"] else { continue }
                tokens.append(Self.tokenRequest(token, pod))
            }
        }
        tokens = tokens.filter { asked.insert($0).inserted }
        // Tokens are bound to the account's UID, and end with it.
        for token in tokens {
            keys.insert(
                ObjectKey(.serviceAccounts, namespace: token.namespace, name: token.serviceAccount))
        }
        if !isStatic {
            keys.formUnion(Set(pod.imageNames).map { PushedImage.key(of: $0, in: pod.namespace) })
        }
        documents = keys.sorted()
    }

    /// Notes a CSI volume and its driver's tokens; returns the documents that it needs.
    private mutating func addCSI(
        _ json: JSON?, named name: String, _ pod: Pod, _ sources: PodSources
    ) -> [ObjectKey] {
        guard let source = json.map(CSIVolumeSource.init) else { return [] }
        csiVolumes.append(name)
        let driver: JSON? = sources.document(.csiDrivers, "", source.driver)
        tokens += CSIDriver(driver ?? [:]).tokenRequests(for: pod)
        let attachment: ObjectKey = ObjectKey(
            .volumeAttachments, name: source.attachmentName(for: pod))
        return [ObjectKey(.csiDrivers, name: source.driver)] + source.secrets(for: pod)
            + (source.handle.isEmpty ? [] : [attachment])
    }

    static func tokenRequest(_ source: JSON, _ pod: Pod) -> TokenRequest {
        TokenRequest(
            namespace: pod.namespace, serviceAccount: pod.serviceAccountName,
            audience: source["audience"]?.string ?? "",
            expirationSeconds: source["expirationSeconds"]?.integer ?? 3_600,
            podName: pod.name, podUID: pod.uid)
    }
}

extension Pod {
    /// The objects that a kubelet reads for the Pod, whether they exist or not. A mirror Pod has
    /// none.
    package func neededObjects(reading read: (ObjectKey) -> JSON?) -> [ObjectKey] {
        guard mirroredUID == nil else { return [] }
        var sources: PodSources = PodSources(documents: [:], services: [:])
        while true {
            let keys: [ObjectKey] = PodNeeds(self, sources).documents
            let unread: [ObjectKey] = keys.filter {
                [.persistentVolumeClaims, .persistentVolumes].contains($0.resource)
                    && sources.documents[$0] == nil
            }
            guard !unread.isEmpty else { return keys }
            for key in unread {
                let object: JSON? = read(key)
                // Anyone's PVC may name any volume, and must not get that volume's Secrets.
                let owner: JSON? = object?["spec"]?["claimRef"]
                let claim: ObjectKey = ObjectKey(
                    .persistentVolumeClaims, namespace: owner?["namespace"]?.string ?? "",
                    name: owner?["name"]?.string ?? "")
                let isUsable: Bool = key.resource != .persistentVolumes || keys.contains(claim)
                sources.documents[key] = .some(isUsable ? object : .none)
            }
        }
    }
}
