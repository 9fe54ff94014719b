import Base
import JSON
import Objects

extension PodLifecycle {
    /// Asks whether the image is there; seldom while a pull would come too soon after the last.
    mutating func advanceImage(_ index: Int, _ turn: inout PodTurn) {
        let container = containers[index]
        // The result of an abandoned pull must not be taken for that of another image.
        guard container.hasAskedForImage || !isInFlight(.pullImage(container.name)) else { return }
        if container.isInImageBackOff(turn.instant) {
            beginImageBackOff(index, &turn)
            guard let lookAt = container.imageLookAt, lookAt <= turn.instant else { return }
        }
        let image = container.spec.image
        if let fault = Self.fault(inImageName: image) {
            let text = "Failed to apply default image tag \"\(image)\": "
                + "couldn't parse image name \"\(image)\": \(fault)"
            refuseImage(index, "InvalidImageName", text, event: "InspectFailed", &turn)
            return
        }
        warnOfMissingSecrets(&turn)
        containers[index].image = .inspecting
        containers[index].imageAsked = container.wantedImage
        containers[index].fallback = nil
        send(.inspectImage(container.name), .imageStatus(image: container.wantedImage), &turn)
    }

    private func warnOfMissingSecrets(_ turn: inout PodTurn) {
        let names = (pod.spec["imagePullSecrets"]?.array ?? []).compactMap { $0["name"]?.string }
        let missing = names.filter {
            !$0.isEmpty && turn.sources.document(.secrets, pod.namespace, $0) == nil
        }
        guard !missing.isEmpty else { return }
        turn.warn(
            "FailedToRetrieveImagePullSecret",
            "Unable to retrieve some image pull secrets (\(missing.joined(separator: ", "))); "
                + "attempting to pull the image may not succeed.")
    }

    private mutating func beginImageBackOff(_ index: Int, _ turn: inout PodTurn) {
        let container = containers[index]
        guard container.waiting?.reason == "ErrImagePull"
        else { return }
        let text = "Back-off pulling image \"\(container.failedImage)\""
        let cause = container.waiting?.message.map { ": ErrImagePull: \($0)" } ?? ""
        containers[index].waiting = .init(reason: "ImagePullBackOff", message: text + cause)
        turn.note("BackOff", text, container: container)
        turn.warn("Failed", "Error: ImagePullBackOff", container: container)
    }

    mutating func onImageInspected(
        _ index: Int, _ result: Result<RuntimeResponse, RuntimeError>, _ turn: inout PodTurn
    ) {
        containers[index].image = .unknown
        guard stage == .active, containers[index].hasAskedForImage else { return }
        let container = containers[index]
        let name = container.spec.image
        let wanted: String = container.wantedImage
        switch result {
        case .success(.image(let image?))
        where container.fallback == nil && mayBePresent(container, turn)
            && turn.imageAccess.allows(image, to: pullSecrets(wanted, turn)):
            containers[index].noteImage(image)
            turn.note(
                "Pulled",
                "Container image \"\(name)\" already present on machine and can be accessed "
                    + "by the pod",
                container: container)
        case .success(.image(nil))
        where container.pushedImage != pushedImage(named: name, turn.sources):
            containers[index].missingImage = container.instance?.imageID
        case .success(.image)
        where container.spec.imagePullPolicy == "Never" && container.pushedImage == nil:
            // Nobody learns here which images others have pulled.
            let text = "Container image \"\(name)\" is not present with pull policy of Never"
            refuseImage(index, "ErrImageNeverPull", text, event: "ErrImageNeverPull", &turn)
        case .success(.image) where container.isInImageBackOff(turn.instant):
            containers[index].imageLookAt = turn.instant + turn.limits.imageLookPeriod
        case .success(.image(let found)):
            if lookForFallback(index, &turn) { return }
            containers[index].image = .pulling(since: turn.instant)
            prepareFallback(index, found, turn)
            if found == nil { turn.firstPulls.append((wanted, pullSecrets(wanted, turn))) }
            turn.note("Pulling", "Pulling image \"\(name)\"", container: container)
            send(.pullImage(container.name), pull(of: wanted, turn), &turn)
        case .failure(let error) where error.code == .imageNameInvalid:
            let text = "Failed to apply default image tag \"\(name)\": \(error.message)"
            refuseImage(index, "InvalidImageName", text, event: "InspectFailed", &turn)
        case .failure(let error):
            let text = "Failed to inspect image \"\(name)\": \(error.message)"
            refuseImage(index, "ImageInspectError", text, event: "InspectFailed", &turn)
        case .success:
            containers[index].retry.noteFailure(turn.limits, now: turn.instant)
        }
    }

