import Base
import Foundation
import HostSystem
import RolloutPlan

/// What dpkg and apt say of a `.deb`, and of the podmesh that is installed.
package struct DebianPackage: Sendable {
    package static let program: String = "/usr/bin/podmesh"
    /// The first whose daemon can be tried.
    private static let firstVersion: String = "0.18.0~"
    /// Slow boards take their time to unpack one.
    private static let limit: Span = .minutes(10)

    let path: String
    let version: String
    let architecture: String
    let unpackedBytes: Int
    /// The oldest version beside which it works.
    private let predecessor: String

    /// Throws unless it is a package of podmesh that can be tried.
    init(_ path: String) throws(RolloutError) {
        let names: [String] = [
            "Package", "Version", "Architecture", "Installed-Size", "Podmesh-Upgrades-From",
        ]
        let format: String = names.map { "${\($0)}" }.joined(separator: "|")
        let text: String = try Self.run(
            "dpkg-deb", ["--showformat", format, "--show", path], or: "it is no Debian package")
        let fields: [String] = text.splitBytes(separator: "|", omittingEmptySubsequences: false)
            .map(String.init)
        guard fields.count == names.count, fields[0] == "podmesh" else {
            throw RolloutError("it is the package \(fields[0].escapedForTerminal), not podmesh")
        }
        (self.path, version, architecture, predecessor) = (path, fields[1], fields[2], fields[4])
        unpackedBytes = Int(Int32(fields[3]) ?? 0) * 1_024
        guard !Self.isOlder(version, than: Self.firstVersion) else {
            throw RolloutError(
                "it has the older version \(version), which cannot be tried; to go back to it, "
                    + "run \"apt install --allow-downgrades\" with it on one node at a time")
        }
    }

    @discardableResult
    private static func run(_ program: String, _ arguments: [String], or failure: String)
        throws(RolloutError) -> String
    {
        do {
            return try SystemCommand.run(program, arguments, limit: limit)
        } catch {
            throw RolloutError("\(failure) (\(lastLines(of: error.underlying ?? "")))")
        }
    }

    private static func lastLines(of text: String) -> String {
        text.splitBytes(separator: "\n").suffix(6).map { $0.trimmingCharacters(in: .whitespaces) }
            .joined(separator: "; ")
    }

    private static func isOlder(_ version: String, than other: String) -> Bool {
        (try? SystemCommand.run("dpkg", ["--compare-versions", "--", version, "lt", other])) != nil
    }

    static func digest(of path: String) throws(RolloutError) -> String {
        String(try run("sha256sum", [path], or: "it cannot be read").prefix(beforeByte: " "))
    }

    /// Reads all of it.
    func checkContents() throws(RolloutError) {
        let list: String = try Self.run(
            "dpkg-deb", ["--contents", path], or: "it is truncated or damaged; copy it again")
        guard list.containsBytes(" .\(Self.program)\n") || list.containsBytes(" .\(Self.program) ")
        else { throw RolloutError("it lacks \(Self.program)") }
    }

    // MARK: On a node

    static func ownArchitecture() throws(RolloutError) -> String {
        let text: String = try run("dpkg", ["--print-architecture"], or: "it has no dpkg")
        return String(text.prefix(beforeByte: "\n"))
    }

    /// The version, and whether dpkg has finished with it.
    static func installed() throws(RolloutError) -> (version: String, isWhole: Bool) {
        let query: [String] = [
            "--showformat", "${db:Status-Status} ${Version}", "--show", "podmesh",
        ]
        let words: [Substring] =
            ((try? SystemCommand.run("dpkg-query", query)) ?? "").splitBytes(separator: " ")
        guard words.count == 2, words[0] != "config-files",
            access("/usr/local/lib/systemd/system/podmesh.service", F_OK) != 0
        else {
            throw RolloutError(
                "its podmesh is not from the .deb; upgrade it as it was installed, and --skip it")
        }
        return (String(words[1]), words[0] == "installed")
    }

    static func checkOrder(of upgrade: Upgrade, after installed: String) throws(RolloutError) {
        guard isOlder(upgrade.version, than: installed), !upgrade.allowsDowngrade else { return }
        throw RolloutError(
            "the package's version \(upgrade.version) is older than the installed \(installed); "
                + "to go back, add --allow-downgrade")
    }

    /// Without sources, apt tells whether the packages that are installed will do.
    func checkDependencies(after installed: String) throws(RolloutError) {
        guard predecessor.isEmpty || !Self.isOlder(installed, than: predecessor) else {
            throw RolloutError("it runs \(installed); upgrade all nodes to \(predecessor) first")
        }
        let settings: [String] = [
            "Dir::Etc::SourceList=/dev/null", "Dir::Etc::SourceParts=/dev/null",
            "Dir::Cache::pkgcache=", "Dir::Cache::srcpkgcache=", "Dir::Log::Planner=",
        ]
        // It explains itself on standard output.
        let script: String = #"LC_ALL=C apt-get "$@" >&2"#
        try Self.run(
            "sh",
            ["-c", script, "sh", "--simulate", "--no-remove", "--no-install-recommends"]
                + settings.flatMap { ["--option", $0] } + ["install", path],
            or: "its dependencies are not met; install them with apt first")
    }

    func unpack(into tree: String) throws(RolloutError) {
        try Self.run("dpkg-deb", ["--extract", path, tree], or: "the package cannot be unpacked")
    }

    /// Installs a package whose daemon runs already. The caller holds the ``DpkgLock``.
    package static func install(_ path: String) throws {
        let variables: [String] = [
            "PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin",
            "DPKG_FRONTEND_LOCKED=1", "DEBIAN_FRONTEND=noninteractive", "PODMESH_KEEP_DAEMON=1",
        ]
        // dpkg forgets a hold, by which users keep "apt upgrade" away from the package.
        let selection: String = try SystemCommand.run("dpkg", ["--get-selections", "podmesh"])
        let result: Result<String, any Error> = Result {
            try run(
                "env", variables + ["dpkg", "--install", path],
                or: "dpkg has failed, and may have left the package half installed; remove the "
                    + "cause, and repeat the command")
        }
        if selection.containsBytes("hold") {
            try SystemCommand.run(
                "env", variables + ["dpkg", "--set-selections"], input: selection)
        }
        _ = try result.get()
        // dpkg syncs the files, but not all of the directories in which it renames them.
        for path in [program, "/var/lib/dpkg"] { try Folder.syncFileSystem(of: path) }
    }
}

/// Keeps apt and dpkg away for as long as it exists.
package struct DpkgLock {
    /// As long as apt waits.
    private static let patience: Span = .minutes(2)

    private let lock: RecordLock

    package init(onWait: (String) -> Void = { _ in }) throws {
        let deadline: Instant = .now + Self.patience
        while true {
            if let lock = try RecordLock("/var/lib/dpkg/lock-frontend"),
                !RecordLock.isHeld("/var/lib/dpkg/lock")
            {
                self.lock = lock
                return
            }
            guard Instant.now < deadline else {
                throw RolloutError(Self.busyText + "; repeat the command when that has ended")
            }
            onWait(Self.busyText)
            usleep(250_000)
        }
    }

    static let busyText: String = "another program holds dpkg's lock"

    static var isHeld: Bool {
        RecordLock.isHeld("/var/lib/dpkg/lock-frontend") || RecordLock.isHeld("/var/lib/dpkg/lock")
    }
}
