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

    package let fsid: String
    package let monitorKey: String
    package let adminKey: String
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
            && left.isSharing == right.isSharing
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
        let fields: [(String, String)] = [
            ("fsid", fsid), ("monitorKey", monitorKey), ("adminKey", adminKey),
            ("founder", founder),
        ]
        for (name, text) in fields + members.map({ ("member.\($0.name)", $0.json.text) }) {
            secret[path: ["data", name]] = .string(Base64.encode(Array(text.utf8)))
        }
        if isSharing { secret[path: ["data", "sharing"]] = Self.sharingMark }
        return secret
    }

    private static let sharingMark: JSON = .string(Base64.encode(Array("true".utf8)))

    func write(isSharing: Bool) -> ObjectWrite {
        let data: JSON = ["sharing": isSharing ? Self.sharingMark : .null]
        return .patch(Self.key, ["metadata": ["resourceVersion": .string(version)], "data": data])
    }

    /// Stores and removes members, unless the Secret has changed since it was read.
    func write(_ changed: [StorageMember], removing names: [String] = []) -> ObjectWrite {
        var patch: JSON = ["metadata": ["resourceVersion": .string(version)]]
        for member in changed {
            patch[path: ["data", "member.\(member.name)"]] =
                .string(Base64.encode(member.json.bytes))
        }
        for name in names { patch[path: ["data", "member.\(name)"]] = .some(.null) }
        return .patch(Self.key, patch)
    }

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
