import Base
import JSON
import Objects

/// The goal of `podmesh storage enable`.
extension MemberPlanner {
    func enable() throws(MemberStep) {
        guard case .store(let disk, let uuid, let asDefault) = local.goal else { return }
        let cluster: StorageCluster = try findCluster()
        guard let member = local.member else {
            let new: StorageMember = StorageMember(
                name: node, address: address, uuid: uuid, osd: -1, bytes: 0)
            throw .run("Preparing the node.", [.saveMember(new)])
        }
        guard record?.isGivenUp == false || cluster[member.name] == nil else {
            throw .fail(Self.dropped)
        }
        let isFounding: Bool = cluster.members.isEmpty
        if isFounding, !local.hasMonitor {
            throw .run("Creating the monitor.", [.createMonitor(isFirst: true)])
        }
        let state: CephState = try requireQuorum()
        try startOSD(of: member, on: disk, state)
        guard record != nil else {
            throw .run(
                "Joining the storage cluster.",
                (isFounding ? [.createPool] : []) + [.write(cluster.write([member]))])
        }
        guard state.quorum.contains(member.name) else { throw .wait(Self.joining) }
        let writes: [ObjectWrite] =
            StorageCluster.classObjects(named: StorageCluster.className)
            + (asDefault ? defaultWrites : [])
        throw .run(
            "Creating the StorageClass.",
            writes.map(StorageAction.write) + state.poolChanges
                + [.setGoal(nil, replacing: local.goal)])
    }

    /// Of nodes that begin at the same time, the one whose Secret is stored founds the cluster. A
    /// member puts back the Secret that a restored snapshot lacks.
    private func findCluster() throws(MemberStep) -> StorageCluster {
        guard view.isCurrent else { throw .wait("waiting for the cluster; see \"podmesh doctor\"") }
        guard let stored else {
            guard local.hasOSD, let known = local.cluster else {
                throw .run("Creating the storage cluster.", [.createCluster])
            }
            throw .run("Restoring the Secret.", [.write(.create(.secrets, known.secret))])
        }
        guard !stored.members.isEmpty || stored.founder == node else {
            throw .wait(
                "waiting for \"podmesh storage enable\" on \(stored.founder); if that node is "
                    + "lost, run \"podmesh storage recover --start-over\"")
        }
        return stored
    }

    private func startOSD(of old: StorageMember, on disk: OSDDisk, _ state: CephState)
        throws(MemberStep)
    {
        guard let osd = state.osd(of: old) else {
            guard !old.hasOSD else { throw .fail(Self.dropped) }
            throw .run("Creating the OSD.", [.registerOSD(uuid: old.uuid)])
        }
        var member: StorageMember = old
        (member.osd, member.device) = (osd.number, disk.device)
        let unfinished: StorageMember = member
        member.bytes = max(old.bytes, disk.bytes)
        if !old.hasOSD {
            throw .run(
                "Creating the OSD.",
                [.saveMember(unfinished), .provideDisk(disk), .formatOSD, .saveMember(member)])
        }
        if member.bytes > old.bytes {
            throw .run(
                "Growing the OSD.",
                [.provideDisk(disk), .stop(.osd), .expandOSD, .saveMember(member)])
        }
        if member != old {
            throw .run("Recording the device's name.", [.provideDisk(disk), .saveMember(member)])
        }
        // An interrupted removal may have marked it out.
        guard osd.isIn else { throw .run("Admitting the OSD.", [.markIn(osd: osd.number)]) }
        guard !osd.isHeld else {
            throw .wait("waiting until other nodes reach the OSD; \(StorageReport.openPorts)")
        }
        guard osd.isUp, local.running.contains(.osd) else {
            throw .wait("waiting for the OSD to start; see /var/log/podmesh-ceph-osd.log")
        }
    }

    private var defaultWrites: [ObjectWrite] {
        let former: [ObjectKey] = view.objects.classes
            .filter { $0.metadata.annotations[StorageClass.defaultAnnotation] == "true" }.map(\.key)
        return ([StorageCluster.classKey] + former).map { key in
            let value: JSON = .string("\(key == StorageCluster.classKey)")
            return .patch(
                key, ["metadata": ["annotations": [StorageClass.defaultAnnotation: value]]])
        }
    }
}
