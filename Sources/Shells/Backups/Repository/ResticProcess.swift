import BackupPlan
import Base
import Glibc
import HostSystem
package import Objects

/// Starts restic for one repository. Its credentials go by the environment and by files in memory.
package struct ResticProcess: Sendable {
    struct Outcome {
        let exitCode: Int32
        let output: [UInt8]
        let errors: String
    }

    /// Gets the bytes that restic has read and written, ten times a second. It throws to stop it.
    package typealias Supervisor = @Sendable (_ read: Int64, _ written: Int64) throws -> Void

    private static let outputBytesMax: Int = 64 << 20
    private static let inherited: [String] = [
        "PATH", "HTTP_PROXY", "HTTPS_PROXY", "NO_PROXY", "http_proxy", "https_proxy", "no_proxy",
    ]

    package let location: String
    package let kind: ResticRepository
    let credentials: ResticCredentials
    /// Nil for none.
    package var cacheDirectory: String?
    /// With a limit, it runs in the ``BackupWorkspace``'s cgroup, and at the lowest priority.
    package var memoryMegabytes: Int?
    package var supervisor: Supervisor = { _, _ in }
    /// The host name that restic writes into its locks; nil for the real one.
    var lockHost: String?

    /// - Parameter origin: where the credentials are from, for errors.
    package init(_ location: String, credentials: [String: [UInt8]], in origin: String) throws {
        guard let kind = ResticRepository(location) else {
            throw BackupError.failed("the repository \(ResticRepository.rule)")
        }
        (self.location, self.kind) = (location, kind)
        self.credentials = try ResticCredentials(credentials, in: origin, for: kind)
        if let missing = Self.missingPackage(for: kind) {
            throw BackupError.failed("\(missing) is not installed; run \"apt install \(missing)\"")
        }
    }

    package static func missingPackage(for kind: ResticRepository?) -> String? {
        if Programs.path(of: "restic") == nil { return "restic" }
        guard case .sftp = kind, Programs.path(of: "ssh") == nil else { return nil }
        return "openssh-client"
    }

    /// Blocks until restic has ended.
    ///
    /// - Parameters:
    ///   - input: a path, as is `output`. Without that, the output is returned.
    ///   - directory: its working directory.
    func run(
        _ words: [String], input: String = "/dev/null", output: String? = nil,
        in directory: String = "/"
    ) throws -> Outcome {
        let file: MemoryFile = try credentials.passwordFile()
        defer { withExtendedLifetime(file) {} }
        let outcome: Outcome = try run(
            words, input, output, directory, password: "RESTIC_PASSWORD_FILE=\(file.path)")
        guard outcome.exitCode != 0, outcome.has(.wrongPassword),
            let altered = credentials.alteredPassword
        else { return outcome }
        return try run(words, input, output, directory, password: "RESTIC_PASSWORD=\(altered)")
    }

    private func run(
        _ words: [String], _ input: String, _ output: String?, _ directory: String, password: String
    ) throws -> Outcome {
        let (kept, errors): (MemoryFile, MemoryFile) = (try MemoryFile(), try MemoryFile())
        // restic often loses the last words of an ssh that fails.
        let sshLog: MemoryFile = try MemoryFile()
        let secrets: [MemoryFile?] = try ["ssh-privatekey", "known_hosts", "ca.crt"]
            .map(credentials.file)
        let standard: [File] = [
            try File(opening: input, O_RDONLY), try File(opening: output ?? kept.path, O_WRONLY),
            try File(opening: errors.path, O_WRONLY),
        ]
        let entry: String = try memoryMegabytes.map(BackupWorkspace.confinement) ?? "exec"
        defer {
            if memoryMegabytes != nil { BackupWorkspace.removeCgroups() }
            withExtendedLifetime((kept, errors, sshLog, secrets, standard)) {}
        }
        let renaming: [String]? = lockHost.map {
            [
                "unshare", "--uts", "sh", "-c", #"echo "$0" >/proc/sys/kernel/hostname; exec "$@""#,
                $0,
            ]
        }
        let script: String = "cd \"$0\"; \(entry) \"$@\""
        let process: Int32 = try Spawn(
            program: "/bin/sh",
            arguments: ["sh", "-ec", script, directory] + (renaming ?? []) + ["restic"]
                + options(secrets.map { $0?.path }, sshLog: sshLog.path) + words,
            environment: environment + [password]
        ).start(standard: standard.map(\.descriptor))
        let status: Int32 = try wait(for: process)
        guard status & 0x7F == 0 else {
            throw BackupError.failed(
                "restic was killed by signal \(status & 0x7F); if it lacks memory, raise "
                    + "restic.memoryMegabytes")
        }
        // A pipe has no position, and nothing to sync.
        if output ?? "/dev/null" != "/dev/null", lseek(standard[1].descriptor, 0, SEEK_CUR) >= 0 {
            try standard[1].sync()
        }
        let texts: [[UInt8]] = try [kept, sshLog, errors].map {
            try File(opening: $0.path, O_RDONLY).read(countMax: Self.outputBytesMax)
        }
        guard texts.allSatisfy({ $0.count < Self.outputBytesMax }) else {
            throw BackupError.failed("restic has printed over 64 MiB")
        }
        return Outcome(
            exitCode: status >> 8, output: texts[0],
            errors: String(decoding: texts[1].filter { $0 != 0x0D } + texts[2], as: UTF8.self))
    }

    private func options(_ paths: [String?], sshLog: String) -> [String] {
        var words: [String] = cacheDirectory.map { ["--cache-dir", $0] } ?? ["--no-cache"]
        if let authority = paths[2] { words += ["--cacert", authority] }
        if case .sftp(let destination) = kind, let key = paths[0], let hosts = paths[1] {
            let settings: [String] = [
                "IdentityFile=\(key)", "IdentitiesOnly=yes", "UserKnownHostsFile=\(hosts)",
                "StrictHostKeyChecking=yes", "UpdateHostKeys=no", "BatchMode=yes",
                "ConnectTimeout=30", "ServerAliveInterval=30",
            ]
            let ssh: String = settings.reduce("ssh -F /dev/null -E \(sshLog)") { "\($0) -o \($1)" }
            words += ["--option", "sftp.command=\(ssh) \(destination) -s sftp"]
        }
        return words
    }

    private var environment: [String] {
        let own: [String] = Self.inherited.compactMap { name in
            getenv(name).map { "\(name)=\(String(cString: $0))" }
        }
        // Go collects garbage harder as it nears this.
        let limit: [String] = memoryMegabytes.map { ["GOMEMLIMIT=\($0 * 3 / 4)MiB"] } ?? []
        return own + limit + ["RESTIC_REPOSITORY=\(location)"] + credentials.environment
    }

    /// Returns its wait status.
    private func wait(for process: Int32) throws -> Int32 {
        var status: Int32 = 0
        var stop: (cause: any Error, deadline: Instant)?
        var turns: Int = 0
        while waitpid(process, &status, WNOHANG) == 0 {
            usleep(20_000)
            turns += 1
            if let stop {
                if stop.deadline < .now { kill(-process, SIGKILL) }
            } else if turns % 5 == 0 {
                let lines: String = (try? SystemFile.text(of: "/proc/\(process)/io")) ?? ""
                let counts: [Int64] = lines.split(whereSeparator: \.isWhitespace)
                    .compactMap { Int64($0) }
                guard counts.count > 1 else { continue }
                do {
                    try supervisor(counts[0], counts[1])
                } catch {
                    // It removes its lock.
                    kill(process, SIGINT)
                    stop = (error, .now + .seconds(5))
                }
            }
        }
        // With it goes an ssh that has outlived it.
        kill(-process, SIGKILL)
        if let stop, status != 0 { throw stop.cause }
        return status
    }
}
