import Base
import JSON
import Objects

/// A volume that shows the content of an image (`volumes[].image`).
struct ImageVolume: Sendable {
    enum Step: Hashable, Sendable {
        case inspecting
        case pulling
        case mounting
    }

    var isMounted = false
    var step: Step?
    /// The name or pushed image that the steps under way are about.
    var image: String = ""
    var retry = Retry()
}

extension PodLifecycle {
    /// Has the images of a container's volumes pulled and mounted; true when all are.
    mutating func mountImages(of container: ContainerTrack, _ turn: inout PodTurn) -> Bool {
        var isComplete = true
        for volume in pod.volumes {
            guard let image = volume["image"]?["reference"]?.string,
                let name = volume["name"]?.string, container.mounts(name)
            else { continue }
            let state = volumes.images[name] ?? ImageVolume()
            volumes.images[name] = state
            if state.isMounted { continue }
            isComplete = false
            guard state.step == nil, state.retry.isDue(turn.instant) else { continue }
            if let fault = Self.fault(inImageName: image) {
                noteFailedImage(name, "couldn't parse image name \"\(image)\": \(fault)", &turn)
                continue
            }
            let wanted: String = pushedImage(named: image, turn.sources) ?? image
            volumes.images[name]?.image = wanted
            take(.inspecting, name, .imageStatus(image: wanted), &turn)
        }
        return isComplete
    }

    private mutating func take(
        _ step: ImageVolume.Step, _ name: String, _ request: RuntimeRequest,
        _ turn: inout PodTurn
    ) {
        volumes.images[name]?.step = step
        send(.imageVolume(name, step), request, &turn)
    }

    mutating func onImageVolume(
        _ name: String, _ step: ImageVolume.Step,
        _ result: Result<RuntimeResponse, RuntimeError>, _ turn: inout PodTurn
    ) {
        volumes.images[name]?.step = nil
        guard stage == .active,
            let volume = pod.volume(named: name),
            let source = volume["image"], let named = source["reference"]?.string,
            let image = volumes.images[name]?.image
        else { return }
        let policy = (image == named ? source["pullPolicy"]?.string : nil) ?? "IfNotPresent"
        switch (step, result) {
        case (.inspecting, .success(.image(let found))):
            let secrets: Set<String> = pullSecrets(image, turn)
            let isEnough = found.map { turn.imageAccess.allows($0, to: secrets) } == true
                && (policy != "Always" || turn.configuration.acceptsPresentImages)
            if isEnough {
                mount(image, name, volume, &turn)
            } else if policy == "Never" {
                let text = "Container image \"\(image)\" is not present with pull policy of Never"
                for index in waitingContainers(for: name) {
                    refuseImage(
                        index, "ErrImageNeverPull", text, event: "ErrImageNeverPull", &turn)
                }
            } else {
                if found == nil { turn.firstPulls.append((image, secrets)) }
                turn.note("Pulling", "Pulling image \"\(named)\"")
                take(.pulling, name, pull(of: image, turn), &turn)
            }
        case (.pulling, .success(let response)):
            if case .image(let pulled?) = response {
                turn.pulls.append((pulled, pullSecrets(image, turn)))
            }
            mount(image, name, volume, &turn)
        case (.pulling, .failure(let error)):
            for index in waitingContainers(for: name) {
                containers[index].image = .unknown
                noteFailedPull(index, named, error.message, &turn)
            }
        case (.mounting, .success): volumes.images[name]?.isMounted = true
        case (_, .failure(let error)): noteFailedImage(name, error.message, &turn)
        case (.inspecting, .success):
            noteFailedImage(name, "the container runtime returned no image", &turn)
        }
    }

    /// The containers that have all they need but this volume.
    private func waitingContainers(for volume: String) -> [Int] {
        containers.indices.filter { index in
            guard case .ready = containers[index].image else { return false }
            return containers[index].mounts(volume)
        }
    }

    private mutating func mount(
        _ image: String, _ name: String, _ volume: JSON, _ turn: inout PodTurn
    ) {
        guard let location = try? paths.location(of: volume, in: pod, turn.sources) else { return }
        take(.mounting, name, .mountImage(reference: image, path: location.path), &turn)
    }

    private mutating func noteFailedImage(
        _ name: String, _ message: String, _ turn: inout PodTurn
    ) {
        warnOfMount(name, message, &turn)
        volumes.images[name]?.retry.noteFailure(turn.limits, now: turn.instant)
    }
}

extension ContainerTrack {
    fileprivate func mounts(_ volume: String) -> Bool {
        (spec.json["volumeMounts"]?.array ?? []).contains { $0["name"]?.string == volume }
    }
}
