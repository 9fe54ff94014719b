import Base
import Objects

/// Ceph's daemons take a new key, or begin to encrypt, only when they start.
extension MemberPlanner {
    /// What cannot wait for its turn, and stalls no volume.
    func takeKeys() throws(MemberStep) {
        guard !isOff, let member = local.member else { return }
        // Monitors with different keys do not talk to each other, so all change at once. Clients
        // keep their connections to the OSDs meanwhile.
        if local.withOldKey.contains(.monitor), local.running.contains(.monitor) {
            throw .run("Restarting the monitor with a new key.", [.stop(.monitor)])
        }
        // The coordinator may have replaced its key in Ceph while it was down.
        guard local.withOldKey.contains(.osd), local.isInQuorum, record?.isGivenUp == false,
            local.osdState != "active" || view.report?.listsAsDown(member.name) == true,
            try look()?.osd(of: member)?.isUp == false
        else { return }
        throw .run("Giving the OSD a new key.", [.stop(.osd), .replaceOSDKey, .start(.osd)])
    }

    /// One daemon of one member at a time, and only while all others serve.
    func restartDaemons() throws(MemberStep) {
        guard let stored, view.hasLeader, record?.removal == nil, record != nil, !isOff else {
            return
        }
        // With fewer than three copies, volumes stall while an OSD restarts.
        let isAwaitingNode: Bool =
            stored.members.count == StorageCluster.copies - 1 && !areKeysLate
        let due: Set<CephDaemon> = local.unencrypted.union(isAwaitingNode ? [] : local.withOldKey)
        guard let daemon = CephDaemon.allCases.last(where: due.contains) else {
            guard stored.restarting == node, local.osdState == "active" else { return }
            throw .run("Ceph's daemons have restarted.", [.write(stored.write(restarting: ""))])
        }
        let others: [String] = stored.members.map(\.name).filter { $0 != node }
        guard others.allSatisfy(view.alive.contains), !others.contains(stored.restarting),
            stored.leaving(besides: node) == nil
        else { return }
        guard stored.restarting == node else {
            throw .run("Preparing to restart Ceph.", [.write(stored.write(restarting: node))])
        }
        guard let state = try look(daemon == .metadataServer ? .images : .groups), state.isWhole,
            state.quorum.count == state.monitors.count, state.checks["FS_DEGRADED"] == nil
        else { throw .watch("Waiting until all storage nodes serve, to restart Ceph.") }
        let isNewKey: Bool = daemon == .osd && local.withOldKey.contains(.osd)
        // The empty write fails if another node has taken the turn over.
        throw .run(
            "Restarting ceph-\(daemon.rawValue).",
            [.write(stored.write([])), .stop(daemon)] + (isNewKey ? [.replaceOSDKey] : [])
                + [.start(daemon)])
    }
}

extension StorageCluster {
    var restartProblems: [String] {
        let fix: String = "wait until podmesh has restarted it, which needs all storage nodes up"
        return members.flatMap { member -> [String] in
            let faults: [String] =
                (hasOldKeys(member) ? ["still has keys that a removed server knows"] : [])
                + (member.isUnencrypted ? ["does not encrypt its traffic yet"] : [])
            return faults.map { "Ceph on \(member.name) \($0); \(fix)" }
        }
    }
}
