import Base
import JSON
import Objects

/// Pulls the images of this node's ``WarmImageList`` in the background.
///
/// Invariants:
/// 1. One pull runs at a time, and it is cancelled when a Pod needs the registry.
/// 2. A pull begins only if its estimate fits the budget and leaves the disk clear of pressure.
/// 3. It removes only images that it has pulled itself, and that no Pod has used since.
/// 4. What a cancelled pull has fetched stays only while it is wanted and the disk has room.
struct ImageWarmer: Sendable {
    /// What the warmer sees of the kubelet.
    struct View {
        let present: [ImageState]
        /// The names and IDs of the images that this node's Pods use.
        let used: Set<String>
        let disk: MachineStatistics.FileSystem
        let access: ImageAccess
        let sources: PodSources
    }

    /// A pull under way.
    struct Pull: Sendable {
        let ticket: Ticket
        let image: WarmImage
        /// See ``PullCredentials/secrets(for:pod:sources:)``.
        let secrets: Set<String>
        fileprivate(set) var isCancelled: Bool = false
    }

    /// A failover or a rollback may want an image again.
    private static let retention: Span = .minutes(10)
    /// Time for `imagePullPolicy: Always` to find that a tag has not changed. Otherwise a frequent
    /// CronJob would keep a large image from ever arriving.
    private static let tagCheckTime: Span = .seconds(2)
    /// What a registry still allows is left to Pods.
    private static let rateLimitPause: Span = .minutes(60)

    private let limits: KubeletLimits
    private(set) var wanted: [WarmImage] = []
    private(set) var pull: Pull?
    /// When the pull gives way, unless the Pods' pulls are over by then.
    private(set) var deadline: Instant?
    /// Something has changed that may let a pull begin.
    var isStale: Bool = false
    private var retries: [String: (delay: Span, at: Instant)] = [:]
    /// Until when nothing is pulled from a registry, by its host.
    private var pauses: [String: Instant] = [:]
    /// When each image that it has pulled was last wanted, by ID.
    private var owned: [String: Instant] = [:]
    /// The images of which the runtime keeps a part.
    private var partial: Set<String> = []
    /// What was pulled since the disk was last measured.
    private var unmeasuredBytes: Int64 = 0

    init(_ limits: KubeletLimits) { self.limits = limits }

    var isEnabled: Bool { limits.warmImagesPercent > 0 }

    var secrets: [ObjectKey] { wanted.flatMap(\.secretKeys) }

    mutating func onList(_ list: WarmImageList) {
        wanted = list.images.sorted { $0.key < $1.key }.flatMap(\.value)
        let references: Set<String> = Set(wanted.map(\.reference))
        retries = retries.filter { references.contains($0.key) }
    }

    mutating func onDiskMeasured() { (unmeasuredBytes, isStale) = (0, true) }

    mutating func onPodPull(isPresent: Bool, at now: Instant) {
        guard pull != nil else { return }
        deadline = min(deadline ?? .distantFuture, isPresent ? now + Self.tagCheckTime : now)
    }

    /// Of any pull of this node.
    mutating func onPullFailed(_ image: String, _ error: RuntimeError, at now: Instant) {
        guard error.code != .imageNameInvalid, error.message.containsBytes("429 Too Many Requests")
        else { return }
        pauses = pauses.filter { $0.value > now }
        pauses[Self.registry(of: image)] = now + Self.rateLimitPause
    }

    private static func registry(of image: String) -> String {
        String(ImageReference.repository(image).prefix(beforeByte: "/"))
    }

    /// - Parameter id: of the image, if the pull has added it to the node.
    mutating func onFinished(adding id: String?, at now: Instant) {
        guard let pull = pull.take() else { return }
        (deadline, isStale) = (nil, true)
        if pull.isCancelled {
            partial.insert(pull.image.reference)
        } else {
            partial.remove(pull.image.reference)
        }
        if let id {
            owned[id] = now
            unmeasuredBytes += pull.image.diskBytes
        }
        // Also after a success, in case the image is collected again or listed by another name.
        let last: Span = retries[pull.image.reference]?.delay ?? .seconds(5)
        let delay: Span = pull.isCancelled ? last : min(last * 2, .minutes(30))
        retries[pull.image.reference] = (delay, now + delay)
    }

