import BackupPlan
package import Base
import CoreFoundation
import Disk
import Foundation
package import HostSystem
package import NodeConfiguration
import PKI
import Raft
import Store

/// A node's scheduled snapshots, named `NODE_CLUSTER_NUMBER_TIME.snapshot`. The number orders them,
/// whatever the clock said. Files of other nodes and of earlier clusters are never deleted.
package struct BackupDirectory: Sendable {
    package struct Entry: Sendable {
        package let path: String
        package let bytes: Int
        package let savedAt: WallTime
        fileprivate let series: String
        fileprivate let number: Int
    }

    private let path: String
    private let settings: MachineConfiguration.Backup
    private let dataDirectory: String
    private let series: String

    /// What a backup leaves free for the WAL and for Pods.
    static let reserveBytes: Int = 256 << 20

    package init(_ configuration: MachineConfiguration, clusterID: String) {
        (path, settings) = (configuration.backupDirectory, configuration.backup)
        dataDirectory = configuration.dataDirectory
        series = "\(configuration.name.text.prefix(180))_\(clusterID.prefix(8))"
    }

    /// That of the cluster that the node is in.
    package init(_ configuration: MachineConfiguration) throws {
        let identity: IdentityDirectory = .init(dataDirectory: configuration.dataDirectory)
        self.init(configuration, clusterID: try identity.read().clusterID)
    }

    /// Of every node and cluster, the oldest of each first.
    package static func entries(in path: String) throws -> [Entry] {
        guard access(path, F_OK) == 0 || errno != ENOENT else { return [] }
        return try Folder.list(path).compactMap { name -> Entry? in
            let parts: [Substring] = name.splitBytes(separator: "_")
            var status: stat = stat()
            guard name.hasByteSuffix(".snapshot"), parts.count == 4, let number = Int32(parts[2]),
                stat("\(path)/\(name)", &status) == 0
            else { return nil }
            return Entry(
                path: "\(path)/\(name)", bytes: status.st_size,
                savedAt: WallTime(seconds: Int64(status.st_mtim.tv_sec)),
                series: "\(parts[0])_\(parts[1])", number: Int(number))
        }.sorted { ($0.series, $0.number) < ($1.series, $1.number) }
    }

    package func ownEntries() throws -> [Entry] {
        try Self.entries(in: path).filter { $0.series == series }
    }

    /// Adds the file that `write` makes at the path that it is given; only then do old ones go.
    package func add(at now: WallTime, _ write: (String) throws -> Void) throws {
        try Folder.make(path)
        let side: String = "\(path)/.\(series).part"
        try Folder.remove(side)
        defer { unlink(side) }
        let newest: Entry? = try ownEntries().last
        let needed: Int = Self.reserveBytes + (newest?.bytes ?? 0)
        guard FileSystemHealth.freeBytes(at: path) ?? .max >= needed else {
            throw ShellError(
                .noSpace, "save in \(path)", underlying: "less than \(needed >> 20) MiB are free")
        }
        try write(side)
        let time: String = now.rfc3339.filter { $0 != ":" && $0 != "-" }
        let name: String = "\(series)_\((newest?.number ?? 0) + 1)_\(time).snapshot"
        try Folder.commit(side, to: "\(path)/\(name)")
        let entries: [Entry] = try ownEntries()
        let surplus: Int = BackupSchedule.surplus(
            of: entries.map(\.bytes), countMax: settings.retention,
            bytesMax: settings.maxSizeMegabytes << 20)
        for entry in entries.prefix(surplus) { try Folder.remove(entry.path) }
    }

    func save(_ store: StoreCore, _ metadata: RaftSnapshotMetadata) throws {
        let file: String = settings.passphraseFile
        let passphrase: String? = file.isEmpty ? nil : try KeyEnvelope.Opener.passphrase(in: file)
        try add(at: .now) { path in
            try SnapshotArchive.write(store, metadata, to: path, passphrase: passphrase)
            try verify(path)
        }
    }

    /// Saves all that the node has on its disk, unless scheduled snapshots are off.
    package func saveStoredState() throws {
        guard settings.intervalMinutes > 0 else { return }
        let state: StoredState = try StoredState.read(dataDirectory)
        try save(state.store, state.metadata)
    }

    private func verify(_ path: String) throws {
        try SnapshotReader(opening: path, KeyEnvelope.Opener(dataDirectory: dataDirectory)).verify()
    }

    /// That the newest snapshot does not open with the node's key, as after it has joined anew.
    package var problem: HostProblem? {
        do {
            if let newest = try ownEntries().last { try verify(newest.path) }
            return nil
        } catch {
            return HostProblem(
                "the newest scheduled snapshot does not open on this node: \(error)",
                fix: "systemctl restart podmesh; it saves another a minute later", isError: false)
        }
    }

    /// Runs `backup.copyCommand` on the newest snapshot, and records that it is complete.
    package func copyNewest() throws {
        guard let newest = try ownEntries().last else {
            throw ShellError(.other, "copy a snapshot", underlying: "\(path) has none")
        }
        if !settings.copyCommand.isEmpty {
            // The command and its output may hold credentials, so they stay out of the error.
            let log: String = "\(path)/copy.log"
            _ = try File(opening: log, O_WRONLY | O_CREAT | O_TRUNC)
            let script: String = "{\n\(settings.copyCommand)\n} </dev/null"
            let arguments: [String] = [
                "-c", #"exec sh -es "$1" >"$2" 2>&1"#, "sh", newest.path, log,
            ]
            do {
                try SystemCommand.run("sh", arguments, input: script, limit: .minutes(30))
            } catch {
                throw ShellError(
                    .other, "run backup.copyCommand",
                    underlying: "it failed or took over 30 minutes; its output is in \(log)")
            }
        }
        try Folder.replace(receiptName, in: path, with: [receipt(newest)], calls: DiskCalls())
    }

    /// When the newest snapshot was saved; nil unless it is complete with the present settings.
    package var lastSuccess: WallTime? {
        guard let newest = try? ownEntries().last,
            (try? SystemFile.bytes(of: "\(path)/\(receiptName)")) == receipt(newest)
        else { return nil }
        return newest.savedAt
    }

    private var receiptName: String { ".\(series).done" }

    private func receipt(_ entry: Entry) -> [UInt8] {
        SHA2.digest256(
            Array("\(entry.path)\n\(settings.passphraseFile)\n\(settings.copyCommand)".utf8))
    }
}
