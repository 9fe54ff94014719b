import Base
import Objects

/// Finds the next step toward what the Secret and the node's goal ask for.
///
/// Invariants:
/// 1. An OSD with data is erased only for the goal ``StorageGoal/leave(isForced:)``, and only when
///    Ceph has dropped it or, as the last one, it has been found to hold no volume.
/// 2. A monitor's store is discarded only while the others have a quorum without it.
/// 3. Without a quorum, only monitors that `podmesh storage recover` has given up leave the map. A
///    restored snapshot may have forgotten members, so the Secret's silence proves nothing.
struct MemberPlanner: Sendable {
    static let noQuorum: String =
        "Ceph's monitors have no quorum; start the storage nodes, and allow TCP ports 3310 to 3326 "
        + "between them. If most are lost for good, run \"podmesh storage recover\" on one that is "
        + "left, or if all their disks are lost, \"podmesh storage recover --start-over\""
    static let joining: String =
        "waiting for the monitor to join; allow TCP port 3310 between the storage nodes, and see "
        + "/var/log/podmesh-ceph-mon.log"
    static let dropped: String =
        "this node's earlier storage was lost or removed; run \"podmesh storage disable\" first"
    static let foreign: String =
        "the directory ceph in this node's data directory holds the replicated volumes of another "
        + "cluster; move it away, and reboot"

    static let forgotten: String =
        "the cluster does not know this node's storage; run \"podmesh storage enable\" to use it "
        + "again, or move the directory ceph out of the data directory and reboot"

    let node: String
    let address: String
    var view: StorageView = StorageView()
    var local: LocalStorage = LocalStorage()
    /// Nil before this round has looked. The state is nil without a quorum.
    var ceph: (depth: StorageAction.Depth, state: CephState?)?
    var mayStart: Bool = true
    var isMonitorLate: Bool = false
    var isOSDLate: Bool = false
    /// Its daemons have had old keys for so long that no further storage node is awaited.
    var areKeysLate: Bool = false

    init(node: String, address: String) { (self.node, self.address) = (node, address) }

    /// The Secret, unless the node has not caught up with the cluster yet.
    var stored: StorageCluster? { view.isCurrent ? view.cluster : nil }

    /// What the cluster says of this node's OSD, by the node's own copy of the Secret.
    var record: StorageMember? {
        local.member.flatMap { own in
            local.cluster?[own.name].flatMap { $0.uuid == own.uuid ? $0 : nil }
        }
    }

    /// Nil if there is nothing to do.
    func next() -> MemberStep? {
        do {
            try configure()
            try retire()
            try takeKeys()
            try supervise()
            try publish()
            try repairMonitor()
            try repairOSD()
            try enable()
            try removeOthers()
            try restartDaemons()
            return nil
        } catch {
            return error
        }
    }

    /// Nil without a quorum.
    func look(_ depth: StorageAction.Depth = .maps) throws(MemberStep) -> CephState? {
        guard let ceph, ceph.depth >= depth else { throw .look(depth) }
        return ceph.state
    }

    func requireQuorum(_ depth: StorageAction.Depth = .maps) throws(MemberStep) -> CephState {
        guard let state = try look(depth) else { throw .wait(Self.noQuorum) }
        return state
    }

    private var stops: [StorageAction] {
        (local.running.contains(.metadataServer) ? [.stop(.metadataServer)] : [])
            + [.stop(.osd), .stop(.monitor)]
    }

    var erasure: [StorageAction] { stops + [.discardMonitor, .eraseOSD] }

    private func configure() throws(MemberStep) {
        if let stored, local.member != nil, local.cluster?.fsid ?? stored.fsid != stored.fsid {
            guard local.hasOSD else { throw .run("Erasing an unfinished OSD.", erasure) }
            try supervise()
            throw .fail(Self.foreign)
        }
        if let stored, let known = local.cluster, known.fsid == stored.fsid,
            known.keyGeneration > stored.keyGeneration
        {
            // A snapshot was restored. Meanwhile the daemons run with the keys that they have.
            try supervise()
            throw .run("Restoring the storage's keys.", [.write(stored.write(keysOf: known))])
        }
        if let cluster = stored ?? local.cluster,
            !local.isConfigured || cluster != local.cluster
        {
            throw .run("Writing Ceph's configuration.", [.saveCluster(cluster)])
        }
        if view.isCurrent, view.cluster == nil, local.cluster != nil, local.member == nil,
            local.goal == nil, !local.hasMonitor, !local.hasRemains
        {
            throw .run("Removing Ceph's configuration.", [.removeFiles])
        }
        if var member = local.member, member.address != address {
            member.address = address
            throw .run("Moving Ceph to \(address).", stops + [.saveMember(member)])
        }
    }

