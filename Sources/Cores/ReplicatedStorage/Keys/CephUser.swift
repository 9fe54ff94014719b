import Base
package import JSON
import Objects

/// An entry of Ceph's database of keys.
package struct CephUser: Sendable, Equatable {
    package static let admin: String = "client.admin"

    package let name: String
    package var key: String
    /// By the kind of daemon.
    package var capabilities: [String: String]

    package init(_ name: String, key: String, _ capabilities: [String: String]) {
        (self.name, self.key, self.capabilities) = (name, key, capabilities)
    }

    /// From `ceph auth ls`.
    package init?(_ json: JSON) {
        guard let name = json["entity"]?.string, let key = json["key"]?.string else { return nil }
        self.init(name, key: key, json["caps"].stringMap)
    }

    package static func admin(key: String) -> CephUser {
        CephUser(admin, key: key, ["mon": "allow *", "osd": "allow *", "mds": "allow *"])
    }

    /// Replication needs no right to a pool. With one, an OSD would copy any volume's objects for
    /// a client, without checking that the client may read them.
    package static func osd(_ number: Int64, key: String) -> CephUser {
        CephUser(
            "osd.\(number)", key: key, ["mon": "allow profile osd", "osd": "allow r pool=none"])
    }

    /// Ceph rejects a name that begins with a digit.
    package static func metadataServerID(on node: String) -> String { "node-\(node)" }

    package static func metadataServer(on node: String, key: String) -> CephUser {
        CephUser(
            "mds.\(metadataServerID(on: node))", key: key,
            ["mon": "allow profile mds", "osd": "allow rwx tag cephfs *=*", "mds": "allow"])
    }

    /// As a section of a keyring file.
    package var keyring: String {
        "[\(name)]\nkey = \(key)\n"
            + capabilities.sorted(by: <).map { "caps \($0) = \"\($1)\"\n" }.joined()
    }

    /// The same, for clients at these addresses only. Each capability must be a single grant.
    func confined(to addresses: Set<String>) -> CephUser {
        CephUser(
            name, key: key,
            capabilities.mapValues { grant in
                addresses.sorted().map { "\(grant) network \($0)/32" }.joined(separator: ", ")
            })
    }
}

/// The user as which a volume is mounted. A client needs its key whenever it reconnects to a
/// monitor, and cannot be given another. So each generation of keys has users of its own.
package struct MountUser: Sendable, Hashable {
    private static let imagesName: String = "rbd"
    private static let overrunMark: String = "overrun"

    /// Of a shared volume; nil for the user of all images.
    package let directory: String?
    let generation: Int64
    /// It can read and delete files, but write no data; see ``OverrunGuard``.
    let isOverrun: Bool

    package init(directory: String? = nil, generation: Int64, isOverrun: Bool = false) {
        (self.directory, self.generation, self.isOverrun) = (directory, generation, isOverrun)
    }

    /// Nil for the name of any other user.
    package init?(name: String) {
        let parts: [String] = name.splitBytes(separator: ".").map(String.init)
        guard parts.count > 1, let generation = parts.count > 2 ? Int64(parts[2]) : 0 else {
            return nil
        }
        self.init(
            directory: SharedVolumes.isShared(parts[1]) ? parts[1] : nil, generation: generation,
            isOverrun: parts.count > 3)
        guard self.name == name else { return nil }
    }

    /// Without `client.`.
    package var id: String {
        let suffix: String =
            isOverrun
            ? ".\(generation).\(Self.overrunMark)" : generation == 0 ? "" : ".\(generation)"
        return (directory ?? Self.imagesName) + suffix
    }

    package var name: String { "client.\(id)" }

    /// That of a shared volume opens no other, and can set no quota and take no snapshot.
    package var capabilities: [String: String] {
        guard let directory else { return ["mon": "profile rbd", "osd": "profile rbd pool=rbd"] }
        let objects: String = "pool=\(SharedVolumes.dataPool) namespace=\(directory)"
        return [
            "mon": "allow r", "mds": "allow rw path=/\(directory)",
            "osd": "allow \(isOverrun ? "r" : "rw") \(objects)",
        ]
    }
}
