import APISchema
package import JSON

/// Where an OSD keeps its data.
package struct OSDDisk: Sendable, Equatable {
    /// Empty for a file in the data directory.
    package var device: String
    package var bytes: Int64

    package init(device: String = "", bytes: Int64 = 0) {
        (self.device, self.bytes) = (device, bytes)
    }

    /// Nil unless the size is a Kubernetes quantity such as `50Gi`.
    package init?(size: String) {
        guard let bytes = Quantity(size)?.value, bytes > 0 else { return nil }
        self.init(bytes: (bytes >> 20) << 20)
    }
}

/// What a command has asked of this node. It is kept on disk until it is reached.
package enum StorageGoal: Sendable, Equatable {
    case store(OSDDisk, uuid: String, asDefault: Bool)
    case leave(isForced: Bool)
    /// The cluster has dropped this node. Its copy is kept, unused, until a command says otherwise.
    case idle

    package init?(_ json: JSON) {
        switch json["goal"]?.string {
        case "store":
            guard let bytes = json["bytes"]?.integer, let uuid = json["uuid"]?.string else {
                return nil
            }
            let disk: OSDDisk = OSDDisk(device: json["device"]?.string ?? "", bytes: bytes)
            self = .store(disk, uuid: uuid, asDefault: json["default"] == true)
        case "leave": self = .leave(isForced: json["force"] == true)
        case "idle": self = .idle
        default: return nil
        }
    }

    package var json: JSON {
        switch self {
        case .store(let disk, let uuid, let asDefault):
            [
                "goal": "store", "device": .string(disk.device), "bytes": .integer(disk.bytes),
                "uuid": .string(uuid), "default": .bool(asDefault),
            ]
        case .leave(let isForced): ["goal": "leave", "force": .bool(isForced)]
        case .idle: ["goal": "idle"]
        }
    }

    var isStore: Bool { if case .store = self { true } else { false } }
    var isLeave: Bool { if case .leave = self { true } else { false } }
}

/// What a node finds on its own disk, and of its own daemons.
package struct LocalStorage: Sendable {
    /// Its copy of the Secret.
    package var cluster: StorageCluster?
    /// Whether Ceph's configuration matches that copy and the node's address.
    package var isConfigured: Bool = false
    package var member: StorageMember?
    package var goal: StorageGoal?
    package var hasMonitor: Bool = false
    /// The addresses in its monitor's own map, by name; nil if that cannot be read now.
    package var monitors: [String: String]?
    package var isInQuorum: Bool = false
    package var running: Set<CephDaemon> = []
    /// The daemons whose key files do not have the key of ``cluster``.
    package var withOldKey: Set<CephDaemon> = []
    /// The daemons that still accept plain connections, although the node encrypts.
    package var unencrypted: Set<CephDaemon> = []
    /// Such as `booting` or `active`. Nil until its OSD has opened its disk, and while it hangs.
    package var osdState: String?
    /// The package `ceph-mds` is not installed.
    package var lacksMetadataServer: Bool = false
    /// Since its OSD started.
    package var readErrors: Int64 = 0
    /// An OSD's directory or a mapped image.
    package var hasRemains: Bool = false

    package init() {}

    var hasOSD: Bool { member?.hasOSD == true }
    var isWaitingToBoot: Bool { osdState == "preboot" }
}

/// What a node is doing about its goal, or about another node's removal.
package struct StorageProgress: Sendable, Equatable {
    package let goal: StorageGoal?
    package let text: String
    /// It goes on trying, but is unlikely to succeed without help.
    package let isFailure: Bool
    /// An error or a wait that will probably pass. It is for the log.
    package let isQuiet: Bool

    init(_ goal: StorageGoal?, _ text: String, isFailure: Bool, isQuiet: Bool) {
        (self.goal, self.text, self.isFailure, self.isQuiet) = (goal, text, isFailure, isQuiet)
    }

    package init?(_ json: JSON) {
        guard let text = json["text"]?.string else { return nil }
        self.init(
            json["goal"].flatMap(StorageGoal.init), text, isFailure: json["failure"] == true,
            isQuiet: json["quiet"] == true)
    }

    package var json: JSON {
        [
            "goal": goal?.json ?? .null, "text": .string(text), "failure": .bool(isFailure),
            "quiet": .bool(isQuiet),
        ]
    }
}