    /// Ends what is no longer part of the cluster.
    private func retire() throws(MemberStep) {
        let goal: StorageGoal? = local.goal
        guard let member = local.member else {
            guard goal?.isStore == false else { return }
            throw .run("The node's storage is erased.", [.setGoal(nil, replacing: goal)])
        }
        let erase: MemberStep = .run("Erasing the node's storage.", erasure)
        if isOff, !local.running.isEmpty {
            throw .run("Stopping Ceph: this node was removed.", stops)
        }
        guard view.isCurrent, goal != .idle else { return }
        if goal?.isLeave == true {
            // The last member has nobody to ask.
            if record?.removal == .approved, local.cluster?.members.count == 1 { throw erase }
            if !member.hasOSD, stored?.members.isEmpty != false {
                let founded: [ObjectWrite]? = stored?.founder == node ? stored?.deletions : nil
                throw .run(
                    "Erasing the node's storage.",
                    erasure + (founded ?? []).map(StorageAction.write))
            }
        }
        // A removal has ended, or a restored snapshot has forgotten the node.
        guard stored != nil, record == nil, goal?.isStore != true else { return }
        guard let state = try look() else {
            if goal?.isLeave == true, !member.hasOSD { throw erase }
            return
        }
        guard let osd = state.osd(of: member) else {
            // It may have joined again before the node learned of its removal.
            if stored?[member.name] == nil, state.monitors[member.name] == address,
                state.monitors.count > 1
            {
                throw .run("Removing the monitor.", [.removeMonitor(member.name)])
            }
            guard goal?.isLeave == true else {
                throw .run(
                    "This node was removed.",
                    [.stop(.monitor), .rejectMonitorClients, .setGoal(.idle, replacing: goal)])
            }
            throw .run(
                "Erasing the node's storage.",
                stops + [.rejectMonitorClients, .discardMonitor, .eraseOSD])
        }
        if goal?.isLeave == true, !member.hasOSD {
            throw .run("Removing an unfinished OSD.", [.purge(osd: osd.number)])
        }
    }

    /// Its monitor could form a second quorum with others that were given up.
    var isOff: Bool { local.goal == .idle || record?.removal == .lost }

    private func supervise() throws(MemberStep) {
        guard mayStart, !isOff, let member = local.member else { return }
        let canBind: Bool = local.monitors?[member.name] ?? address == address
        var daemons: [CephDaemon] =
            (member.hasOSD ? [.osd] : []) + (local.hasMonitor && canBind ? [.monitor] : [])
        if local.cluster?.isSharing == true {
            // It gets its key from the monitors.
            if local.isInQuorum, !local.lacksMetadataServer { daemons.append(.metadataServer) }
        } else if local.running.contains(.metadataServer) {
            throw .run("Stopping the metadata server.", [.stop(.metadataServer)])
        }
        let missing: [CephDaemon] = daemons.filter { !local.running.contains($0) }
        if !missing.isEmpty { throw .start(missing) }
    }

