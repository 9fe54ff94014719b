import BackupPlan
import Base
import ClusterSetup
import Glibc
import HostSystem
import Objects

/// `podmesh backup repair`. It can be repeated after an interruption.
///
/// restic stores no data again that its index lists. So damaged files must leave the repository,
/// and the next backups then bring back what the volumes still have, also for older backups.
extension BackupAdministration {
    /// - Parameter confirm: throws to stop before something is given up.
    package func repair(confirm: () throws -> Void) async throws {
        let objects: BackupObjects = try await objects()
        try requireWritable(objects)
        try objects.requireRepairable()
        var restic: ResticProcess = try await restic(objects)
        // The cache has sound copies of files that are damaged in the repository.
        restic.cacheDirectory = nil
        say("Reading all data in the repository.")
        try await waitUntilIdle()
        var report: String? = try restic.check(.all)
        let isDamaged: Bool = report != nil
        // A check ends at a damaged index, before it has read anything else.
        if report?.contains(/LoadIndex|loading index|index is damaged/) == true {
            try restic.require(["rebuild-index", "--quiet"])
            report = try restic.check(.all)
        }
        if isDamaged {
            let files: [String] = try restic.damagedFiles(in: report ?? "")
            say(
                "This gives up the damaged data, and backs up everything again. Afterwards, "
                    + "\"restore --partial\" no longer works for a backup that has lost data.")
            for file in files { say("    damaged: \(file)") }
            try confirm()
            try await change { $0.write([], $0.notes(finding: "a repair has not ended", in: .all)) }
            try await waitUntilIdle()
            try restic.takeOut(files, keepingIn: BackupWorkspace.cache(of: configuration))
            try restic.require(["rebuild-index", "--quiet"])
            do { try await backUp(nil) } catch { say("warning: \(error)") }
            try await forgetIncomplete(restic, confirm)
        }
        try await check(readsData: true)
        say("The repository is sound.")
    }

    /// Daemons' locks would make restic fail.
    private func waitUntilIdle() async throws {
        func isIdle() async throws -> Bool {
            try await api.ledger()?.records.values.contains(where: \.isRunning) == false
        }
        guard try await !isIdle() else { return }
        say("Waiting for the backups that are running.")
        try await poll(for: .minutes(60), or: "backups are still running; try again later", isIdle)
    }

    private func forgetIncomplete(
        _ restic: ResticProcess, _ confirm: () throws -> Void
    ) async throws {
        let listing: RepositoryListing = try restic.list()
        let ids: [String] = listing.backups.flatMap { [$0.id, $0.receipt].compactMap { $0 } }
        let lost: [String] = try restic.incomplete(
            among: ids + (listing.orphans + listing.imageArchives).map(\.id))
        guard !lost.isEmpty else { return }
        try await objects()
            .requireRepairable(givingUp: listing.backups.filter { lost.contains($0.id) })
        say("Some data could not be backed up again. This deletes for good:")
        for backup in listing.backups {
            let name: String = "the backup of \(backup.label.title) at \(backup.summary)"
            if lost.contains(backup.id) {
                say("    \(name)")
            } else if lost.contains(backup.receipt ?? "") {
                say("    the receipt of \(name)")
            }
        }
        for archive in listing.imageArchives where lost.contains(archive.id) {
            say("    the pushed images of the backup at \(archive.time.rfc3339)")
        }
        try confirm()
        try await waitUntilIdle()
        try restic.require(["forget", "--quiet"] + lost)
    }
}

extension ResticProcess {
    /// The paths of the packs and snapshots that a check has named, and that a second read finds
    /// wrong too.
    fileprivate func damagedFiles(in report: String) throws -> [String] {
        let words: Set<Substring> = Set(
            report.split { !$0.isHexDigit }.filter { $0.count >= 8 }.map { $0.prefix(8) })
        func named(_ kind: String) throws -> [String] {
            try require(["list", "\(kind)s", "--no-lock"]).split(separator: 0x0A)
                .map { String(decoding: $0, as: UTF8.self) }
                .filter { id in
                    guard words.contains(id.prefix(8)) else { return false }
                    let outcome: Outcome = try run(
                        ["cat", kind, "--no-lock", id], output: "/dev/null")
                    return outcome.has(.damagedFile)
                }
        }
        return try named("pack").map { "data/\($0.prefix(2))/\($0)" }
            + named("snapshot").map { "snapshots/\($0)" }
    }

    /// From version 0.17 on, restic keeps the sound parts of a pack, and a copy of it in
    /// `directory`. Earlier ones have no command that removes a file.
    fileprivate func takeOut(_ files: [String], keepingIn directory: String) throws {
        var rest: [String] = files
        let packs: [String] = files.filter { $0.hasBytePrefix("data/") }
        if !packs.isEmpty, try isAtLeast([0, 17]) {
            let ids: [String] = packs.map { String($0.suffix(64)) }
            try Folder.make(directory)
            for id in ids { unlink("\(directory)/pack-\(id)") }
            let outcome: Outcome = try run(["repair", "packs"] + ids, in: directory)
            guard outcome.exitCode == 0 else { throw failure("repair", outcome) }
            rest.removeAll(where: packs.contains)
        }
        guard kind == .directory || rest.isEmpty else {
            throw BackupError.failed(
                "this version of restic cannot remove these files. Move them out of \(location) on "
                    + "its server, and repeat the command:" + rest.map { "\n    \($0)" }.joined())
        }
        for file in rest {
            try Folder.make("\(location)/damaged")
            try Folder.rename(
                "\(location)/\(file)", to: "\(location)/damaged/\(file.suffix(64))",
                calls: DiskCalls())
        }
    }

    /// The snapshots that need data which the index lacks. Halving spares a run for each.
    fileprivate func incomplete(among ids: [String]) throws -> [String] {
        guard !ids.isEmpty else { return [] }
        let outcome: Outcome = try run(["stats", "--no-lock", "--mode", "raw-data"] + ids)
        guard outcome.exitCode != 0 else { return [] }
        guard outcome.has(.missingBlob) else { throw failure("stats", outcome) }
        guard ids.count > 1 else { return ids }
        return try incomplete(among: Array(ids[..<(ids.count / 2)]))
            + incomplete(among: Array(ids[(ids.count / 2)...]))
    }
}
