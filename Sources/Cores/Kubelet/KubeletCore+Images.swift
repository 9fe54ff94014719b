import Base
import JSON
import Objects

/// The images on the machine, and which of them nobody has used for long.
struct ImageTrack: Sendable {
    struct Use: Sendable {
        var firstSeen: Instant
        var lastUsed: Instant
    }

    var uses: [String: Use] = [:]
    var nextAt: Instant?
    var listing: Ticket?
    var removing: [Ticket: UInt64] = [:]
    /// The disk is short, so room is to be made now.
    var isNeeded = false
    /// The round under way is one of those that come every ``KubeletLimits/imageCollectionPeriod``.
    var isRegular = false
    /// The last round found nothing that could go.
    var wasUseless = false
    /// Those of all Nodes; nil until the daemon has told them.
    var architectures: Set<String>?
}

/// Removes images when the disk that holds them fills, those unused for longest first
/// (`pkg/kubelet/images/image_gc_manager.go`).
extension KubeletCore {
    var imagesDeadline: Instant? {
        images.listing == nil && images.removing.isEmpty && node.isRuntimeReady
            ? images.nextAt : nil
    }

    mutating func advanceImages(_ now: Instant, _ out: inout Outbox<KubeletEffect>) {
        guard node.isRuntimeReady, relist.last != nil, images.listing == nil,
            images.removing.isEmpty
        else { return }
        let nextAt = images.nextAt ?? now
        images.isRegular = nextAt <= now
        guard images.isNeeded || images.isRegular else { return }
        if images.isRegular { images.nextAt = now + limits.imageCollectionPeriod }
        let ticket = tickets.next()
        images.listing = ticket
        out.append(.runtime(ticket, .listImages))
    }

    /// True when the ticket was one of the collection's.
    mutating func onImages(
        _ ticket: Ticket, _ result: Result<RuntimeResponse, RuntimeError>, _ now: Instant,
        _ out: inout Outbox<KubeletEffect>
    ) -> Bool {
        if images.removing.removeValue(forKey: ticket) != nil {
            if images.removing.isEmpty, usage.ticket == nil, node.pressures.contains(.disk) {
                usage.postponedAt = usage.postponedAt ?? usage.nextAt
                usage.nextAt = now
            }
            return true
        }
        guard ticket == images.listing else { return false }
        images.listing = nil
        let isNeeded = images.isNeeded
        images.isNeeded = false
        guard case .success(.images(let present)) = result else { return true }
        note(present, now)
        writeAccess(&out)
        let freed = collect(present, isNeeded: isNeeded, now, &out)
        if isNeeded { images.wasUseless = !freed }
        return true
    }

    private mutating func note(_ present: [ImageState], _ now: Instant) {
        let used = usedImages
        var fresh: [String: ImageTrack.Use] = [:]
        for image in present {
            var use = images.uses[image.id] ?? .init(firstSeen: now, lastUsed: .zero)
            // Warm images are the last to go.
            if !node.warmImages.isDisjoint(with: image.names) {
                use.lastUsed = now + .nanoseconds(-1)
            }
            if image.isKept || !used.isDisjoint(with: image.names) { use.lastUsed = now }
            fresh[image.id] = use
        }
        images.uses = fresh
        node.images = present
        imageAccess.keepOnly(Set(present.flatMap(\.names)))
        publishUnsupportedImages()
    }

    /// The names of all images that a Pod of this machine runs, has run or is about to, as long as
    /// it has containers.
    var usedImages: Set<String> {
        var used: Set<String> = []
        for uid in order {
            guard let pod = pods[uid], pod.stage != .removed,
                pod.stage != .finished || pod.sandbox.phase != .none
            else { continue }
            for volume in pod.pod.volumes {
                guard let image = volume["image"]?["reference"]?.string else { continue }
                used.insert(ImageReference.full(image))
            }
            used.formUnion(pod.volumes.images.values.map(\.image))
            for container in pod.containers {
                used.insert(container.spec.image)
                for instance in [container.instance, container.previous] {
                    if let id = instance?.imageID { used.insert(id) }
                }
                if case .ready(let image) = container.image { used.insert(image.id) }
            }
        }
        return used
    }