    /// Keeps the node's record in the Secret true.
    private func publish() throws(MemberStep) {
        guard var member = local.member, member.hasOSD, local.goal != .idle else { return }
        if local.readErrors > member.readErrors {
            member.readErrors = local.readErrors
            throw .run("Recording disk errors.", [.saveMember(member)])
        }
        guard let stored, view.hasLeader else { return }
        guard let record else {
            // `enable` publishes a new node once it serves.
            guard local.goal?.isStore != true, try requireQuorum().osd(of: member) != nil else {
                return
            }
            throw .run("Restoring the node's record.", [.write(stored.write([member]))])
        }
        var actions: [StorageAction] = []
        (member.removal, member.remover) = (record.removal, record.remover)
        switch (local.goal, record.removal) {
        case (.store, .requested), (.store, .forced): member = member.marked(nil, by: node)
        case (.store, .lost), (.store, .approved):
            guard try requireQuorum().osd(of: member) != nil else { throw .fail(Self.dropped) }
            if record.removal == .lost { actions = [.discardMonitor] }
            member = member.marked(nil, by: node)
        case (.leave(let isForced), nil), (.leave(let isForced), .requested):
            // Two that left at once would each count on the other's copies.
            if stored.leaving(besides: member.name) == nil {
                member = member.marked(isForced ? .forced : .requested, by: node)
            }
        default: break
        }
        member.lacksMetadataServer = stored.isSharing && local.lacksMetadataServer
        member.keyGeneration =
            local.withOldKey.isEmpty ? stored.keyGeneration : record.keyGeneration ?? 0
        member.isUnencrypted = !local.unencrypted.isEmpty
        guard member != record else { return }
        if member.readErrors > record.readErrors, let message = member.diskProblem {
            actions.append(warning("StorageDiskErrors", message))
        }
        if member.lacksMetadataServer, !record.lacksMetadataServer {
            actions.append(
                warning("StoragePackageMissing", "ReadWriteMany volumes need the package ceph-mds"))
        }
        throw .run("Updating the node's record.", actions + [.write(stored.write([member]))])
    }

    private func warning(_ reason: String, _ message: String) -> StorageAction {
        let subject: ObjectKey = ObjectKey(.nodes, name: node)
        return .warn(StorageWarning(subject: subject, uid: node, reason: reason, message: message))
    }

    /// Stops an OSD that runs but stays down. The next round starts it.
    private func repairOSD() throws(MemberStep) {
        guard isOSDLate, let member = local.member, try look()?.osd(of: member)?.isUp == false
        else { return }
        let state: String = local.osdState ?? "not responding"
        // These two may be cut off from their peers. A new process would be marked up at once, and
        // stall volumes until they report it.
        guard state != "active" else {
            throw .run("Telling the OSD that it was marked down.", [.refreshOSD])
        }
        guard state != "waiting_for_healthy" else {
            let message: String =
                "the OSD on \(node) cannot reach the other OSDs; \(StorageReport.openPorts), "
                + "and read /var/log/podmesh-ceph-osd.log"
            throw .run(message, [warning("OSDUnreachable", message)])
        }
        let message: String =
            "the OSD on \(node) stayed down (state: \(state)) and was restarted; if that happens "
            + "again, read /var/log/podmesh-ceph-osd.log"
        throw .run(
            "Restarting the OSD, which stays down (state: \(state)).",
            [.stop(.osd), warning("OSDRestarted", message)])
    }

    /// Brings a monitor back whose map keeps it out of the quorum.
    private func repairMonitor() throws(MemberStep) {
        guard let name = local.member?.name, !isOff, !local.isInQuorum, record?.isGivenUp != true
        else { return }
        guard local.hasMonitor else {
            // Only for a member with a record: nobody could give up a monitor without one.
            // The node's copy of the Secret may be stale, but a removal also drops the OSD.
            guard let record, try requireQuorum().osd(of: record) != nil else { return }
            throw .run("Creating the monitor.", [.createMonitor(isFirst: false)])
        }
        guard let own = local.monitors else { return }
        var wanted: [String: String] = own
        for member in local.cluster?.members ?? [] where own[member.name] != nil {
            if member.removal == .lost {
                wanted[member.name] = nil
            } else if stored != nil, view.hasLeader {
                wanted[member.name] = member.address
            }
        }
        if own[name] != nil { wanted[name] = address }
        guard wanted != own || isMonitorLate else { return }
        guard let state = try look() else {
            guard wanted != own, !wanted.isEmpty else { throw .wait(Self.noQuorum) }
            throw .run("Correcting the monitor's map.", [.stop(.monitor), .injectMonitors(wanted)])
        }
        guard !state.quorum.contains(name) else { return }
        // One that has not joined yet is not in its own map, and needs only to find the others.
        let isUsable: Bool =
            own[name] == nil
            ? state.monitors[name] ?? address == address
                && state.quorum.contains { own[$0] == state.monitors[$0] }
            : own[name] == address && (own == state.monitors || !isMonitorLate)
        guard !isUsable else {
            throw .wait(Self.joining)
        }
        throw .run(
            "Replacing the monitor.", [.removeMonitor(name), .stop(.monitor), .discardMonitor])
    }
}