    /// Whether an image that is on the machine already will do.
    private func mayBePresent(_ container: ContainerTrack, _ turn: PodTurn) -> Bool {
        container.spec.imagePullPolicy != "Always" || turn.configuration.acceptsPresentImages
            || container.pushedImage != nil
    }

    func pull(of image: String, _ turn: PodTurn) -> RuntimeRequest {
        let credentials = PullCredentials.credentials(for: image, pod: pod, sources: turn.sources)
        return .pullImage(image: image, credentials: credentials, need: imageNeed)
    }

    /// The Pod's Secrets that have a login for an image.
    func pullSecrets(_ image: String, _ turn: PodTurn) -> Set<String> {
        PullCredentials.secrets(for: image, pod: pod, sources: turn.sources)
    }

    /// The reason is told once, and the image looked for again after a while.
    mutating func refuseImage(
        _ index: Int, _ reason: String, _ text: String, event: String, _ turn: inout PodTurn
    ) {
        if containers[index].waiting?.message != text {
            turn.warn(event, text, container: containers[index])
            turn.warn("Failed", "Error: \(reason)", container: containers[index])
        }
        containers[index].waiting = .init(reason: reason, message: text)
        containers[index].retry.noteFailure(turn.limits, now: turn.instant)
    }

    mutating func onImagePulled(
        _ index: Int, _ result: Result<RuntimeResponse, RuntimeError>, _ turn: inout PodTurn
    ) {
        let container = containers[index]
        if case .success(.image(let image?)) = result {
            turn.pulls.append((image, pullSecrets(container.imageAsked, turn)))
        }
        // The container may have started with its fallback.
        guard case .pulling(let since) = container.image else { return }
        containers[index].image = .unknown
        guard stage == .active, container.hasAskedForImage else { return }
        let name = container.spec.image
        switch result {
        case .success(.image(let image?)):
            containers[index].noteImage(image)
            let time = GoDuration.text(.milliseconds((turn.instant - since).milliseconds))
            turn.note(
                "Pulled",
                "Successfully pulled image \"\(name)\" in \(time) (\(time) including waiting). "
                    + "Image size: \(image.sizeBytes) bytes.",
                container: container)
        case .failure(let error):
            let isRejected: Bool = error.code == .imageNotFound || error.code == .permissionDenied
            if !isRejected, fallBack(index, because: error.message, &turn) { return }
            noteFailedPull(index, name, error.message, &turn)
        case .success:
            noteFailedPull(
                index, name, "the container runtime returned no image after the pull", &turn)
        }
    }

    mutating func noteFailedPull(
        _ index: Int, _ image: String, _ message: String, _ turn: inout PodTurn
    ) {
        let container = containers[index]
        turn.warn(
            "Failed", "Failed to pull image \"\(image)\": \(message)",
            container: container)
        turn.warn("Failed", "Error: ErrImagePull", container: container)
        containers[index].waiting = .init(reason: "ErrImagePull", message: message)
        // Servers have no rate limit, and one that is back should end the wait soon.
        if pushedImage(named: image, turn.sources) != nil { containers[index].imageBackOff.reset() }
        containers[index].imageBackOff.noteTry(endedAt: turn.instant, now: turn.instant)
        containers[index].imageFailedAt = turn.instant
        let isLookedFor = image == container.spec.image && mayBePresent(container, turn)
        containers[index].imageLookAt =
            isLookedFor ? turn.instant + turn.limits.imageLookPeriod : nil
        containers[index].failedImage = image
        containers[index].holdUntil = turn.instant + turn.limits.retryDelay
    }
}

extension ContainerTrack {
    var wantedImage: String { pushedImage ?? spec.image }

    /// The answer that comes is for the image that is wanted now.
    var hasAskedForImage: Bool { imageAsked == wantedImage }

    /// The last pull failed too recently for another one.
    func isInImageBackOff(_ now: Instant) -> Bool {
        imageFailedAt.map { imageBackOff.mayRetry(after: $0) > now } ?? false
    }

    /// Another image is wanted: what was found, or waited for, is of no use
    /// (`GetBackoffKey`).
    mutating func forgetImage() {
        switch image {
        case .inspecting, .pulling: break
        case .unknown, .ready: image = .unknown
        }
        imageFailedAt = nil
        failedImage = ""
        holdUntil = nil
        restartBackOff.reset()
        retry.hasten()
    }

    mutating func noteImage(_ state: ImageState) {
        image = .ready(state)
        imageFailedAt = nil
        retry.noteSuccess()
        // The image of a volume is still to be had.
        guard !hasExited, failedImage.isEmpty || failedImage == spec.image else { return }
        waiting = nil
    }
}