    /// The size of the images that would go before the disk is full.
    package var unusedImageBytes: Int64 {
        guard !configuration.acceptsPresentImages else { return 0 }
        let used: Set<String> = usedImages
        return node.images.filter { !$0.isKept && used.isDisjoint(with: $0.names) }
            .map { Int64(clamping: $0.sizeBytes) }.total
    }

    /// True when something could be removed.
    private mutating func collect(
        _ present: [ImageState], isNeeded: Bool, _ now: Instant,
        _ out: inout Outbox<KubeletEffect>
    ) -> Bool {
        // What was imported by hand cannot be pulled again.
        guard !configuration.acceptsPresentImages, let system = usage.newest?.imageFileSystem,
            system.capacityBytes > 0
        else { return false }
        let taken = system.capacityBytes - system.availableBytes
        let high = system.capacityBytes / 100 * limits.imageCollectionHighPercent
        guard isNeeded || taken >= high else { return false }
        let low = system.capacityBytes / 100 * limits.imageCollectionLowPercent
        var surplus = isNeeded ? Int64.max : taken - low
        var freed: Int64 = 0
        let idle = present.filter { image in
            guard let use = images.uses[image.id] else { return false }
            // An unused image goes before any Pod does, however new it is.
            return use.lastUsed < now && (isNeeded || use.firstSeen + limits.imageAgeMin <= now)
        }.sorted { left, right in
            let (first, second) = (images.uses[left.id], images.uses[right.id])
            let keys = (
                (first?.lastUsed ?? .zero, first?.firstSeen ?? .zero, left.id),
                (second?.lastUsed ?? .zero, second?.firstSeen ?? .zero, right.id)
            )
            return keys.0 < keys.1
        }
        for image in idle where surplus > 0 {
            let ticket = tickets.next()
            images.removing[ticket] = image.sizeBytes
            node.images.removeAll { $0.id == image.id }
            out.append(.mark("image collected"))
            out.append(.runtime(ticket, .removeImage(id: image.id)))
            freed = [freed, Int64(clamping: image.sizeBytes)].total
            if !isNeeded { surplus -= Int64(clamping: image.sizeBytes) }
        }
        if images.isRegular, taken >= high, freed < taken - low { warnOfDisk(system, freed, now) }
        return !idle.isEmpty
    }

    private mutating func warnOfDisk(
        _ system: MachineStatistics.FileSystem, _ freed: Int64, _ now: Instant
    ) {
        let free = Int64(Double(system.availableBytes) * 100 / Double(system.capacityBytes))
        recordOnNode(
            "FreeDiskSpaceFailed",
            "Insufficient free disk space on the node's image filesystem (\(100 - free)% of "
                + "\(BinarySize.rounded(system.capacityBytes)) used). Failed to free sufficient "
                + "space by deleting unused images (freed \(freed) bytes). Investigate disk usage, "
                + "as it could be used by active images, logs, volumes, or other data.",
            isWarning: true, now)
    }
}

extension ImageState {
    /// All by which containers and Pods may call it.
    var names: Set<String> { Set([id] + repoDigests + tags) }

    func isListed(as name: String) -> Bool { tags.contains(name) || repoDigests.contains(name) }

    /// The sandboxes' own image, which no container names, and what no registry could bring back.
    var isKept: Bool {
        isPinned || isImported || (tags + repoDigests).contains { $0.containsBytes("/pause") }
    }

    /// A pull leaves a digest in the repository of its tag; the import of an archive does not.
    var isImported: Bool {
        !Set(repoDigests.map(ImageReference.repository))
            .isSuperset(of: tags.map(ImageReference.repository))
    }
}
