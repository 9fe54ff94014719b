import Base
import Objects

/// A node that can read the Secret.
package struct StorageServer: Sendable, Equatable {
    let name: String
    /// Of its Node. A machine that joins under the same name is another.
    let uid: String
    /// Nil until its Node has one.
    let address: String?

    package init(name: String, uid: String, address: String?) {
        (self.name, self.uid, self.address) = (name, uid, address)
    }
}

/// Ceph's users, and the OSDs that are up.
package struct CephUsers: Sendable {
    let all: [CephUser]
    let state: CephState

    package init(_ all: [CephUser], _ state: CephState) { (self.all, self.state) = (all, state) }
}

/// Replaces the keys that a removed server has known. It runs on the coordinator.
///
/// A new generation of keys begins with one write to the Secret. Each member then gives its own
/// daemons the new key (see ``MemberPlanner/restartDaemons()``), and this makes Ceph's other users
/// follow. It acts as `mon.`, so it needs no key that it replaces.
///
/// Invariants:
/// 1. A key that a mounted volume uses is neither changed nor removed. It is confined to the
///    servers' addresses.
/// 2. The key of an OSD that is up is changed only by its own node.
struct KeyRotation: Sendable {
    private static let busyPeriod: Span = .seconds(30)
    private static let idlePeriod: Span = .minutes(5)
    /// A mount uses its key for a while before its VolumeAttachment says so.
    private static let removalDelay: Span = .minutes(5)

    private let node: String
    private(set) var due: Instant = .zero
    /// Of the Secret, and the servers, when the round began.
    private var seen: (version: String, servers: [StorageServer]) = ("", [])
    private var unusedSince: [String: Instant] = [:]
    /// Users to remove, unless an export or a backup runs.
    private var expired: [String] = []

    init(node: String) { self.node = node }

    mutating func begin(_ view: StorageView, _ local: LocalStorage, at now: Instant) -> StorageTask?
    {
        // A machine that only has a member's name, as after a restore, may be another cluster's.
        guard view.isCoordinator(node), let cluster = view.cluster, !view.servers.isEmpty,
            local.member?.uuid == cluster[node]?.uuid
        else {
            (due, unusedSince) = (now, [:])
            return nil
        }
        guard due <= now || seen != (cluster.version, view.servers) else { return nil }
        (due, seen) = (now + Self.busyPeriod, (cluster.version, view.servers))
        if let task = Self.recordServers(view, cluster) { return task }
        if cluster.keyGeneration > 0 || Self.isDue(view, cluster) {
            return StorageTask(.keys, [.inspectUsers])
        }
        due = now + Self.idlePeriod
        return nil
    }

    /// Returns the round's next task.
    mutating func onEnded(_ result: StorageResult, _ view: StorageView, at now: Instant)
        -> StorageTask?
    {
        guard view.isCoordinator(node), let cluster = view.cluster,
            seen == (cluster.version, view.servers)
        else { return nil }
        var actions: [StorageAction] = []
        switch result {
        case .success(.users(let users)):
            if let next = Self.nextKeys(view, cluster, users.state) {
                return StorageTask(.keys, [next])
            }
            guard cluster.keyGeneration > 0 else { return nil }
            actions = changes(to: users, view, cluster, at: now)
            if actions.isEmpty, !expired.isEmpty { return StorageTask(.keys, [.listSnapshots]) }
        case .success(.images(let pool)):
            if pool.temporaryImages.isEmpty { actions = expired.map(StorageAction.removeUser) }
        // Ceph's tools do not work until the admin's key is in place.
        case .failure: due = min(due, now + .seconds(2))
        default: break
        }
        // The empty write fails if these keys are no longer the newest.
        return actions.isEmpty ? nil : StorageTask(.keys, [.write(cluster.write([]))] + actions)
    }

    // MARK: The Secret

    private static func isDue(_ view: StorageView, _ cluster: StorageCluster) -> Bool {
        cluster.servers.keys.contains { uid in !view.servers.contains { $0.uid == uid } }
    }

    /// A mount whose key is confined to its node's former address would get I/O errors.
    private static func recordServers(_ view: StorageView, _ cluster: StorageCluster)
        -> StorageTask?
    {
        var changed: StorageCluster = cluster
        var moved: Set<String> = []
        for server in view.servers {
            guard let address = server.address else { continue }
            let old: String? = changed.servers.updateValue(address, forKey: server.uid)
            if old ?? address != address { moved.insert(server.name) }
        }
        guard changed != cluster else { return nil }
        let remounts: [StorageAction] = mounts(view).compactMap { attachment, user in
            let generation: Int64 = MountUser(name: user)?.generation ?? 0
            guard moved.contains(attachment.nodeName), generation < cluster.keyGeneration,
                attachment.hasDerivedName
            else { return nil }
            return .write(.delete(attachment.key, uid: attachment.uid))
        }
        return StorageTask(.keys, remounts + [.write(cluster.write(keysOf: changed))])
    }

