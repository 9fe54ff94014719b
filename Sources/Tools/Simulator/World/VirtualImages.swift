import Base
import Kubelet
import Objects

/// The images of one machine, and the registry as that machine sees it.
struct VirtualImages: Sendable {
    /// By the name that the registry has for each, the names by which it was pulled.
    private var pulled: [String: Set<String>] = [:]
    private var cancelled: UInt64?

    static var disk: MachineStatistics.FileSystem {
        var disk: MachineStatistics.FileSystem = MachineStatistics.FileSystem()
        (disk.capacityBytes, disk.availableBytes) = (50 << 30, 40 << 30)
        return disk
    }

    static func state(_ name: String) -> ImageState {
        let version: String = String(name.utf8.reduce(0) { $0 &* 31 &+ UInt32($1) })
        let digest: String = ImageReference.digest(name) ?? "sha256:\(version)"
        var image: ImageState = ImageState(
            id: "sha256:\(name)", repoDigests: ["\(ImageReference.repository(name))@\(digest)"],
            sizeBytes: 1_000_000)
        image.tags = [ImageReference.listed(name)]
        return image
    }

    private static func find(_ reference: String, among images: [ImageState]) -> ImageState? {
        let listed: String = ImageReference.listed(reference)
        return images.first { ($0.tags + $0.repoDigests).contains(listed) }
    }

    private static func resolve(_ reference: String, _ knobs: RuntimeKnobs) -> String? {
        knobs.registryImages.filter { find(reference, among: [state($0)]) != nil }.min()
    }

    /// An image that was pulled by its digest has no tag.
    private func present(_ knobs: RuntimeKnobs) -> [ImageState] {
        knobs.presentImages.union(pulled.keys).sorted().map { name in
            var image: ImageState = Self.state(name)
            if !knobs.presentImages.contains(name) {
                image.tags.removeAll { pulled[name]?.contains($0) != true }
            }
            for listed in image.tags + image.repoDigests {
                image.architectures[listed] = knobs.architectures[name]
            }
            return image
        }
    }

    /// Nil for the usual time.
    func pullTime(of reference: String, _ knobs: RuntimeKnobs) -> Span? {
        guard knobs.registryOutages == 0 else { return .seconds(10) }
        return Self.resolve(reference, knobs)
            .flatMap { pulled[$0] == nil ? knobs.pullTimes[$0] : nil }
    }

    mutating func perform(
        _ request: RuntimeRequest, _ knobs: RuntimeKnobs
    ) -> Result<RuntimeResponse, RuntimeError> {
        switch request {
        case .imageStatus(let image):
            return .success(.image(Self.find(image, among: present(knobs))))
        case .warmImage(let number, _, _) where number == cancelled:
            return .failure(RuntimeError(.other, "context canceled"))
        case .pullImage(let image, _, _), .warmImage(_, let image, _):
            guard knobs.registryOutages == 0 else {
                return .failure(RuntimeError(.deadline, "dial tcp: i/o timeout"))
            }
            guard let name = Self.resolve(image, knobs) else {
                return .failure(
                    RuntimeError(.imageNotFound, "rpc error: code = NotFound desc = \(image)"))
            }
            pulled[name, default: []].insert(ImageReference.listed(image))
            return perform(.imageStatus(image: image), knobs)
        case .listImages: return .success(.images(present(knobs)))
        case .cancelWarmImage(let number): cancelled = number
        case .removeImage(let id): pulled = pulled.filter { Self.state($0.key).id != id }
        default: break
        }
        return .success(.done)
    }
}

extension World {
    /// Puts an image into the registry, for all architectures or only some.
    package func publishImage(_ name: String, pullSeconds: Int64, only: Set<String>? = nil) {
        plan.runtime.architectures[name] = only
        plan.runtime.registryImages.insert(name)
        plan.runtime.pullTimes[name] = .seconds(pullSeconds)
    }
}
