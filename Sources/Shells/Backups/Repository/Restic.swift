import BackupPlan
import Base
import Glibc
import HostSystem
import JSON
import Objects
import ReplicatedStorage

/// restic's commands, from version 0.14 on. They block.
extension ResticProcess {
    /// The name of a PVC's directory or device in its backups.
    static let volumeName: String = "volume"
    static let clusterName: String = "cluster.snapshot"
    static let receiptName: String = "pvc.json"

    @discardableResult
    func require(_ words: [String], output: String? = nil) throws -> [UInt8] {
        let outcome: Outcome = try run(words, output: output)
        guard outcome.exitCode == 0 else { throw failure(words[0], outcome) }
        return outcome.output
    }

    func isAtLeast(_ version: [Int]) throws -> Bool {
        !Programs.version(in: String(decoding: try require(["version"]), as: UTF8.self))
            .lexicographicallyPrecedes(version)
    }

    /// A directory is never created: its disk may only be missing.
    func open(mayCreate: Bool) throws -> [ResticLock] {
        if kind == .directory, access(location, F_OK) != 0 {
            throw BackupError.failed("this node has no directory \(location); create or mount it")
        }
        return try lockIDs(mayCreate: mayCreate).sorted().map { id in
            // One that is gone or unreadable has no host, and becomes stale by its age.
            let text: [UInt8] = try run(["cat", "lock", "--no-lock", id]).output
            return ResticLock(id: id, host: (try? JSON(parsing: text))?["hostname"]?.string ?? "")
        }
    }

    private func lockIDs(mayCreate: Bool = false) throws -> Set<String> {
        let outcome: Outcome = try run(["list", "locks", "--no-lock"])
        if outcome.exitCode != 0 {
            guard mayCreate, outcome.has(.noRepository) else {
                throw failure("list", outcome)
            }
            try require(["init"])
        }
        return Set(
            outcome.output.split(separator: 0x0A).map { String(decoding: $0, as: UTF8.self) })
    }

    /// restic cannot remove single locks.
    func unlock(_ stale: Set<String>) throws {
        if try lockIDs().isSubset(of: stale) { try require(["unlock", "--remove-all"]) }
    }

    /// restic skips snapshots that it cannot read, and exits with 0.
    func list() throws -> RepositoryListing {
        let outcome: Outcome = try run([
            "snapshots", "--json", "--no-lock", "--tag", BackupLabel.marker, "--tag",
            BackupLabel.archiveMarker, "--tag", BackupReceipt.marker, "--tag",
            BackupLabel.imagesMarker,
        ])
        guard outcome.exitCode == 0, !outcome.has(.noListing),
            let json = try? JSON(parsing: outcome.output)
        else { throw failure("snapshots", outcome) }
        return RepositoryListing(
            json.array ?? [],
            unreadable: line(with: .unreadableSnapshot, in: outcome))
    }

    /// restic exits with 0 also if it could not remove a file.
    func prune(forgetting ids: [String]) throws {
        for words in (ids.isEmpty ? [] : [["forget"] + ids]) + [["prune"]] {
            let outcome: Outcome = try run(words + ["--quiet"])
            guard outcome.exitCode == 0 else { throw failure(words[0], outcome) }
            if let line = line(with: .notRemoved, in: outcome) {
                throw BackupError.failed("restic \(words[0]): \(line)")
            }
        }
    }

    /// Returns restic's report of the damage, or nil if there is none.
    func check(_ scope: CheckScope) throws -> String? {
        let options: [String] =
            switch scope {
            case .structure: []
            case .part(let number, let count): ["--read-data-subset", "\(number)/\(count)"]
            case .all: ["--read-data"]
            }
        let outcome: Outcome = try run(["check", "--quiet"] + options)
        guard outcome.exitCode != 0 else { return nil }
        guard outcome.has(.failedCheck) else { throw failure("check", outcome) }
        return credentials.redacting(outcome.errors)
    }

