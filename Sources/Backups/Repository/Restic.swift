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

    private func failure(_ command: String, _ outcome: Outcome) -> StorageError {
        let lines: [Substring] = outcome.errors.splitBytes(separator: "\n")
        // Retries come first, and advice or a stack trace last.
        let fatal: Int = lines.lastIndex { $0.containsBytes("Fatal:") } ?? 0
        let cause: String = lines.dropFirst(max(0, fatal - 1)).prefix(4).joined(separator: " ")
        return StorageError("restic \(command): \(credentials.redacting(cause))")
    }

    @discardableResult
    private func require(_ words: [String], output: String? = nil) throws -> [UInt8] {
        let outcome: Outcome = try run(words, output: output)
        guard outcome.exitCode == 0 else { throw failure(words[0], outcome) }
        return outcome.output
    }

    /// A directory is never created: its disk may only be missing.
    func open(mayCreate: Bool) throws {
        if kind == .directory, access(location, F_OK) != 0 {
            throw StorageError("this node has no directory \(location); create or mount it")
        }
        let outcome: Outcome = try run(["unlock"])
        guard outcome.exitCode != 0 else { return }
        guard mayCreate, outcome.errors.containsBytes("Is there a repository") else {
            throw failure("unlock", outcome)
        }
        try require(["init"])
    }

    func list() throws -> [StoredBackup] {
        let output: [UInt8] = try require([
            "snapshots", "--json", "--no-lock", "--tag", BackupLabel.marker,
        ])
        guard let json = try? JSON(parsing: output) else {
            throw StorageError("cannot read the output of restic snapshots")
        }
        return (json.array ?? []).compactMap(StoredBackup.init)
    }

    func prune(forgetting ids: [String]) throws {
        if !ids.isEmpty { try require(["forget", "--quiet"] + ids) }
        try require(["prune", "--quiet"])
    }

    func check(readsData: Bool) throws {
        try require(["check", "--quiet"] + (readsData ? ["--read-data"] : []))
    }

    private static func options(_ label: BackupLabel) -> [String] {
        [
            "backup", "--json", "--quiet", "--host", label.title, "--tag",
            label.tags.joined(separator: ","),
        ]
    }

    /// Saves the bytes of a file or a device under this name.
    func save(contentsOf path: String, as name: String, _ label: BackupLabel) throws
        -> BackupResponse
    {
        let words: [String] = Self.options(label) + ["--stdin", "--stdin-filename", name]
        return try response(to: run(words, input: path)) { _ in false }
    }

    /// Saves a directory that a tenant may change meanwhile.
    func save(directory: String, _ label: BackupLabel) throws -> BackupResponse {
        try BackupWorkspace.withVolume(directory, isReadOnly: true) { parent in
            try response(to: run(Self.options(label) + [Self.volumeName], in: parent)) { error in
                // ENOENT, as versions before and after 0.17 print it. Some lose the cause.
                let (cause, item): (String, String) = (
                    error["error"]?.text ?? "", error["item"]?.string ?? ""
                )
                return error["during"] == "scan" || cause.hasByteSuffix("\"Err\":2}")
                    || cause.hasByteSuffix("no such file or directory\"}")
                    || (item.hasBytePrefix(parent) && access(item, F_OK) != 0 && errno == ENOENT)
            }
        }
    }

    /// restic saves a snapshot also if it cannot read some files, and then exits with 3.
    ///
    /// - Parameter isHarmless: whether an error only says that a file was deleted meanwhile.
    private func response(to outcome: Outcome, isHarmless: (JSON) -> Bool) throws -> BackupResponse
    {
        func messages(_ bytes: [UInt8], _ type: JSON) -> [JSON] {
            bytes.split(separator: 0x0A).compactMap { try? JSON(parsing: Array($0)) }
                .filter { $0["message_type"] == type }
        }
        guard let id = messages(outcome.output, "summary").last?["snapshot_id"]?.string else {
            throw failure("backup", outcome)
        }
        let errors: [JSON] = messages(Array(outcome.errors.utf8), "error")
        var flaw: String?
        if let error = errors.first(where: { !isHarmless($0) }) {
            flaw = "restic cannot read \(error["item"]?.text ?? ""): \(error["error"]?.text ?? "")"
        } else if outcome.exitCode != 0, outcome.exitCode != 3 || errors.isEmpty {
            flaw = failure("backup", outcome).description
        }
        return .saved(String(id.prefix(8)), flaw: flaw)
    }

    /// Writes the bytes that were saved under this name to a file or a device.
    func dump(_ name: String, of id: String, to path: String) throws {
        try require(["dump", "--no-lock", id, "/\(name)"], output: path)
    }

    /// Writes the directory ``volumeName`` in `parent`, and makes it durable.
    func restore(_ id: String, in parent: String) throws {
        let makesHoles: Bool = !Programs.version(of: "restic").lexicographicallyPrecedes([0, 15])
        // Without a lock, it also works from a repository that is full or read-only.
        try require(
            ["restore", "--quiet", "--no-lock", id, "--target", parent]
                + (makesHoles ? ["--sparse"] : []))
        let path: String = "\(parent)/\(Self.volumeName)"
        if !makesHoles { try SparseFiles.digHoles(below: path) }
        try SystemCommand.run("sync", ["--file-system", path], limit: .minutes(60))
    }
}
