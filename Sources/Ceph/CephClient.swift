import Base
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
        return Self.json(try await execute(line, limit: limit))
    }

    @discardableResult
    func rbd(_ words: [String], limit: Span = .seconds(30)) async throws -> String {
        try await execute(["rbd", "--conf", files.settings] + words, limit: limit)
    }

    private func query(_ words: String...) async throws -> JSON {
        Self.json(try await rbd(words + ["--format", "json"]))
    }

    private static func json(_ text: String) -> JSON {
        (try? JSON(parsing: Array(text.utf8))) ?? .null
    }

    func osdMap() async throws -> CephState {
        CephState(map: try await ceph(["osd", "dump"]), status: .null)
    }

    func state() async throws -> CephState {
        var state: CephState = CephState(
            map: try await ceph(["osd", "dump"]), status: try await ceph(["status"]))
        for osd in state.osds where osd.isUp {
            let groups: JSON? = try? await ceph([
                "tell", "osd.\(osd.number)", "dump_pgstate_history",
            ])
            state.addGroups(groups ?? .null)
        }
        state.images = try? await images()
        return state
    }

    func adjustPool(_ state: CephState) async throws {
        for (name, value) in state.poolChanges {
            try await ceph([
                "osd", "pool", "set", "rbd", name, "\(value)", "--yes-i-really-mean-it",
            ])
        }
    }

    /// The forced election spares the wait for the lost monitor's lease.
    func markDown(_ osds: [Int64]) async throws {
        _ = try? await ceph(["daemon", "\(CephFiles.run)/mon.asok", "quorum", "enter"])
        try await ceph(["osd", "down"] + osds.map(String.init))
    }

    // MARK: Images

    /// The sizes of the volumes, without snapshots and temporary images.
    func images() async throws -> [String: Int64] {
        guard let entries = try await query("ls", "--long").array else {
            throw StorageError("cannot read the output of rbd ls")
        }
        var sizes: [String: Int64] = [:]
        for entry in entries where entry["snapshot"] == nil {
            guard let name = entry["image"]?.string, !name.containsBytes(".") else { continue }
            sizes[name] = entry["size"]?.integer
        }
        return sizes
    }

    func size(of image: String) async throws -> Int64? {
        try await query("info", image)["size"]?.integer
    }

    func watchers(of image: String) async throws -> [String] {
        (try await query("status", image)["watchers"]?.array ?? []).compactMap {
            $0["address"]?.string
        }
    }

    func isNew(_ image: String) async throws -> Bool {
        try await query("image-meta", "list", image)[Self.newMark] != nil
    }

    func markUsed(_ image: String) async throws {
        try await rbd(["image-meta", "remove", image, Self.newMark])
    }

    private func exists(_ image: String) async throws -> Bool {
        try await query("ls").array?.contains(.string(image)) == true
    }

    /// Under another name until it is marked, so that no image in use is ever marked.
    private func create(_ image: String, bytes: Int64) async throws {
        guard try await !exists(image) else { return }
        let draft: String = image + ".new"
        try await remove(draft)
        try await rbd(["create", "--size", "\(bytes >> 20)M", draft])
        try await rbd(["image-meta", "set", draft, Self.newMark, "true"])
        try await rbd(["rename", draft, image])
    }

    func remove(_ image: String) async throws {
        guard try await exists(image) else { return }
        // It fails for an image that is half removed.
        _ = try? await rbd(["snap", "purge", "--no-progress", image])
        try await rbd(["rm", "--no-progress", image], limit: .minutes(60))
    }

    func perform(_ task: StorageTask) async throws {
        for step in task.steps {
            switch step {
            case .createImage(let image, let bytes): try await create(image, bytes: bytes)
            case .growImage(let image, let bytes):
                try await rbd(["resize", "--no-progress", "--size", "\(bytes >> 20)M", image])
            case .removeImage(let image):
                try await remove(image + VolumeArchive.cloneSuffix)
                try await remove(image)
            case .blocklist(let client):
                // Without its nonce, an address stands for the whole node.
                guard client.wholeMatch(of: /[0-9.]+:0\/[1-9][0-9]*/) != nil else {
                    throw StorageError("\(client) is not the address of a Ceph client")
                }
                // On an overloaded node, attempts with the usual limit might never finish.
                try await ceph(
                    ["osd", "blocklist", "add", client, Self.blocklistSeconds], limit: .minutes(3))
            case .write(let write): try await api.perform(write)
            case .warn(let reason, let message):
                try await api.perform(task.event(reason, message, at: .now))
            }
        }
    }
}
