import Base
import Objects

/// What a container with `imagePullPolicy: Always` runs when the registry does not deliver: the
/// digest that it ran before, or that the Pod's predecessor did. A registry that rejects the pull
/// has the last word.
struct ImageFallback: Sendable {
    let reference: String
    /// Nil unless it is on the node, and open to the Pod's credentials.
    var image: ImageState?
    /// When a successor stops waiting. A container that restarts waits for the pull's result.
    var deadline: Instant?
    var isUsed: Bool = false
}

extension PodLifecycle {
    /// True if the pull is to wait until the runtime has said whether the fallback is there.
    mutating func lookForFallback(_ index: Int, _ turn: inout PodTurn) -> Bool {
        let container: ContainerTrack = containers[index]
        guard container.fallback == nil, container.spec.imagePullPolicy == "Always",
            container.pushedImage == nil,
            let earlier = earlierImage(of: container)
        else { return false }
        containers[index].fallback = ImageFallback(reference: earlier)
        containers[index].image = .inspecting
        send(.inspectImage(container.name), .imageStatus(image: earlier), &turn)
        return true
    }

    /// Always in the repository that the spec names: the Pod's author may have written its origin.
    private func earlierImage(of container: ContainerTrack) -> String? {
        let name: String = container.spec.image
        var digest: String? = pod.origin?.digests[name]
        if let last = container.instance {
            let isSame: Bool =
                last.hash == PodLabels.hash(of: container.spec)
                || ImageReference.listed(last.image) == ImageReference.listed(name)
            digest = isSame ? ImageReference.digest(last.imageID) : nil
        }
        return digest.map {
            "\(ImageReference.repository(name))@\(ImageReference.digest(name) ?? $0)"
        }
    }

    mutating func prepareFallback(_ index: Int, _ found: ImageState?, _ turn: PodTurn) {
        let container: ContainerTrack = containers[index]
        guard let found, container.fallback != nil,
            turn.imageAccess.allows(found, to: pullSecrets(container.spec.image, turn))
        else { return }
        // Else a worker could choose any version of the repository that this node holds.
        if container.instance == nil, pod.origin?.isTrusted == false,
            !found.isListed(as: ImageReference.listed(container.spec.image))
        {
            return
        }
        containers[index].fallback?.image = found
        guard container.instance == nil, container.imageFailedAt == nil else { return }
        // Init containers start one after the other, and must not add up their waits.
        let hasWaited: Bool = containers.contains { $0.fallback?.isUsed == true }
        containers[index].fallback?.deadline =
            turn.instant + turn.limits.successorPullWait.scaled(by: hasWaited ? 0.2 : 1)
    }

    mutating func endWaitForPull(_ index: Int, _ turn: inout PodTurn) {
        guard case .pulling = containers[index].image, containers[index].hasAskedForImage,
            let deadline = containers[index].fallback?.deadline, deadline <= turn.instant
        else { return }
        _ = fallBack(index, because: "the registry has not delivered it in time", &turn)
    }

    /// False if there is nothing to fall back on.
    mutating func fallBack(_ index: Int, because cause: String, _ turn: inout PodTurn) -> Bool {
        let container: ContainerTrack = containers[index]
        guard let fallback = container.fallback, let image = fallback.image else { return false }
        containers[index].fallback?.isUsed = true
        containers[index].noteImage(image)
        turn.warn(
            "UsingPreviousImage",
            "Running \(fallback.reference) as before, because \"\(container.spec.image)\" was "
                + "not pulled: \(cause)", container: container)
        return true
    }
}