    private static func nextKeys(_ view: StorageView, _ cluster: StorageCluster, _ state: CephState)
        -> StorageAction?
    {
        let isAdminMounted: Bool = mounts(view).contains { $0.user == CephUser.admin }
        var next: StorageCluster = cluster
        next.isAdminKeyRetired = isAdminMounted
        guard isDue(view, cluster), canFollow(view, cluster, state) else {
            return cluster.isAdminKeyRetired && !isAdminMounted
                ? .replaceKeys(next, ofDaemons: false) : nil
        }
        next.keyGeneration += 1
        next.servers = next.servers.filter { uid, _ in view.servers.contains { $0.uid == uid } }
        return .replaceKeys(next, ofDaemons: true)
    }

    /// Whether the monitors that will take the new key make a quorum. Those of a node that is off
    /// take it when it returns.
    private static func canFollow(
        _ view: StorageView, _ cluster: StorageCluster, _ state: CephState
    )
        -> Bool
    {
        let present: [StorageMember] = cluster.members.filter { member in
            view.servers.contains { $0.name == member.name }
        }
        let voting: Int = present.count {
            view.alive.contains($0.name) && state.quorum.contains($0.name)
        }
        return 2 * voting > state.monitors.count
            && present.allSatisfy { $0.keyGeneration != nil }
            && cluster.members.allSatisfy { $0.removal == nil }
    }

    // MARK: Ceph's users

    /// The volumes that servers have mounted.
    private static func mounts(_ view: StorageView) -> [(
        attachment: VolumeAttachment, user: String
    )] {
        view.objects.attachments.compactMap { attachment in
            guard !AttachmentPlanner.clients(of: attachment).isEmpty,
                // A live server whose Node was deleted creates it again.
                view.alive.contains(attachment.nodeName)
                    || view.servers.contains(where: { $0.name == attachment.nodeName })
            else { return nil }
            if let user = AttachmentPlanner.user(of: attachment) { return (attachment, user.name) }
            // It was mounted before 0.18.0.
            let image: String? =
                view.objects.volumes.first { $0.name == attachment.persistentVolumeName }?.image
            let user: MountUser? = image.flatMap { MountUser(name: "client.\($0)") }
            return (attachment, user?.name ?? CephUser.admin)
        }
    }

    private mutating func changes(
        to users: CephUsers, _ view: StorageView, _ cluster: StorageCluster, at now: Instant
    ) -> [StorageAction] {
        let mounts: [(attachment: VolumeAttachment, user: String)] = Self.mounts(view)
        // A node with several addresses may reach Ceph from another than its own.
        let sources: [String] = mounts.flatMap { AttachmentPlanner.clients(of: $0.attachment) }
            .compactMap { IPv4Address(String($0.prefix(beforeByte: ":")))?.description }
        let addresses: Set<String> = Set(view.servers.compactMap(\.address) + sources)
        let admin: CephUser = .admin(key: cluster.adminKey)
        var wanted: [CephUser] = [cluster.isAdminKeyRetired ? admin.confined(to: addresses) : admin]
        var removals: [String] = []
        var unused: [String] = []
        let behind: [StorageMember] = cluster.members.filter(cluster.hasOldKeys)
        for member in behind {
            guard !view.alive.contains(member.name), users.state.osd(of: member)?.isUp == false
            else { continue }
            wanted.append(.osd(member.osd, key: cluster.monitorKey))
            wanted.append(.metadataServer(on: member.name, key: cluster.monitorKey))
        }
        let running: [String] = cluster.members
            .filter { cluster.isSharing && !$0.lacksMetadataServer }
            .map {
                CephUser.metadataServer(on: $0.name, key: "").name
            }
        for user in users.all {
            if let mount = MountUser(name: user.name), mount.generation < cluster.keyGeneration {
                wanted.append(
                    CephUser(user.name, key: user.key, mount.capabilities).confined(to: addresses))
                if !mounts.contains(where: { $0.user == user.name }) { unused.append(user.name) }
            } else if user.name.hasBytePrefix("client.bootstrap-")
                || (user.name.hasBytePrefix("mds.\(CephUser.metadataServerID(on: ""))")
                    && user.key != cluster.monitorKey && !running.contains(user.name))
            {
                removals.append(user.name)
            }
        }
        unusedSince = Dictionary(unused.map { ($0, unusedSince[$0] ?? now) }) { $1 }
        expired = unused.filter { now - (unusedSince[$0] ?? now) >= Self.removalDelay }
        let imports: [CephUser] = wanted.filter { !users.all.contains($0) }
        let actions: [StorageAction] =
            removals.map(StorageAction.removeUser) + (imports.isEmpty ? [] : [.storeUsers(imports)])
        if actions.isEmpty, unused.isEmpty, behind.isEmpty, !Self.isDue(view, cluster) {
            due = now + Self.idlePeriod
        }
        return actions
    }
}
