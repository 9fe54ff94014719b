import JSON
package import Objects

/// Why a node pulls an image. Other nodes go by it when they are asked for a copy.
package struct ImageNeed: Sendable, Equatable {
    /// Nil for a warm image.
    package var pod: ObjectKey?
    /// The Pod takes another one's place, and must not wait for other nodes' pulls.
    package var isUrgent: Bool = false

    package init() {}
}

extension PodLifecycle {
    var imageNeed: ImageNeed {
        var need: ImageNeed = ImageNeed()
        (need.pod, need.isUrgent) = (key, pod.origin != nil || pod.replaces != nil)
        return need
    }

    /// The reference of the pushed image that a name stands for in the Pod's namespace.
    func pushedImage(named name: String, _ sources: PodSources) -> String? {
        guard !isStatic,
            let record = sources.documents[PushedImage.key(of: name, in: key.namespace)]
        else { return nil }
        return record.map { PushedImage($0).reference }
    }

    /// A container that restarts stays with what it has run, as long as the node has that.
    mutating func followPushes(_ index: Int, _ turn: PodTurn) {
        let container: ContainerTrack = containers[index]
        var wanted: String? = pushedImage(named: container.spec.image, turn.sources)
        if wanted != nil, let last = container.instance, !last.imageID.isEmpty,
            last.imageID != container.missingImage, last.hash == PodLabels.hash(of: container.spec)
        {
            // The runtime may report a push by another repository that has the same image.
            let isOfName: Bool =
                ImageReference.digest(last.imageID) == nil
                || ImageReference.repository(last.imageID)
                    == ImageReference.repository(container.spec.image)
            if isOfName { wanted = nil }
            if PushedImage.isReference(last.imageID) { wanted = last.imageID }
        }
        guard wanted != container.pushedImage else { return }
        containers[index].pushedImage = wanted
        containers[index].forgetImage()
    }

    /// Why a Pod's spec cannot name this image. Its digest alone entitles nobody to a pushed one.
    static func fault(inImageName name: String) -> String? {
        PushedImage.isReference(name)
            ? "the repository \(PushedImage.repository) is reserved"
            : ImageReference.fault(in: name)
    }
}
