package import JSON

/// An image that a Pod needs, for a container or a volume.
package struct PodImage: Sendable, Equatable {
    /// As in the spec.
    package let name: String
    package let pullPolicy: String
    /// What the Pod runs, or else what its predecessor ran.
    package let digest: String?
    /// False where it may not be pulled, or came from an archive.
    package let isPullable: Bool
    /// What the name stands for instead, whatever the pull policy.
    package var pushed: PushedImage?

    /// What a node must list for a successor of the Pod to start without the registry.
    package var reference: String {
        if let pushed { return pushed.reference }
        guard pullPolicy == "Always", let digest else { return ImageReference.listed(name) }
        return "\(ImageReference.repository(name))@\(digest)"
    }
}

extension Pod {
    package var containerStatuses: [JSON] {
        ["initContainerStatuses", "containerStatuses", "ephemeralContainerStatuses"]
            .flatMap { status[$0]?.array ?? [] }
    }

    /// Why those of its containers wait that do.
    package var waitingReasons: [String] {
        containerStatuses.compactMap { $0["state"]?["waiting"]?["reason"]?.string }
    }

    package var pullSecrets: [String] {
        (spec["imagePullSecrets"]?.array ?? []).compactMap { $0["name"]?.string }
    }

    /// By the name of the container.
    private var imageIDs: [String: String] {
        var ids: [String: String] = [:]
        for report in containerStatuses {
            ids[report["name"]?.string ?? ""] = report["imageID"]?.string
        }
        // No reference is longer, and it could make a successor's annotations too large to create.
        return ids.filter { (1...512).contains($0.value.utf8.count) }
    }

    var hasRunAllImages: Bool {
        let ids: [String: String] = imageIDs
        return (initContainers + containers).allSatisfy { ids[$0.name] != nil }
    }

    package var images: [PodImage] {
        let inherited: [String: String] = origin?.digests ?? [:]
        let ids: [String: String] = imageIDs
        let ofContainers: [PodImage] = (initContainers + containers).map { container in
            let id: String = ids[container.name] ?? ""
            let digest: String? =
                id.isEmpty ? inherited[container.image] : ImageReference.digest(id)
            return PodImage(
                name: container.image, pullPolicy: container.imagePullPolicy, digest: digest,
                isPullable: container.imagePullPolicy != "Never" && (id.isEmpty || digest != nil))
        }
        return ofContainers
            + volumes.compactMap { volume in
                guard let name = volume["image"]?["reference"]?.string else { return nil }
                let policy: String = volume["image"]?["pullPolicy"]?.string ?? "IfNotPresent"
                return PodImage(
                    name: name, pullPolicy: policy, digest: nil, isPullable: policy != "Never")
            }
    }
}
