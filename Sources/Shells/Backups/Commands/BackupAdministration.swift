package import BackupPlan
package import Base
import ClusterSetup
package import HostSystem
import JSON
package import NodeConfiguration
package import Objects
import ReplicatedStorage

/// The commands `podmesh backup` in a running cluster. They write what is wanted into the ledger
/// and watch the daemons do it, so they can be interrupted.
package struct BackupAdministration: Sendable {
    let api: StorageAPI
    let configuration: MachineConfiguration
    let say: @Sendable (String) -> Void

    package init(_ configuration: MachineConfiguration, say: @escaping @Sendable (String) -> Void) {
        (api, self.configuration, self.say) = (StorageAPI(configuration), configuration, say)
    }

    package func objects() async throws -> BackupObjects {
        var objects: BackupObjects = BackupObjects()
        objects.settings = ResticSettings(
            ClusterSettings(try await api.get(ClusterSettings.key) ?? [:]))
        (objects.ledger, objects.nodes) = (try await api.ledger(), try await api.list())
        objects.setClaims(try await api.list(), volumes: try await api.list())
        return objects
    }

    /// Fails unless backups are set up.
    func restic(_ objects: BackupObjects) async throws -> ResticProcess {
        var restic: ResticProcess = try await ResticProcess(objects.settings, api)
        restic.cacheDirectory = BackupWorkspace.cache(of: configuration)
        return restic
    }

    func backups(_ objects: BackupObjects) async throws -> [StoredBackup] {
        try await allBackups(objects).without(objects.ledger?.discarded ?? [])
    }

    /// With those that pruning has yet to remove.
    package func allBackups(_ objects: BackupObjects) async throws -> [StoredBackup] {
        try await restic(objects).listPatiently(say: say)
    }

    /// For `podmesh doctor`: each PVC's last success, and the problems.
    package func examine() async -> (notes: [String], problems: [HostProblem]) {
        guard let objects = try? await objects() else {
            let fix: String = "see \"podmesh members\""
            return ([], [HostProblem("cannot read the state of backups", fix: fix, isError: false)])
        }
        var problems: [HostProblem] = objects.settings.map(nodeProblems) ?? []
        var backups: [StoredBackup]?
        do {
            if objects.ledger?.hasOpened(objects.settings?.repository ?? "") == true {
                backups = try await restic(objects).listPatiently(for: .seconds(30))
            }
        } catch {
            let fix: String = "remove the cause, and run \"podmesh backup list\""
            problems.append(
                HostProblem("cannot read the repository: \(error)", fix: fix, isError: false))
        }
        let report: BackupReport = BackupReport(objects, backups: backups, at: .now)
        let notes: [String] = report.rows.map {
            "\($0.title): "
                + ($0.isCovered ? "last backup \($0.lastSuccess?.rfc3339 ?? "never")" : $0.status)
        }
        problems += report.problems.map {
            HostProblem($0.message, fix: $0.fix, isError: $0.isError)
        }
        return (notes, problems)
    }

    private func nodeProblems(_ settings: ResticSettings) -> [HostProblem] {
        var problems: [(message: String, fix: String)] = []
        let kind: ResticRepository? = ResticRepository(settings.repository)
        if let problem = settings.problem { problems.append((problem, "correct it")) }
        if let name = ResticProcess.missingPackage(for: kind) {
            problems.append(("\(name) is not installed", "apt install \(name)"))
        }
        let own: [String] = [
            configuration.storage.localDirectory, configuration.dataDirectory, "/",
        ]
        if kind == .directory,
            own.contains(where: { BackupWorkspace.isOnOneDisk($0, settings.repository) })
        {
            problems.append(
                (
                    "the repository \(settings.repository) is on this node's own disk",
                    "mount its NAS or disk, and move the repository there"
                ))
        }
        return problems.map { HostProblem($0.message, fix: $0.fix, isError: false) }
    }

    func requireWritable(_ objects: BackupObjects) throws {
        guard objects.ledger?.isRehearsal == true else { return }
        throw BackupError.failed("this cluster is a rehearsal, and never writes to the repository")
    }

    /// Makes the write that `decide` derives from the newest ledger.
    func change(_ decide: (BackupLedger) throws -> ObjectWrite) async throws {
        for attempt in 1... {
            guard let ledger = try await api.ledger() else { throw Self.notBegun }
            do {
                return try await api.perform(decide(ledger))
            } catch let error as StorageError where error.isConflict && attempt < 50 {
                try await Task.sleep(for: .milliseconds(20))
            }
        }
    }

    private static let notBegun: BackupError = .failed(
        "the daemons have not begun with backups; see \"podmesh doctor\"")

    /// Waits until the ledger knows the subjects, and has a new repository opened.
    private func prepare(for subjects: [BackupSubject], _ objects: BackupObjects) async throws {
        try requireWritable(objects)
        let repository: String = try await ResticProcess(objects.settings, api).location
        var ledger: BackupLedger?
        try await poll(for: .seconds(30), or: Self.notBegun.description) {
            ledger = try await api.ledger()
            return (subjects + [.repository]).allSatisfy { ledger?[$0] != nil }
        }
        if ledger?.hasOpened(repository) != true { try await run([.repository], objects) }
    }

    /// - Parameter claim: nil for the cluster and all PVCs.
    package func backUp(_ claim: ObjectKey?) async throws {
        // A daemon that has just started is about to publish the setting.
        if let own = configuration.clusterSettings[.resticRepository] {
            try? await poll(for: .seconds(10), or: "") {
                try await self.objects().settings?.repository == own
            }
        }
        let objects: BackupObjects = try await objects()
        var subjects: [BackupSubject] = claim == nil ? [.cluster] : []
        let crowdedOut: Set<String> = objects.crowdedOut
        for target in objects.sortedClaims where claim ?? target.claim.key == target.claim.key {
            let held: String? = target.claim.restoreHold.map { _ in "it is being restored" }
            let limit: String? = crowdedOut.contains(target.claim.uid) ? BackupClaim.overLimit : nil
            let gone: String? = objects.lostNode(of: target).map {
                "its node \($0) is gone; see \"podmesh doctor\""
            }
            if let reason = held ?? limit ?? target.exclusion ?? gone {
                say("\(target.claim.title): not covered: \(reason)")
            } else {
                subjects.append(.claim(target.claim.uid))
            }
        }
        try await prepare(for: subjects, objects)
        guard !subjects.isEmpty else {
            throw BackupError.failed("there is no such PVC to back up; see \"podmesh backup list\"")
        }
        for problem in objects.settings.map(nodeProblems) ?? [] { say("warning: \(problem)") }
        try await run(subjects, objects)
    }

    package func check(readsData: Bool) async throws {
        let objects: BackupObjects = try await objects()
        try await prepare(for: [.check], objects)
        try await run([.check], objects, readsData: readsData)
        guard let damage = try await api.ledger()?.damage else { return }
        throw BackupError.failed(
            "this check has not read the data that was found damaged (\(damage.message)); add "
                + "--read-data, or \(RepositoryDamage.remedy)")
    }

    /// Has the next pruning remove the backups of deleted PVCs, or those of another cluster.
    package func forget(_ claim: ObjectKey?, series: String?, confirm: () throws -> Void)
        async throws
    {
        let objects: BackupObjects = try await objects()
        try requireWritable(objects)
        let chosen: [StoredBackup] = try await allBackups(objects)
            .forgettable(of: claim, series: series, objects)
        let titles: [String] = Set(chosen.map(\.label.title)).sorted()
        say("This deletes \(chosen.count) backups for good, of \(titles.joined(separator: ", ")).")
        try confirm()
        try await change { $0.write([], discarding: chosen.map(\.uniqueName)) }
        try await run([.prune], objects)
    }

    /// Asks for a run of each, and reports them as they end.
    func run(
        _ subjects: [BackupSubject], _ objects: BackupObjects, readsData: Bool = false
    ) async throws {
        try await change { ledger in
            ledger.write(
                subjects.map { subject in
                    var record: BackupRecord? = ledger[subject]
                    record?.isRequested = true
                    if readsData { record?.readsData = true }
                    return (subject, record)
                })
        }
        var (waiting, failureCount): ([BackupSubject], Int) = (subjects, 0)
        let start: Instant = .now
        var idleSince: Instant = start
        var said: Set<String> = []
        while !waiting.isEmpty {
            try await Task.sleep(for: .milliseconds(Instant.now - start < .seconds(5) ? 50 : 250))
            guard let ledger = try await api.ledger() else { throw Self.notBegun }
            let running: [String] = ledger.sorted.compactMap { _, record in
                record.runner.map { "\(record.name): running on \($0.node)" }
            }
            if !running.isEmpty { idleSince = .now }
            for line in running where said.insert(line).inserted { say(line) }
            waiting.removeAll { subject in
                guard let record = ledger[subject] else { return true }
                var error: String?
                switch record.state {
                case .idle: break
                case .failed(let failure): error = failure.description
                case .requested, .running:
                    guard Instant.now - idleSince > .seconds(30) else { return false }
                    error = "no node has begun it; it runs when its node is up"
                }
                if error == nil, subject.isBackup,
                    let doubt = BackupReport.doubt(
                        about: record.history, of: objects.claim(of: subject))
                {
                    let text: String = "the backup \(doubt.message); \(doubt.fix)"
                    if record.history.defect == nil {
                        say("\(record.name): \(text)")
                    } else {
                        error = text
                    }
                }
                say("\(record.name): \(error.map { "failed: \($0)" } ?? "done")")
                if error != nil { failureCount += 1 }
                return true
            }
        }
        if failureCount > 0 {
            throw BackupError.failed("\(failureCount) of \(subjects.count) failed")
        }
    }
}

extension BackupRecord {
    /// The repository has no title until it is opened.
    fileprivate var name: String { title.isEmpty ? "repository" : title }
}

extension ResticProcess {
    /// For a command, which would otherwise wait for ever on a repository that does not respond.
    package func listPatiently(for limit: Span = .minutes(5), say: (String) -> Void = { _ in })
        async throws -> [StoredBackup]
    {
        var restic: ResticProcess = self
        let deadline: Instant = .now + limit
        restic.supervisor = { _, _ in
            guard deadline < .now else { return }
            throw BackupError.failed("the repository has not listed its backups in time")
        }
        let listing: RepositoryListing = try await onThreadOfItsOwn { [restic] in try restic.list()
        }
        if let line = listing.unreadable {
            say("WARNING: a backup, perhaps the newest, is unreadable and left out: \(line)")
        }
        return listing.backups
    }

    /// For a machine without a cluster.
    package init(_ location: String, credentialsIn directory: String) throws {
        try self.init(
            location, credentials: ResticCredentials.data(inDirectory: directory), in: directory)
    }
}
