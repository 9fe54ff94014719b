import Base
import JSON
import Objects

/// Stages and publishes the CSI volumes that Pods on this node want, and undoes it for those that
/// none wants any more.
///
/// Pods tell their ``CSIDemand`` and read their ``CSISupply``; each volume is a ``CSIVolume``.
///
/// Invariants:
/// 1. A volume that needs attaching is in `Node.status.volumesInUse` from before it is staged until
///    after it is unstaged. The leader detaches it only when it is not, or the node is fenced.
/// 2. Such a volume is staged and published only while this node's view of the API is current.
/// 3. Nothing is unpublished before the Pods of the API are known, nor while containers may use it.
struct CSIVolumeManager: Sendable {
    private(set) var registry: CSIRegistry = CSIRegistry()
    /// By ``CSIMountPoint/volumeName``.
    private var volumes: [String: CSIVolume] = [:]
    /// By Pod UID.
    private var demands: [String: CSIDemand] = [:]
    private(set) var supplies: [String: CSISupply] = [:]
    private var inUseWrite: WriteSlot = WriteSlot()
    /// The last `volumesInUse` that was sent, as long as it may yet take effect.
    private var unsettledInUse: [String]?
    /// Until then the leader will not have given this node's volumes to another.
    private var viewExpiresAt: Instant = .zero
    private var isStale: Bool = false
    private(set) var deadline: Instant?

    /// Whether ``advance(_:_:knowsPods:_:)`` may find something to do.
    func isDue(_ now: Instant) -> Bool { isStale || deadline.map { $0 <= now } ?? false }

    func concerns(_ podUID: String) -> Bool { demands[podUID] != nil || supplies[podUID] != nil }

    /// Whether a driver is unmounting something.
    var isUnmounting: Bool { volumes.values.contains(where: \.isUnmounting) }

    /// By PVC, what drivers last reported.
    var statistics: [(ObjectKey, MachineStatistics.FileSystem)] {
        volumes.keys.sorted().compactMap { volumes[$0]?.meter.reading }
    }

    // MARK: Inputs

    /// The Node, the CSINode or the list of Pods has changed.
    mutating func invalidate() { isStale = true }

    mutating func onMountsFound(_ points: [CSIMountPoint]) {
        for point in points { volumes[point.volumeName, default: CSIVolume(point)].adopt(point) }
        isStale = true
    }

    mutating func onSockets(_ sockets: [String: String]) {
        registry.onSockets(sockets)
        isStale = true
    }

    /// True when volumes may have waited for this contact.
    mutating func onContact(_ contact: Instant, _ fencing: Fencing, at now: Instant) -> Bool {
        let wasCurrent: Bool = now < viewExpiresAt
        viewExpiresAt = fencing.end(after: contact, toleration: .zero)
        guard !wasCurrent, !volumes.isEmpty else { return false }
        inUseWrite.hasten()
        isStale = true
        return true
    }

    /// - Parameter demand: nil for a Pod that the kubelet has dropped.
    mutating func note(_ demand: CSIDemand?, of podUID: String) {
        guard demands[podUID] != demand else { return }
        demands[podUID] = demand
        isStale = true
    }

    mutating func onFinished(
        _ ticket: Ticket, _ result: Result<RuntimeResponse, RuntimeError>, _ node: Node?,
        _ turn: inout CSITurn
    ) {
        if registry.onFinished(ticket, result, node, &turn) {
            isStale = true
        } else if let name = volumes.first(where: { $0.value.awaits(ticket) })?.key {
            volumes[name]?.onFinished(ticket, result, &turn)
            isStale = true
        }
    }

    mutating func onWritten(_ ticket: Ticket, _ result: WriteResult, _ turn: inout CSITurn) {
        if inUseWrite.onWritten(ticket, result, &turn) {
            if case .success = result { unsettledInUse = nil }
        } else if !registry.onWritten(ticket, result, &turn) {
            let isOwn: Bool = volumes.keys.sorted().contains {
                volumes[$0]?.expansion.write.onWritten(ticket, result, &turn) == true
            }
            guard isOwn else { return }
        }
        isStale = true
    }

    // MARK: Work

    /// Returns the UIDs of the Pods whose supply has changed.
    mutating func advance(
        _ node: Node?, _ csiNode: CSINode?, knowsPods: Bool, _ turn: inout CSITurn
    ) -> [String] {
        isStale = false
        registry.advance(node, csiNode, &turn)
        if knowsPods {
            advanceVolumes(on: node, &turn)
            if let node { reportInUse(on: node, &turn) }
        }
        let deadlines: [Instant?] =
            registry.deadlines + [inUseWrite.deadline] + volumes.values.flatMap(\.deadlines)
        deadline = deadlines.compactMap { $0 }.filter { $0 > turn.now }.min()
        let before: [String: CSISupply] = supplies
        supplies = [:]
        for volume in volumes.values { volume.addSupplies(to: &supplies) }
        return demands.keys.filter { supplies[$0] != before[$0] }.sorted()
    }

    private mutating func advanceVolumes(on node: Node?, _ turn: inout CSITurn) {
        // Both from one version of the Node: the leader unlists a volume before it detaches it.
        let listed: Set<String> = Set(node?.volumesInUse ?? [])
            .intersection(node?.volumesAttached ?? [])
        var uses: [String: [CSIUse]] = [:]
        for use in demands.sorted(by: { $0.key < $1.key }).flatMap(\.value.uses) {
            let name: String = use.target.volumeName
            uses[name, default: []].append(use)
            if volumes[name] == nil { volumes[name] = CSIVolume(use.target) }
        }
        let plugins: [String: CSIPlugin] = registry.plugins
        for name in volumes.keys.sorted() {
            guard var volume = volumes.removeValue(forKey: name) else { continue }
            let context: CSIVolume.Context = CSIVolume.Context(
                uses: uses[name] ?? [], demands: demands, plugin: plugins[volume.driver],
                isListed: listed.contains(name) && unsettledInUse?.contains(name) != false,
                isViewCurrent: turn.now < viewExpiresAt)
            volume.advance(context, &turn)
            if !volume.isEmpty { volumes[name] = volume }
        }
    }

    private mutating func reportInUse(on node: Node, _ turn: inout CSITurn) {
        let names: [String] = volumes.filter(\.value.isInUse).keys.sorted()
        guard names != node.volumesInUse || unsettledInUse != nil, inUseWrite.isFree(turn.now)
        else { return }
        unsettledInUse = names
        let list: JSON = names.isEmpty ? .null : .array(names.map(JSON.string))
        inUseWrite.send(
            .patch(node.key, ["status": ["volumesInUse": list]], subresource: "status"), &turn)
    }
}
