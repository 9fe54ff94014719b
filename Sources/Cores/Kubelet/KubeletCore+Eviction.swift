import APISchema
import Base
import JSON
import Objects

/// What the machine uses, as last read, and what was concluded from it.
struct UsageTrack: Sendable {
    var ticket: Ticket?
    var nextAt = Instant.zero
    var newest: MachineStatistics?
    var previous: MachineStatistics?
    /// Containers that had ended went at the last reading, and with them images came free.
    var hasCleared = false
    /// When each pressure was last seen: it is told for a while after it has passed.
    var seen: [Pressure: Instant] = [:]
    /// The disk was last relieved by an eviction, whose Pod might return and fill it again.
    var hasEvictedForDisk: Bool = false
    /// When the regular reading is due, during an extra one that may only end the disk's pressure.
    var postponedAt: Instant?

    func pressures(_ limits: KubeletLimits, at now: Instant) -> [Pressure] {
        guard !seen.isEmpty else { return [] }
        return Pressure.allCases.filter { pressure in
            seen[pressure].map { now < $0 + limits.evictionPressureTransition } ?? false
        }
    }
}

/// Ends Pods when the machine runs short, or when they take more disk than they may
/// (`pkg/kubelet/eviction`).
extension KubeletCore {
    /// The last two readings, the newer first, with the UIDs that the API has for Pods.
    package var statistics: (newest: MachineStatistics?, previous: MachineStatistics?) {
        (usage.newest.map(withMirrors), usage.previous.map(withMirrors))
    }

    /// The runtime counts static Pods under UIDs that the API does not know.
    private func withMirrors(_ statistics: MachineStatistics) -> MachineStatistics {
        var result = statistics
        for uid in statics.uids.values {
            guard let mirror = pods[uid]?.mirrorUID else { continue }
            result.pods[mirror] = result.pods.removeValue(forKey: uid)
            result.podProcesses[mirror] = result.podProcesses.removeValue(forKey: uid)
            result.podInterfaces[mirror] = result.podInterfaces.removeValue(forKey: uid)
        }
        return result
    }

    var usageDeadline: Instant? {
        usage.ticket == nil && node.isRuntimeReady && relist.last != nil ? usage.nextAt : nil
    }

    mutating func advanceUsage(_ now: Instant, _ out: inout Outbox<KubeletEffect>) {
        node.pressures = usage.pressures(limits, at: now)
        guard usage.ticket == nil, node.isRuntimeReady, usage.nextAt <= now, relist.last != nil
        else { return }
        var folders: [String] = []
        var groups: [String: String] = [:]
        var claims: [ObjectKey: String] = [:]
        for uid in order {
            guard let pod = pods[uid], pod.stage == .active else { continue }
            folders += pod.measuredFolders(isDiskShort: node.pressures.contains(.disk))
            claims.merge(pod.claimedFolders(sources)) { first, _ in first }
            groups[uid] = pod.cgroup
        }
        let ticket = tickets.next()
        usage.ticket = ticket
        out.append(
            .runtime(
                ticket,
                .statistics(
                    podRoot: configuration.podRoot, folders: folders, groups: groups,
                    claims: claims)))
    }

