import Base
import JSON
import Objects

/// Stops what takes more than its shared volume's size, before it fills the storage.
///
/// CephFS's quota misses two things. It does not count a file that is deleted but still open: the
/// nodes are asked to kill the processes that hold it, and one that goes on writing is detached.
/// And it is checked late, and only when a file grows, so that sparse files of any total length can
/// be made and then filled. What such a volume holds beyond its size is promised to no other. If
/// that much is not free, the volume is mounted anew, without the right to write data.
///
/// It acts on the node of the active metadata server, whose figures no Pod can hide a file from.
struct OverrunGuard: Sendable {
    private static let period: Span = .seconds(1)
    /// The metadata server is asked only when the OSD has grown by this much.
    private static let growthBytesMin: Int64 = 16 << 20
    /// An excess is rounded up to this, so that the Secret is seldom written.
    private static let excessStepBytes: Int64 = 16 << 20
    /// Until then, a file that was just deleted may be counted twice.
    private static let countingDelay: Span = .seconds(15)
    /// How long a node has for the kill.
    private static let killDelay: Span = .seconds(5)
    /// An image's name, and the inodes of its files whose holders are to be killed.
    private static let annotation: String = "podmesh.io/deleted-files"
    /// Of one request. Further files follow in the next.
    private static let filesMax: Int = 1_000

    private(set) var due: Instant = .zero
    private var last: (usage: OSDUsage, time: Instant)?
    /// The least that the OSD has held since the metadata server was last asked.
    private var calmBytes: Int64 = 0
    private var overSince: [String: Instant] = [:]
    private var requests: [String: (time: Instant, inodes: Set<Int64>, deletedBytes: Int64)] = [:]

    static func problem(of image: String) -> String {
        "the volume \(image) holds far more than its size, and takes no data; delete files in it, "
            + "or expand its PVC"
    }

    /// What this node has been asked to do.
    static func kills(_ view: StorageView, on node: String) -> [StorageTask] {
        view.objects.attachments.filter { $0.nodeName == node }.compactMap { attachment in
            let words: [Substring] =
                (attachment.metadata.annotations[annotation] ?? "").splitBytes(separator: " ")
            guard let image = words.first.map(String.init), PersistentVolume.isImageName(image)
            else { return nil }
            let kill: StorageAction = .killHolders(
                of: words.dropFirst().compactMap { Int64($0) }, image: image,
                persistentVolume: attachment.persistentVolumeName ?? "")
            let done: ObjectWrite = attachment.patch([
                "metadata": ["annotations": [annotation: .null]]
            ])
            return StorageTask(.overrun(image), [kill, .write(done)])
        }
    }

    mutating func begin(_ view: StorageView, _ local: LocalStorage, at now: Instant) -> StorageTask?
    {
        guard due <= now, let cluster = view.cluster, local.running.contains(.metadataServer)
        else { return nil }
        let isWatching: Bool =
            !overSince.isEmpty || !cluster.overrun.isEmpty
            || view.objects.attachments.contains {
                guard let user = AttachmentPlanner.user(of: $0) else { return false }
                return user.isOverrun || cluster.excess[user.directory ?? ""] != nil
            }
        due = now + Self.period
        return StorageTask(
            .overruns,
            [.inspectShared(ifUsedBytesExceed: isWatching ? -1 : calmBytes + Self.growthBytesMin)])
    }