    /// Returns the request that cancels the pull, if it must end now.
    mutating func cancellation(
        _ disk: MachineStatistics.FileSystem, arePodsPulling: Bool, at now: Instant
    ) -> RuntimeRequest? {
        let isInTheWay: Bool = arePodsPulling && deadline.map { $0 <= now } ?? false
        if isInTheWay || !arePodsPulling { deadline = nil }
        guard let running = pull, !running.isCancelled else { return nil }
        if !isInTheWay, headroom(disk) >= 0 { return nil }
        pull?.isCancelled = true
        return .cancelWarmImage(number: running.ticket.number)
    }

    /// Returns the request that frees the parts of images, if they must go now.
    mutating func discard(_ disk: MachineStatistics.FileSystem, present: [ImageState])
        -> RuntimeRequest?
    {
        guard !partial.isEmpty, pull == nil else { return nil }
        // A Pod's own pull may have completed the image.
        let isNeeded: Bool = wanted.contains { image in
            partial.contains(image.reference)
                && !present.contains { image.names.allSatisfy($0.isListed) }
        }
        guard !isNeeded || headroom(disk) < 0 else { return nil }
        partial = []
        return .discardPartialPulls
    }

    /// What can be written before the disk comes near to pressure.
    private func headroom(_ disk: MachineStatistics.FileSystem) -> Int64 {
        let percent: Int64 = disk.capacityBytes / 100
        let reserve: Int64 = percent * limits.evictionImageDiskPercent + min(5 * percent, 2 << 30)
        return disk.availableBytes - reserve
    }

    /// How many more bytes warm images may take.
    func space(_ view: View) -> Int64 {
        let references: Set<String> = Set(wanted.map(\.reference))
        let spent: Int64 = view.present.filter { image in
            view.used.isDisjoint(with: image.names)
                && (owned[image.id] != nil || !references.isDisjoint(with: image.names))
        }.reduce(0) { $0 + WarmImage.diskBytes(ofSize: Int64(clamping: $1.sizeBytes)) }
        let budget: Int64 = view.disk.capacityBytes / 100 * limits.warmImagesPercent
        return max(0, min(budget - spent, headroom(view.disk) - unmeasuredBytes))
    }

    /// The IDs of the images to remove.
    mutating func takeExpired(_ view: View, at now: Instant) -> [String] {
        let references: Set<String> = Set(wanted.map(\.reference))
        var expired: [String] = []
        let known: [String: Instant] = exchange(&owned, with: [:])
        for image in view.present where !image.isKept && view.used.isDisjoint(with: image.names) {
            guard let last = known[image.id] else { continue }
            if !references.isDisjoint(with: image.names) {
                owned[image.id] = now
            } else if now - last < Self.retention {
                owned[image.id] = last
            } else {
                expired.append(image.id)
            }
        }
        return expired
    }

    /// Begins the next pull, if there is one.
    mutating func begin(
        _ view: View, _ tickets: inout TicketCounter, at now: Instant
    ) -> RuntimeRequest? {
        let space: Int64 = space(view)
        for image in wanted where retries[image.reference].map({ $0.at <= now }) ?? true {
            guard pauses[Self.registry(of: image.reference)] ?? now <= now,
                image.secretKeys.allSatisfy({ view.sources.documents[$0] != nil })
            else { continue }
            let name: String = image.reference
            let secrets: Set<String> = PullCredentials.secrets(
                for: name, pod: image.user, sources: view.sources)
            let present: ImageState? = view.present.first { image.names.allSatisfy($0.isListed) }
            guard present.map({ !view.access.allows($0, to: secrets) }) ?? (image.diskBytes < space)
            else { continue }
            let ticket: Ticket = tickets.next()
            pull = Pull(ticket: ticket, image: image, secrets: secrets)
            return .warmImage(
                number: ticket.number, image: name,
                credentials: PullCredentials.credentials(
                    for: name, pod: image.user, sources: view.sources))
        }
        return nil
    }
}

extension WarmImage {
    fileprivate var secretKeys: [ObjectKey] {
        pullSecrets.map { ObjectKey(.secrets, namespace: namespace, name: $0) }
    }

    /// A Pod with the same credentials.
    fileprivate var user: Pod {
        Pod([
            "metadata": ["namespace": .string(namespace)],
            "spec": ["imagePullSecrets": .array(pullSecrets.map { ["name": .string($0)] })],
        ])
    }
}