    /// True when the ticket was that of a reading.
    mutating func onUsage(
        _ ticket: Ticket, _ result: Result<RuntimeResponse, RuntimeError>, _ now: Instant,
        _ out: inout Outbox<KubeletEffect>
    ) -> Bool {
        guard ticket == usage.ticket else { return false }
        usage.ticket = nil
        let regularAt: Instant? = usage.postponedAt.take()
        usage.nextAt = regularAt ?? now + limits.statisticsPeriod
        guard case .success(.statistics(var statistics)) = result else { return true }
        let shortages = Shortage.all(in: statistics, limits)
        let isDiskShort: Bool = shortages.contains { $0.pressure == .disk }
        if !isDiskShort, !usage.hasEvictedForDisk || !node.pressures.contains(.disk) {
            (usage.seen[.disk], usage.hasEvictedForDisk) = (nil, false)
        }
        guard regularAt == nil else { return true }
        statistics.claims.merge(csi.statistics) { first, _ in first }
        usage.previous = usage.newest
        usage.newest = statistics
        warmer.onDiskMeasured()
        for shortage in shortages { usage.seen[shortage.pressure] = now }
        if isDiskShort { reclaimDisk(now, &out) }
        if endGreedy(statistics, now, &out) { return true }
        // Pods pay only when what nobody uses was not enough.
        if let first = shortages.first {
            recordOnNode(
                "EvictionThresholdMet", "Attempting to reclaim \(first.resource.rawValue)",
                isWarning: true, now)
        }
        let payable = shortages.first { $0.pressure != .disk || images.wasUseless }
        if let payable { evictOne(for: payable, statistics, now, &out) }
        return true
    }

    /// Removes the containers of Pods that have ended, and then the images that nobody uses
    /// any more (`reclaimNodeLevelResources`).
    private mutating func reclaimDisk(_ now: Instant, _ out: inout Outbox<KubeletEffect>) {
        images.isNeeded = true
        // Images may go again, and not all folders have been measured yet.
        if !node.pressures.contains(.disk) || usage.hasCleared { images.wasUseless = false }
        usage.hasCleared = false
        for uid in order where pods[uid]?.hasLeftContainers(now) ?? false {
            usage.hasCleared = true
            withPod(uid, now, &out) { $0.removeSandbox(&$1) }
        }
    }

    /// Pods that have written more than their limits say go whether or not the disk is full.
    private mutating func endGreedy(
        _ statistics: MachineStatistics, _ now: Instant, _ out: inout Outbox<KubeletEffect>
    ) -> Bool {
        var hasEnded = false
        for uid in order {
            guard let pod = pods[uid], pod.stage == .active, !pod.isCritical,
                let message = pod.excess(in: statistics)
            else { continue }
            out.append(.mark("pod evicted for its own disk use"))
            hasEnded = true
            withPod(uid, now, &out) { $0.evict(message, isDisruption: false, &$1) }
        }
        return hasEnded
    }

    /// One Pod at a time, then the machine is looked at again.
    private mutating func evictOne(
        for shortage: Shortage, _ statistics: MachineStatistics, _ now: Instant,
        _ out: inout Outbox<KubeletEffect>
    ) {
        var victims: [EvictionRank] = []
        for uid in order {
            guard let pod = pods[uid], pod.stage == .active, !pod.isCritical else { continue }
            victims.append(EvictionRank(pod, shortage.resource, statistics))
        }
        guard let victim = victims.min() else { return }
        if shortage.pressure == .disk { usage.hasEvictedForDisk = true }
        out.append(.mark("pod evicted under \(shortage.pressure.rawValue)"))
        let message = "The node was low on resource: \(shortage.resource.rawValue). "
            + "Threshold quantity: \(BinarySize.text(shortage.threshold)), "
            + "available: \(BinarySize.text(shortage.available)). \(victim.blame)"
        withPod(victim.uid, now, &out) {
            $0.evict(message, isDisruption: true, annotations: victim.annotations, &$1)
        }
    }

    /// Why a new Pod may not start here now; nil when it may.
    func pressureRefusal(of pod: Pod, _ now: Instant) -> String? {
        let pressures = usage.pressures(limits, at: now)
        guard !pressures.isEmpty else { return nil }
        let quality = PodResources.qualityOfService(pod)
        let toleratesMemory = pod.tolerations.contains {
            $0.tolerates(Taint(key: "node.kubernetes.io/memory-pressure", effect: "NoSchedule"))
        }
        if quality != .bestEffort || toleratesMemory {
            // A Pod that asked for memory suffers from a full disk, not from full memory.
            if pressures == [.memory] { return nil }
        }
        let names = pressures.map(\.rawValue).joined(separator: " ")
        return "The node had condition: [\(names)]. "
    }
}

