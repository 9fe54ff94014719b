import Base
package import JSON
package import Objects

/// The Ceph cluster's identity, keys and members: the Secret `podmesh-storage` in `kube-system`.
package struct StorageCluster: Sendable, Equatable {
    package static let key: ObjectKey = ObjectKey(
        .secrets, namespace: "kube-system", name: "podmesh-storage")
    package static let driver: String = "rbd.podmesh.io"
    package static let className: String = "replicated"
    package static let copies: Int = 3
    /// Each runs a monitor, and more of them only slow elections down.
    package static let membersMax: Int = 9
    package static let memberBytesMin: Int64 = 2 << 30

    /// Keeps sums from overflowing, and is more than any storage holds.
    static let excessBytesMax: Int64 = 1 << 50

    package let fsid: String
    /// The OSDs and metadata servers get it too. Each of them could forge any other.
    package var monitorKey: String
    package var adminKey: String
    /// How often ``KeyRotation`` has replaced the keys.
    package var keyGeneration: Int64 = 0
    /// A removed server knows ``adminKey``, but a mount still needs it.
    package var isAdminKeyRetired: Bool = false
    /// The servers that know these keys: addresses by their Nodes' UIDs.
    package var servers: [String: String] = [:]
    /// The member that may restart its daemons; empty for none.
    package var restarting: String = ""
    /// The shared volumes that take no data; see ``OverrunGuard``.
    package var overrun: Set<String> = []
    /// The bytes by which shared volumes have outgrown their sizes, by image. Only the API's copy
    /// of the Secret has them.
    package var excess: [String: Int64] = [:]
    /// The node that creates the first monitor.
    package let founder: String
    /// By name.
    package private(set) var members: [StorageMember] = []
    /// Whether the members run metadata servers, for ``SharedVolumes``.
    package var isSharing: Bool = false
    /// The Secret's resourceVersion and UID; empty in a node's own copy.
    private(set) var version: String = ""
    private(set) var uid: String = ""

    package init(fsid: String, monitorKey: String, adminKey: String, founder: String) {
        (self.fsid, self.founder) = (fsid, founder)
        (self.monitorKey, self.adminKey) = (monitorKey, adminKey)
    }

    package init?(secret: JSON) {
        let data: [String: [UInt8]] = secret["data"].stringMap.compactMapValues(Base64.decode)
        // They become lines of Ceph's configuration files.
        func word(_ name: String) -> String? {
            guard let bytes = data[name], bytes.allSatisfy({ $0 > 42 && $0 < 123 }) else {
                return nil
            }
            return String(decoding: bytes, as: UTF8.self)
        }
        guard let fsid = word("fsid"), let monitorKey = word("monitorKey"),
            let adminKey = word("adminKey"), let founder = word("founder")
        else { return nil }
        self.init(fsid: fsid, monitorKey: monitorKey, adminKey: adminKey, founder: founder)
        let metadata: ObjectMeta = ObjectMeta(secret["metadata"] ?? [:])
        (version, uid) = (metadata.resourceVersion, metadata.uid)
        isSharing = data["sharing"] != nil
        keyGeneration = Int64(word("keyGeneration").flatMap { UInt32($0) } ?? 0)
        isAdminKeyRetired = data["adminKeyRetired"] != nil
        servers = data["servers"].flatMap { try? JSON(parsing: $0) }.stringMap
        restarting = word("restarting") ?? ""
        overrun = Set((word("overrun") ?? "").splitBytes(separator: ",").map(String.init))
        excess = data["excess"].flatMap { try? JSON(parsing: $0) }.stringMap
            .compactMapValues { Int64($0).map { max(0, min(Self.excessBytesMax, $0)) } }
        for (key, bytes) in data where key.hasBytePrefix("member.") {
            guard let member = (try? JSON(parsing: bytes)).flatMap({ StorageMember($0) }) else {
                continue
            }
            self[member.name] = member
        }
    }

    /// Whatever the versions of the Secret are.
    package static func == (left: StorageCluster, right: StorageCluster) -> Bool {
        (left.fsid, left.monitorKey, left.adminKey, left.founder, left.members)
            == (right.fsid, right.monitorKey, right.adminKey, right.founder, right.members)
            && (left.isSharing, left.keyFields, left.restarting, left.overrun)
                == (right.isSharing, right.keyFields, right.restarting, right.overrun)
    }

    package subscript(name: String) -> StorageMember? {
        get { members.first { $0.name == name } }
        set {
            members = (members.filter { $0.name != name } + [newValue].compactMap { $0 })
                .sorted { $0.name < $1.name }
        }
    }

    package var secret: JSON {
        var secret: JSON = Self.key.emptyObject
        var fields: [String: String] = keyFields
        (fields["fsid"], fields["founder"], fields["restarting"]) = (fsid, founder, restarting)
        fields["sharing"] = isSharing ? "true" : ""
        fields["overrun"] = overrun.sorted().joined(separator: ",")
        for member in members { fields["member.\(member.name)"] = member.json.text }
        for (name, text) in fields.sorted(by: <) where !text.isEmpty {
            secret[path: ["data", name]] = .string(Base64.encode(Array(text.utf8)))
        }
        return secret
    }

    /// An empty field is not stored.
    private var keyFields: [String: String] {
        var addresses: JSON = [:]
        for (uid, address) in servers.sorted(by: <) { addresses[uid] = .string(address) }
        return [
            "monitorKey": monitorKey, "adminKey": adminKey,
            "keyGeneration": keyGeneration == 0 ? "" : "\(keyGeneration)",
            "adminKeyRetired": isAdminKeyRetired ? "true" : "",
            "servers": servers.isEmpty ? "" : addresses.text,
        ]
    }

    /// Stores fields and removes the empty ones, unless the Secret has changed since it was read.
    private func write(fields: [String: String]) -> ObjectWrite {
        var patch: JSON = ["metadata": ["resourceVersion": .string(version)]]
        for (name, text) in fields.sorted(by: <) {
            patch[path: ["data", name]] =
                .some(text.isEmpty ? .null : .string(Base64.encode(Array(text.utf8))))
        }
        return .patch(Self.key, patch)
    }

    func write(isSharing: Bool) -> ObjectWrite {
        write(
            fields: isSharing ? ["sharing": "true"] : ["sharing": "", "overrun": "", "excess": ""])
    }

    package func write(keysOf other: StorageCluster) -> ObjectWrite {
        write(fields: other.keyFields)
    }

    func write(restarting node: String) -> ObjectWrite { write(fields: ["restarting": node]) }

    func write(overrun images: Set<String>, excess: [String: Int64]) -> ObjectWrite {
        var sizes: JSON = [:]
        for (image, bytes) in excess.sorted(by: <) { sizes[image] = .string("\(bytes)") }
        return write(fields: [
            "overrun": images.sorted().joined(separator: ","),
            "excess": excess.isEmpty ? "" : sizes.text,
        ])
    }

    /// Stores and removes members.
    func write(_ changed: [StorageMember], removing names: [String] = []) -> ObjectWrite {
        var fields: [String: String] = [:]
        for member in changed { fields["member.\(member.name)"] = member.json.text }
        for name in names { fields["member.\(name)"] = "" }
        return write(fields: fields)
    }

    /// The same with new keys. The admin's stays while it is retired.
    package func replacingKeys(ofDaemons: Bool, using random: inout some RandomNumberGenerator)
        -> StorageCluster
    {
        var next: StorageCluster = self
        if ofDaemons { next.monitorKey = CephKey.make(like: monitorKey, using: &random) }
        if !isAdminKeyRetired { next.adminKey = CephKey.make(like: adminKey, using: &random) }
        return next
    }

    package var monitorUser: CephUser { CephUser("mon.", key: monitorKey, ["mon": "allow *"]) }

    func hasOldKeys(_ member: StorageMember) -> Bool { member.keyGeneration ?? 0 < keyGeneration }

    /// As which a shared volume is to be mounted now.
    package func user(ofShared image: String) -> MountUser {
        MountUser(
            directory: image, generation: keyGeneration, isOverrun: overrun.contains(image))
    }

    /// As which an image is to be mapped now.
    package var imageUser: MountUser { MountUser(generation: keyGeneration) }

    /// The Secret goes last, since it says that the others are to go.
    var deletions: [ObjectWrite] {
        [Self.classKey, Self.driverKey, StorageReport.key].map { .delete($0) }
            + [.delete(Self.key, uid: uid)]
    }

    /// Those that a node's Ceph tools ask. One that is given up would not respond, or for a quorum
    /// of its own.
    package func monitorAddresses(on node: String, at address: String) -> [String] {
        let staying: [StorageMember] = members.filter { !$0.isGivenUp }
        return staying.isEmpty ? [address] : staying.map { $0.name == node ? address : $0.address }
    }

    func leaving(besides name: String) -> StorageMember? {
        members.first { $0.removal != nil && $0.name != name }
    }

    /// The sum of volumes that fits when all are full, also once a lost node's copies are rebuilt.
    /// OSDs weigh the same, so the smallest counts.
    package var capacityBytes: Int64 {
        let members: [StorageMember] = members.filter { $0.removal == nil }
        // BlueStore needs room of its own, and Ceph stops rebuilding at 90%.
        let usable: Int64 = max(0, (members.map(\.bytes).min() ?? 0) - (1 << 30)) / 5 * 4
        // With few placement groups, an OSD may get half again its even share of three copies.
        return max(usable, usable / 9 * 2 * Int64(min(members.count, Self.membersMax) - 1))
    }

    /// What no volume has been promised, or has taken beyond its size.
    ///
    /// - Parameter growing: the image that asks for more, which may absorb its own excess.
    func freeBytes(beside allocations: [String: Int64], growing: String? = nil) -> Int64 {
        let taken: [String: Int64] = excess.filter {
            allocations[$0.key] != nil && $0.key != growing
        }
        return max(
            0,
            capacityBytes - SharedVolumes.footprint(of: allocations)
                - SharedVolumes.footprint(of: taken))
    }

    /// The node that acts for the cluster. It is not the Raft leader, which may lack Ceph. While
    /// nodes disagree there may be two, so each write depends on the version that was read.
    package func coordinator(among alive: Set<String>) -> String? {
        members.map(\.name).first(where: alive.contains)
    }

    /// What too few members leave unprotected.
    package var missingProtection: String? {
        switch members.count {
        case ...1: "with one storage node, a volume is lost with that node's disk"
        case 2: "with two storage nodes, all volumes stall while either is down"
        default: nil
        }
    }

    package static let classKey: ObjectKey = ObjectKey(.storageClasses, name: className)
    package static let driverKey: ObjectKey = ObjectKey(.csiDrivers, name: driver)

    static func classObjects(named name: String) -> [ObjectWrite] {
        var csi: JSON = driverKey.emptyObject
        csi["spec"] = ["attachRequired": true, "fsGroupPolicy": "File"]
        var storageClass: JSON = ObjectKey(.storageClasses, name: name).emptyObject
        storageClass["provisioner"] = .string(driver)
        storageClass["allowVolumeExpansion"] = true
        return [.create(.csiDrivers, csi), .create(.storageClasses, storageClass)]
    }
}

extension ObjectKey {
    package var emptyObject: JSON {
        var metadata: JSON = ["name": .string(name)]
        if resource.isNamespaced { metadata["namespace"] = .string(namespace) }
        return [
            "apiVersion": .string(resource.apiVersion), "kind": .string(resource.kind),
            "metadata": metadata,
        ]
    }
}

/// Such as `1.5Gi`, rounded down.
package func sizeText(_ bytes: Int64) -> String {
    let tenths: Int64 = (bytes >> 20) * 10 / 1_024
    return tenths < 10 ? "\(bytes >> 20)Mi" : "\(tenths / 10).\(tenths % 10)Gi"
}
