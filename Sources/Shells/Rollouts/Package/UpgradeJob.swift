package import Base
import Foundation
import HTTP
import HostSystem
package import RolloutPlan

/// What a node's upgrade supervisor is to do, and how far it has come.
///
/// It is in `/run`, so a power cut forgets it, and a full disk does not hide its outcome. The old
/// daemon, the new one and the supervisor may all be of different releases.
package struct UpgradeJob: Sendable, Codable {
    package static let subcommand: String = "supervise-upgrade"
    package static let directory: String = "/run/podmesh"
    static let busyText: String = "another upgrade is under way on this node"
    private static let name: String = "upgrade.json"
    private static let lockPath: String = "\(directory)/upgrade.lock"

    package let upgrade: Upgrade
    /// The program that supervises it.
    private let supervisor: String
    private let createdAt: Int64
    package var progress: UpgradeProgress = UpgradeProgress(.installing, "restarting the daemon")
    private var trialStartNanoseconds: Int64?

    package init(_ upgrade: Upgrade, supervisor: String) {
        (self.upgrade, self.supervisor, createdAt) = (upgrade, supervisor, Instant.now.nanoseconds)
    }

    package var isPending: Bool { progress.stage == .installing }

    package var trialStart: Instant? {
        get { trialStartNanoseconds.map(Instant.init(nanoseconds:)) }
        set { trialStartNanoseconds = newValue?.nanoseconds }
    }

    package static func read() -> UpgradeJob? {
        (try? SystemFile.bytes(of: "\(directory)/\(name)"))
            .flatMap { try? JSONDecoder().decode(Self.self, from: Data($0)) }
    }

    package func record(holding lock: RecordLock) throws {
        try withExtendedLifetime(lock) {
            try Folder.replace(Self.name, in: Self.directory, with: [jsonBytes])
        }
    }

    // MARK: The supervisor

    /// A supervisor holds it, and so does whoever prepares a job for one.
    package static func lock() throws -> RecordLock {
        mkdir(directory, 0o755)
        for _ in 0..<100 {
            if let lock = try RecordLock(lockPath) { return lock }
            usleep(50_000)
        }
        throw RolloutError(busyText)
    }

    package static var isSupervised: Bool { RecordLock.isHeld(lockPath) }

    static var isUnderWay: Bool { isSupervised || read()?.isPending == true }

    package var isOrphaned: Bool {
        isPending && !Self.isSupervised && .now - Instant(nanoseconds: createdAt) > .seconds(10)
    }

    /// Starts the supervisor outside of the daemon's unit, and again if it is killed. It does no
    /// harm if one runs already.
    package func launch() throws {
        guard Systemd.isRunning else {
            let variables: [String: String] = ProcessInfo.processInfo.environment
            try DetachedProcess.start(
                "/bin/sh",
                ["sh", "-c", #""$@" || "$@" || "$@""#, "sh", supervisor, Self.subcommand],
                environment: variables.map { "\($0)=\($1)" }, log: "/var/log/podmesh-upgrade.log")
            return
        }
        let properties: [String] = [
            "Restart=on-failure", "RestartForceExitStatus=SIGTERM", "OOMScoreAdjust=-999",
            "CPUWeight=1000",
        ]
        try SystemCommand.run(
            "systemd-run",
            ["--quiet", "--collect", "--unit=podmesh-upgrade-\(upgrade.id.prefix(8))"]
                + properties.map { "--property=\($0)" } + [supervisor, Self.subcommand])
    }

    /// Records it and starts its supervisor. One that cannot start leaves no job to be resumed.
    package func begin(holding lock: consuming RecordLock) throws {
        try record(holding: lock)
        _ = consume lock
        do {
            try launch()
        } catch {
            try Folder.remove("\(Self.directory)/\(Self.name)")
            throw error
        }
    }
}