/// The order in which Pods go: those above their requests first, then the less important, then
/// those furthest above (`rankMemoryPressure`, `rankDiskPressureFunc`). Nobody asks for processes,
/// so there only the last two count (`rankPIDPressure`).
struct EvictionRank: Sendable, Comparable {
    let uid: String
    private let isWithin: Bool
    private let priority: Int64
    private let excess: Int64
    /// Which containers took more than they asked for.
    let blame: String
    /// The same for programs (`evictionMessage`).
    let annotations: [String: String]

    init(_ pod: PodLifecycle, _ resource: Shortage.Resource, _ statistics: MachineStatistics) {
        uid = pod.uid
        priority = pod.pod.spec["priority"]?.integer ?? 0
        let containers = statistics.pods[pod.uid] ?? [:]
        let asked = pod.grantedPod.totalRequests[resource.rawValue]?.quantity.value ?? 0
        var used: Int64 = 0
        var blame = ""
        var offenders: [(name: String, usage: String)] = []
        for container in pod.pod.containers + pod.pod.initContainers {
            guard let use = containers[container.name] else { continue }
            let logs = pod.logFolder(of: container.name)
            let usage: Int64
            switch resource {
            case .memory: usage = use.workingSetBytes
            case .storage: usage = [use.writtenBytes, statistics.folders[logs] ?? 0].total
            case .inodes: usage = [use.writtenInodes, statistics.inodes[logs] ?? 0].total
            case .processes: continue
            }
            let requests = container.json["resources"]?["requests"]
            let request = Amount(requests?[resource.rawValue]) ?? Amount(.zero)
            used = [used, usage].total
            guard usage > request.quantity.value, resource != .inodes else { continue }
            offenders.append((container.name, BinarySize.text(usage)))
            blame += "Container \(container.name) was using \(BinarySize.text(usage)), "
                + "request is \(request), "
                + "has larger consumption of \(resource.rawValue). "
        }
        switch resource {
        case .memory: break
        case .storage:
            used = ([used] + pod.volumeFolders.compactMap { statistics.folders[$0] }).total
        case .inodes:
            used = ([used] + pod.volumeFolders.compactMap { statistics.inodes[$0] }).total
        case .processes: used = statistics.podProcesses[pod.uid] ?? 0
        }
        isWithin = resource != .processes && used <= asked
        excess = used - asked
        self.blame = blame
        annotations = [
            "starved_resource": resource.rawValue,
            "offending_containers": offenders.map(\.name).joined(separator: ","),
            "offending_containers_usage": offenders.map(\.usage).joined(separator: ","),
        ]
    }

    static func < (left: EvictionRank, right: EvictionRank) -> Bool {
        if left.isWithin != right.isWithin { return !left.isWithin }
        if left.priority != right.priority { return left.priority < right.priority }
        if left.excess != right.excess { return left.excess > right.excess }
        return left.uid < right.uid
    }
}

extension PodLifecycle {
    /// Pods of the machine itself and of the system are not evicted.
    var isCritical: Bool {
        isStatic || (pod.spec["priority"]?.integer ?? 0) >= 2_000_000_000
    }

    /// Ends the Pod as Failed with hardly any grace.
    mutating func evict(
        _ message: String, isDisruption: Bool, annotations: [String: String] = [:],
        _ turn: inout PodTurn
    ) {
        finishingGrace = turn.limits.evictionGraceSeconds
        if isDisruption { disruption = message }
        turn.events.append(
            PodEvent(
                isWarning: true, reason: "Evicted", message: message, annotations: annotations))
        fail("Evicted", message, &turn)
    }

    fileprivate func hasLeftContainers(_ now: Instant) -> Bool {
        // Until its end is told, only the runtime knows of it; of static Pods always.
        pod.isFinished && stage == .finished && sandbox.phase == .stopped
            && sandbox.retry.isDue(now)
    }

