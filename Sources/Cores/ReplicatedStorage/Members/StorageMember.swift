import Base
package import JSON

/// A node that runs a Ceph monitor and an OSD.
package struct StorageMember: Sendable, Equatable {
    /// How far its removal has come.
    package enum Stage: String, Sendable {
        case requested
        /// Requested with `--force`, or while its OSD was down: fewer than three copies will do.
        case forced
        /// Its copies are not needed, or lost. Only `enable` on the node takes this back.
        case approved
        /// Given up while there was no quorum: the other monitors drop it from their own maps.
        case lost
    }

    package let name: String
    package var address: String
    /// Tells its OSD from a later one with the same number. Empty for a node that only Ceph knows.
    package let uuid: String
    package var osd: Int64
    package var bytes: Int64
    /// The device; empty for a file.
    package var device: String = ""
    /// The most reads that have failed or returned wrong bytes in one run of its OSD.
    package var readErrors: Int64 = 0
    /// Shared volumes need the package `ceph-mds`, and the node does not have it.
    package var lacksMetadataServer: Bool = false
    /// Of the keys with which its daemons run. Nil before 0.18.0, which cannot replace them.
    package var keyGeneration: Int64? = 0
    /// The node encrypts, but one of its daemons has run since before.
    package var isUnencrypted: Bool = false
    package var removal: Stage?
    /// The node that carries the removal out, while it is alive.
    package var remover: String = ""

    package init(name: String, address: String, uuid: String, osd: Int64, bytes: Int64) {
        (self.name, self.address, self.uuid) = (name, address, uuid)
        (self.osd, self.bytes) = (osd, bytes)
    }

    package init?(_ json: JSON) {
        guard let name = json["name"]?.string.flatMap({ MachineName($0) }),
            let address = json["address"]?.string.flatMap({ IPv4Address($0) }),
            let uuid = json["uuid"]?.string, let osd = json["osd"]?.integer,
            let bytes = json["bytes"]?.integer, (0...1 << 56).contains(bytes)
        else { return nil }
        self.init(name: name.text, address: "\(address)", uuid: uuid, osd: osd, bytes: bytes)
        device = json["device"]?.string ?? ""
        readErrors = json["readErrors"]?.integer ?? 0
        lacksMetadataServer = json["lacksMetadataServer"] == true
        keyGeneration = json["keyGeneration"]?.integer
        isUnencrypted = json["unencrypted"] == true
        removal = json["removal"]?.string.flatMap(Stage.init)
        remover = json["remover"]?.string ?? ""
    }

    package var json: JSON {
        var json: JSON = [
            "name": .string(name), "address": .string(address), "uuid": .string(uuid),
            "osd": .integer(osd), "bytes": .integer(bytes),
        ]
        if !device.isEmpty { json["device"] = .string(device) }
        if readErrors > 0 { json["readErrors"] = .integer(readErrors) }
        if lacksMetadataServer { json["lacksMetadataServer"] = true }
        if let keyGeneration { json["keyGeneration"] = .integer(keyGeneration) }
        if isUnencrypted { json["unencrypted"] = true }
        if let removal {
            json["removal"] = .string(removal.rawValue)
            json["remover"] = .string(remover)
        }
        return json
    }

    /// Its record is written before its OSD is created, with a size of zero.
    package var hasOSD: Bool { bytes > 0 }
    /// Its monitor and OSD are to be dropped.
    package var isGivenUp: Bool { removal == .approved || removal == .lost }

    func marked(_ stage: Stage?, by node: String) -> StorageMember {
        var member: StorageMember = self
        (member.removal, member.remover) = (stage, stage == nil ? "" : node)
        return member
    }

    var diskProblem: String? {
        guard readErrors > 0 else { return nil }
        let disk: String = device.isEmpty ? "the disk of the data directory" : "the disk \(device)"
        return "\(disk) on \(name) has failed \(readErrors) reads or returned wrong bytes, which "
            + "Ceph repairs from other copies; run \"podmesh storage disable\" there, replace the "
            + "disk, and run \"podmesh storage enable\""
    }
}