    mutating func tasks(
        _ osd: OSDUsage?, _ shared: SharedUsage?, _ view: StorageView, at now: Instant
    ) -> [StorageTask] {
        guard let cluster = view.cluster else { return [] }
        var isNearlyFull: Bool = false
        if var osd {
            // The smallest OSD fills first.
            osd.totalBytes = cluster.members.map(\.bytes).reduce(osd.totalBytes, min)
            isNearlyFull = osd.isNearlyFull(after: exchange(&last, with: (osd, now)), at: now)
            calmBytes = shared == nil ? min(calmBytes, osd.usedBytes) : osd.usedBytes
        }
        let volumes: [String: SharedUsage.Volume] = shared?.volumes ?? [:]
        overSince = overSince.filter { volumes[$0.key] != nil }
        requests = requests.filter { volumes[$0.key] != nil }
        guard shared != nil else { return [] }
        var tasks: [StorageTask] = []
        var overrun: Set<String> = []
        // The metadata server forgets a volume that is not mounted, but its data stays.
        var excess: [String: Int64] = cluster.excess
        var freeBytes: Int64 = view.report?.freeBytes ?? 0
        for (image, volume) in volumes.sorted(by: { $0.key < $1.key }) {
            let attachments: [VolumeAttachment] = view.objects.attachments.filter {
                !$0.isBeingDeleted && !AttachmentPlanner.clients(of: $0).isEmpty
                    && $0.name
                        == VolumeAttachment.name(
                            driver: StorageCluster.driver, handle: image, node: $0.nodeName)
            }
            let isOverrun: Bool = cluster.overrun.contains(image)
            // Ordinary writes end up a little beyond the quota, too.
            let margin: Int64 = isOverrun ? 0 : max(volume.sizeBytes / 4, 64 << 20)
            let beyond: Int64 = volume.namedBytes - volume.sizeBytes
            excess[image] = beyond > margin ? Self.rounded(beyond) : nil
            let growth: Int64 = SharedVolumes.footprint(
                of: image, bytes: (excess[image] ?? 0) - (cluster.excess[image] ?? 0))
            if beyond > margin, isOverrun || isNearlyFull || growth > freeBytes {
                overrun.insert(image)
            }
            freeBytes = max(0, freeBytes - max(0, growth))
            for attachment in attachments
            where AttachmentPlanner.user(of: attachment)?.isOverrun ?? false != isOverrun {
                let reason: String =
                    isOverrun ? Self.problem(of: image) : "the volume \(image) takes data again"
                tasks.append(Self.detach(attachment, reason))
            }
            tasks += stopHolders(
                in: image, volume, attachments, isNearlyFull: isNearlyFull, at: now)
        }
        if overrun != cluster.overrun || excess != cluster.excess {
            let write: ObjectWrite = cluster.write(overrun: overrun, excess: excess)
            tasks.append(StorageTask(.overrun(""), [.write(write)]))
        }
        return tasks
    }

    private static func rounded(_ bytes: Int64) -> Int64 {
        min(StorageCluster.excessBytesMax, (bytes / excessStepBytes + 1) * excessStepBytes)
    }

    private mutating func stopHolders(
        in image: String, _ volume: SharedUsage.Volume, _ attachments: [VolumeAttachment],
        isNearlyFull: Bool, at now: Instant
    ) -> [StorageTask] {
        let deletedBytes: Int64 = volume.deletedBytes
        guard deletedBytes > 0, volume.namedBytes + deletedBytes > volume.sizeBytes else {
            (overSince[image], requests[image]) = (nil, nil)
            return []
        }
        let since: Instant = overSince[image] ?? now
        overSince[image] = since
        let isSure: Bool = now - since >= Self.countingDelay
        var excess: Int64 = deletedBytes + (isSure ? volume.namedBytes : 0) - volume.sizeBytes
        // A reader may keep a file that was replaced, as long as that does no harm.
        let sparesReaders: Bool = deletedBytes <= volume.sizeBytes && !isNearlyFull
        let files: [SharedUsage.DeletedFile] = volume.deleted
            .filter { $0.isOpenForWriting || !sparesReaders }
            .sorted { ($0.bytes, $0.inode) > ($1.bytes, $1.inode) }.prefix(Self.filesMax)
            .prefix { exchange(&excess, with: excess - $0.bytes) > 0 }.map(\.self)
        guard !files.isEmpty else { return [] }
        func holders(of files: [SharedUsage.DeletedFile]) -> [VolumeAttachment] {
            let clients: Set<String> = Set(files.flatMap(\.clients))
            return attachments.filter {
                !clients.isDisjoint(with: AttachmentPlanner.clients(of: $0))
            }
        }
        let request: (time: Instant, inodes: Set<Int64>, deletedBytes: Int64)? = requests[image]
        let survivors: [SharedUsage.DeletedFile] = files.filter {
            request?.inodes.contains($0.inode) == true
        }
        if let request, !survivors.isEmpty {
            guard now - request.time >= Self.killDelay else { return [] }
            if deletedBytes > request.deletedBytes + Self.growthBytesMin {
                let reason: String = "deleted files that are still open outgrow the volume \(image)"
                return holders(of: survivors).map { Self.detach($0, reason) }
            }
        }
        requests[image] = (now, Set(files.map(\.inode)), deletedBytes)
        let text: JSON = .string(([image] + files.map { "\($0.inode)" }).joined(separator: " "))
        return holders(of: files).map { attachment in
            let patch: JSON = ["metadata": ["annotations": [Self.annotation: text]]]
            return StorageTask(.overrun(attachment.name), [.write(.patch(attachment.key, patch))])
        }
    }

    /// The kubelet stops the Pods of a volume that has lost its attachment.
    private static func detach(_ attachment: VolumeAttachment, _ reason: String) -> StorageTask {
        let warning: StorageWarning = attachment.warning(
            "VolumeOverrun", "Pods on \(attachment.nodeName) restart on a new mount: \(reason)")
        return StorageTask(
            .overrun(attachment.name),
            [.write(.delete(attachment.key, uid: attachment.uid)), .warn(warning)])
    }
}
