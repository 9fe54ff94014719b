import Base
import ClusterSetup
import HostSystem
import JSON
import NodeConfiguration
import ReplicatedStorage

/// Ceph's command line tools. Every command has a time limit: without a quorum they wait for ever.
struct CephClient: Sendable {
    let files: CephFiles
    let api: StorageAPI

    /// Image metadata, from its creation until just before its first use.
    private static let newMark: String = "podmesh.new"
    /// 40 years. After the default of an hour, the client could write again.
    private static let blocklistSeconds: String = "1261440000"

    init(_ configuration: MachineConfiguration) {
        files = CephFiles(configuration)
        api = StorageAPI(configuration)
    }

    @discardableResult
    func ceph(_ words: [String], limit: Span = .seconds(30)) async throws -> JSON {
        let line: [String] = ["ceph", "--conf", files.settings, "--format", "json"] + words
        return Self.json(try await files.awaitingKeys { try await execute(line, limit: limit) })
    }

    @discardableResult
    func rbd(_ words: [String], limit: Span = .seconds(30)) async throws -> String {
        try await files.awaitingKeys {
            try await execute(["rbd", "--conf", files.settings] + words, limit: limit)
        }
    }

    func query(_ words: String...) async throws -> JSON {
        Self.json(try await rbd(words + ["--format", "json"]))
    }

    static func json(_ text: String) -> JSON {
        (try? JSON(parsing: Array(text.utf8))) ?? .null
    }

    func state(_ depth: StorageAction.Depth) async throws -> CephState {
        // Only connecting waits for a quorum, and it takes no longer on a busy node.
        let quorum: JSON = try await ceph(["--connect-timeout", "10", "quorum_status"])
        let map: JSON = try await ceph(["osd", "dump"])
        // An empty state would say that this node has been removed.
        guard map["osds"]?.array != nil, quorum["monmap"] != nil else {
            throw StorageError("cannot read the output of ceph osd dump or ceph quorum_status")
        }
        var state: CephState = CephState(map: map, quorum: quorum)
        for osd in state.osds where osd.isUp && depth >= .groups {
            let groups: JSON? = try? await ceph([
                "tell", "osd.\(osd.number)", "dump_pgstate_history",
            ])
            state.addGroups(groups ?? .null, of: osd.number)
        }
        if depth >= .images {
            state.addChecks(try await ceph(["health", "detail"]))
            state.pool = try? await contents()
        }
        return state
    }

    /// The forced election spares the wait for the lost monitor's lease.
    func markDown(_ osds: [Int64]) async throws {
        _ = try? await ceph(["daemon", "\(CephFiles.run)/mon.asok", "quorum", "enter"])
        try await ceph(["osd", "down"] + osds.map(String.init))
    }

    // MARK: Images

    private func names() async throws -> [String] {
        guard let names = try await query("ls").array else {
            throw StorageError("cannot read the output of rbd ls")
        }
        return names.compactMap(\.string)
    }

    func contents() async throws -> PoolContents {
        let names: [String] = try await names()
        // It lists all that it can open, and then fails if there are others.
        let script: String = #"rbd --conf "$0" ls --long --format json || [ $? -lt 124 ]"#
        let details: JSON = Self.json(try await execute(["sh", "-c", script, files.settings]))
        guard details.array != nil else { throw StorageError("cannot read the output of rbd ls") }
        return PoolContents(names: names, details: details)
    }

    func contents(besides known: Set<String>) async throws -> PoolContents {
        var pool: PoolContents = try await contents()
        for image in pool.sizes.keys where !known.contains(image) {
            if (try? await isNew(image)) == true { pool.unused.insert(image) }
        }
        for image in pool.temporaryImages {
            if (try? await watchers(of: image))?.isEmpty == false { pool.watched.insert(image) }
        }
        return pool
    }

    func size(of image: String) async throws -> Int64? {
        try await query("info", image)["size"]?.integer
    }

    func watchers(of image: String) async throws -> [String] {
        CephOutput.watchers(in: try await query("status", image))
    }

    func metadata(of image: String) async throws -> JSON {
        try await query("image-meta", "list", image)
    }

    func isNew(_ image: String) async throws -> Bool {
        try await metadata(of: image)[Self.newMark] != nil
    }

    func markUsed(_ image: String) async throws {
        try await rbd(["image-meta", "remove", image, Self.newMark])
    }

    func exists(_ image: String) async throws -> Bool { try await names().contains(image) }

    func create(_ image: String, bytes: Int64) async throws {
        try await rbd(["create", "--size", "\(bytes >> 20)M", image])
        try await rbd(["image-meta", "set", image, Self.newMark, "true"])
    }

    /// It also finishes a removal that was cut off.
    func remove(_ image: String) async throws {
        guard try await exists(image) else { return }
        // It fails for an image that is half removed. A clone has no snapshots, and may be urgent.
        if !image.hasByteSuffix(".\(PoolContents.exportSnapshot)") {
            _ = try? await rbd(["snap", "purge", "--no-progress", image])
        }
        try await rbd(["rm", "--no-progress", image], limit: .minutes(60))
    }

    func setBlocklisted(_ client: String, _ isBlocklisted: Bool, seconds: String = blocklistSeconds)
        async throws
    {
        // Without its nonce, an address stands for the whole node.
        guard client.wholeMatch(of: /[0-9.]+:0\/[1-9][0-9]*/) != nil else {
            throw StorageError("\(client) is not the address of a Ceph client")
        }
        let change: [String] =
            isBlocklisted ? ["add", client, seconds] : ["rm", client]
        // On an overloaded node, attempts with the usual limit might never finish.
        try await ceph(["osd", "blocklist"] + change, limit: .minutes(3))
    }
}