    private var hasStorageLimits: Bool {
        func isLimited(_ container: Container) -> Bool {
            container.json["resources"]?["limits"]?["ephemeral-storage"] != nil
        }
        return pod.containers.contains(where: isLimited)
            || pod.initContainers.contains(where: isLimited)
    }

    private var emptyDirectories: [(name: String, path: String, limit: Amount?)] {
        pod.volumes.compactMap { volume in
            guard let source = volume["emptyDir"], let name = volume["name"]?.string
            else { return nil }
            return (name, paths.emptyDirectory(name), Amount(source["sizeLimit"]))
        }
    }

    func logFolder(of container: String) -> String { "\(paths.logDirectory)/\(container)" }

    /// Of the volumes that take room on the disk, which those in memory do not. Containers can also
    /// write to `/etc/hosts` and their termination logs.
    var volumeFolders: [String] {
        [paths.hostsFile, paths.terminationLogs] + pod.volumes.compactMap { volume in
            guard let source = volume["emptyDir"], source["medium"]?.string != "Memory"
            else { return nil }
            return volume["name"]?.string.map(paths.emptyDirectory)
        }
    }

    /// What is mounted of local volumes, by claim.
    func claimedFolders(_ sources: PodSources) -> [(ObjectKey, String)] {
        guard volumes.prepared != nil,
            needs.documents.contains(where: { $0.resource == .persistentVolumeClaims })
        else { return [] }
        return pod.mountedVolumes.compactMap { volume in
            guard let name = pod.claimName(of: volume),
                let claimed = try? ClaimedVolume.find(volume, of: pod, in: sources),
                !claimed.isDevice, let path = claimed.spec["local"]?["path"]?.string
            else { return nil }
            return (
                ObjectKey(.persistentVolumeClaims, namespace: pod.namespace, name: name),
                claimed.isStaticLocal ? paths.localVolume(claimed.name) : path
            )
        }
    }

    /// The folders whose size can cost the Pod its place. Others are not walked.
    func measuredFolders(isDiskShort: Bool) -> [String] {
        let limited = emptyDirectories.filter { $0.limit != nil }.map(\.path)
        guard isDiskShort || hasStorageLimits else { return limited }
        return limited + volumeFolders.filter { !limited.contains($0) }
            + containers.map { logFolder(of: $0.name) }
    }

    /// What the Pod has taken beyond its own limits; nil when it keeps them
    /// (`localStorageEviction`).
    func excess(in statistics: MachineStatistics) -> String? {
        for directory in emptyDirectories {
            guard let limit = directory.limit, limit.quantity != .zero,
                statistics.folders[directory.path] ?? 0 > limit.quantity.value
            else { continue }
            return "Usage of EmptyDir volume \"\(directory.name)\" exceeds the limit "
                + "\"\(limit)\". "
        }
        guard hasStorageLimits else { return nil }
        let uses = statistics.pods[uid] ?? [:]
        let folders = volumeFolders + containers.map { logFolder(of: $0.name) }
        let taken =
            (uses.values.map(\.writtenBytes) + folders.compactMap { statistics.folders[$0] }).total
        // Containers without a limit share the sum of those that there are.
        if let limit = pod.totalLimits["ephemeral-storage"], taken > limit.quantity.value {
            return "Pod ephemeral local storage usage exceeds the total limit of containers "
                + "\(limit). "
        }
        for container in pod.containers + pod.initContainers {
            let limits = container.json["resources"]?["limits"]
            guard let limit = Amount(limits?["ephemeral-storage"]), let use = uses[container.name]
            else { continue }
            let logs = statistics.folders[logFolder(of: container.name)] ?? 0
            guard [use.writtenBytes, logs].total > limit.quantity.value else { continue }
            return "Container \(container.name) exceeded its local ephemeral storage limit "
                + "\"\(limit)\". "
        }
        return nil
    }
}