    private static func backup(_ host: String, _ tags: [String]) -> [String] {
        ["backup", "--json", "--quiet", "--host", host, "--tag", tags.joined(separator: ",")]
    }

    /// Saves the bytes of a file or a device under this name.
    func save(contentsOf path: String, as name: String, host: String, tags: [String]) throws
        -> SavedBackup
    {
        let words: [String] = Self.backup(host, tags) + ["--stdin", "--stdin-filename", name]
        return try response(to: run(words, input: path)) { _ in false }
    }

    func save(_ receipt: BackupReceipt, of claim: VolumeClaim?) throws {
        // With its own tags in it, it shares no data with an earlier one that may be damaged.
        let contents: JSON = [
            "receipt": .array(receipt.tags.map(JSON.string)), "pvc": claim?.json ?? .null,
        ]
        let file: MemoryFile = try MemoryFile(contents.bytes)
        defer { withExtendedLifetime(file) {} }
        let saved: SavedBackup = try save(
            contentsOf: file.path, as: Self.receiptName, host: BackupReceipt.marker,
            tags: receipt.tags)
        if let flaw = saved.flaw { throw BackupError.failed(flaw) }
    }

    /// The PVC's object; nil for a backup without a receipt.
    func claim(of backup: StoredBackup) throws -> JSON? {
        guard let receipt = backup.receipt else { return .none }
        return try JSON(parsing: require(["dump", "--no-lock", receipt, Self.receiptName]))["pvc"]
    }

    /// Saves the directory ``volumeName`` in `parent`, which a tenant may change meanwhile.
    func save(volumeIn parent: String, _ label: BackupLabel, _ options: SaveOptions) throws
        -> SavedBackup
    {
        let words: [String] =
            Self.backup(label.title, label.tags) + (options.readsAllFiles ? ["--force"] : [])
        let outcome: Outcome = try run(words + [Self.volumeName], in: parent)
        var saved: SavedBackup = try response(to: outcome) { error in
            // ENOENT, as versions before and after 0.17 print it. Some lose the cause.
            let (cause, item): (String, String) = (
                error["error"]?.text ?? "", error["item"]?.string ?? ""
            )
            return error["during"] == "scan" || cause.hasByteSuffix("\"Err\":2}")
                || cause.hasByteSuffix("no such file or directory\"}")
                || (item.hasBytePrefix(parent) && access(item, F_OK) != 0 && errno == ENOENT)
        }
        saved.tear = try alteredLink(below: "\(parent)/\(Self.volumeName)").map { .alteredLink($0) }
        return saved
    }

    /// restic saves a snapshot also if it cannot read some files, and then exits with 3.
    ///
    /// - Parameter isHarmless: whether an error only says that a file was deleted meanwhile.
    private func response(to outcome: Outcome, isHarmless: (JSON) -> Bool) throws -> SavedBackup {
        func messages(_ bytes: [UInt8], _ type: JSON) -> [JSON] {
            bytes.split(separator: 0x0A).compactMap { try? JSON(parsing: Array($0)) }
                .filter { $0["message_type"] == type }
        }
        let summary: JSON? = messages(outcome.output, "summary").last
        guard let id = summary?["snapshot_id"]?.string else {
            throw failure("backup", outcome)
        }
        let errors: [JSON] = messages(Array(outcome.errors.utf8), "error")
        var saved: SavedBackup = SavedBackup(
            id: String(id.prefix(8)), size: summary?["total_bytes_processed"]?.integer ?? 0)
        if let error = errors.first(where: { !isHarmless($0) }) {
            saved.flaw =
                "restic cannot read \(error["item"]?.text ?? ""): \(error["error"]?.text ?? "")"
        } else if outcome.exitCode != 0, outcome.exitCode != 3 || errors.isEmpty {
            saved.flaw = failure("backup", outcome).description
        }
        return saved
    }
}
