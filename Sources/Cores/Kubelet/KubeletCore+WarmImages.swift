import Base
import JSON
import Objects

/// Connects ``ImageWarmer`` to the runtime and the API.
extension KubeletCore {
    var warmImageListKey: ObjectKey { WarmImageList.key(ofNode: configuration.nodeName) }

    mutating func onWarmImageList(_ json: JSON?) {
        warmer.onList(WarmImageList(json ?? [:]))
        node.warmImages = Set(warmer.wanted.map(\.reference))
        areNeedsStale = true
    }

    mutating func advanceWarmer(_ now: Instant, _ out: inout Outbox<KubeletEffect>) {
        guard warmer.isStale || warmer.pull != nil, warmer.isEnabled else { return }
        let disk: MachineStatistics.FileSystem =
            usage.newest?.imageFileSystem ?? MachineStatistics.FileSystem()
        if let request = warmer.cancellation(disk, arePodsPulling: queue.hasPulls, at: now) {
            out.append(.runtime(tickets.next(), request))
        }
        if let request = warmer.discard(disk, present: node.images) {
            out.append(.runtime(tickets.next(), request))
        }
        guard warmer.pull == nil, !queue.hasPulls, disk.capacityBytes > 0, shutdown == nil,
            images.listing == nil, images.removing.isEmpty, node.isReady,
            node.document?.isReady == true
        else { return }
        warmer.isStale = false
        let view: ImageWarmer.View = ImageWarmer.View(
            present: node.images, used: usedImages, disk: disk, access: imageAccess,
            sources: sources)
        publish(space: warmer.space(view))
        for id in warmer.takeExpired(view, at: now) {
            let ticket: Ticket = tickets.next()
            images.removing[ticket] = 0
            images.nextAt = now
            out.append(.runtime(ticket, .removeImage(id: id)))
        }
        guard !node.pressures.contains(.disk), let request = warmer.begin(view, &tickets, at: now),
            let pull = warmer.pull
        else { return }
        if !node.images.contains(where: { $0.isListed(as: pull.image.reference) }) {
            imageAccess.reserve(pull.image.reference, for: pull.secrets)
            writeAccess(&out)
        }
        out.append(.runtime(pull.ticket, request))
    }

    /// Every node reads each write of a Node, so the figure has a margin, and changes only when the
    /// truth leaves that.
    private mutating func publish(space: Int64) {
        let told: Int64? =
            node.annotations[Node.warmImageSpaceAnnotation]?.string.flatMap { Int64($0) }
        guard told.map({ $0 > space || $0 < space / 4 * 3 }) ?? true else { return }
        node.annotations[Node.warmImageSpaceAnnotation] = .string(String(space - space / 8))
    }

    /// True when the ticket was that of the background pull.
    mutating func onWarmImage(
        _ ticket: Ticket, _ result: Result<RuntimeResponse, RuntimeError>, _ now: Instant,
        _ out: inout Outbox<KubeletEffect>
    ) -> Bool {
        guard let pull = warmer.pull, pull.ticket == ticket else { return false }
        var added: String?
        switch result {
        case .success(.image(let image?)):
            if images.uses[image.id] == nil { added = image.id }
            notePulls([(image, pull.secrets)], now, &out)
        case .failure(let error) where !pull.isCancelled:
            warmer.onPullFailed(pull.image.reference, error, at: now)
            recordOnNode(
                "ImageNotWarm",
                "Failed to pull image \"\(pull.image.reference)\" ahead of a failover: "
                    + error.message, isWarning: true, now)
        default: break
        }
        warmer.onFinished(adding: added, at: now)
        return true
    }
}
