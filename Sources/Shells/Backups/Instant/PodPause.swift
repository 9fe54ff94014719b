import BackupPlan
import Base
import ContainerRuntime
import Glibc
import HostSystem
import Kubelet

/// Freezes the cgroups of Pods. A child process does it, and thaws them when the limit has passed
/// or its input closes, so the pause ends also if the daemon dies or hangs. Everything here blocks.
struct PodPause {
    /// It lists the Pods for the next daemon, in case the child is killed too.
    private static let record: String = "\(BackupWorkspace.directory)/paused"
    private static let probeWaitMax: Span = .seconds(10)
    private static let script: String = """
        trap '' HUP INT TERM
        for file; do echo $FROZEN >"$file"; done
        \(SystemCommand.timeoutProgram) --signal KILL "$0" cat
        for file; do echo $THAWED >"$file"; done
        """

    let options: SaveOptions
    let gate: ProbeGate

    private static func freezers(of pods: [String]) -> [CgroupFolders.Freezer] {
        let root: String = KubeletConfiguration.standardCgroupRoot
        return pods.flatMap { uid in
            ["", "/burstable", "/besteffort"].compactMap {
                CgroupFolders.freezer(of: "\(root)\($0)/pod\(uid)")
            }
        }
    }

    /// Runs `body` while the Pods are frozen, and returns how long they were.
    ///
    /// - Parameter body: gets a function that throws once the limit has passed.
    func run(_ body: (_ checkTime: () throws -> Void) throws -> Void) throws -> Span {
        let freezers: [CgroupFolders.Freezer] = Self.freezers(of: options.pods)
        guard let first = freezers.first else {
            throw BackupError.failed("its Pods have no freezer")
        }
        let probesEnd: Instant = .now + Self.probeWaitMax
        gate.close(until: probesEnd + options.pauseMax + .seconds(1))
        defer { gate.open() }
        while gate.isProbing(options.probeTargets) {
            guard Instant.now < probesEnd else {
                throw BackupError.failed(
                    "a probe or lifecycle hook of its Pods did not end in 10 s")
            }
            usleep(5_000)
        }
        try File(opening: Self.record, O_WRONLY | O_CREAT | O_TRUNC)
            .write(Array(options.pods.joined(separator: "\n").utf8))
        let null: File = try File(opening: "/dev/null", O_WRONLY)
        var ends: [Int32] = [0, 0]
        guard pipe(&ends) == 0 else { throw ShellError.system("create a pipe") }
        let start: Instant = .now
        var child: Int32?
        do {
            defer {
                withExtendedLifetime(null) { for end in ends { close(end) } }
                if let child { waitpid(child, nil, 0) }
                Self.thaw()
            }
            child = try Spawn(
                program: "/bin/sh",
                arguments: ["sh", "-c", Self.script, "\(options.pauseMax.seconds)"]
                    + freezers.map(\.file),
                environment: [
                    "PATH=/usr/bin:/bin", "FROZEN=\(first.frozen)", "THAWED=\(first.thawed)",
                ]
            ).start(standard: [ends[0], null.descriptor, null.descriptor], inNewSession: true)
            func checkTime() throws {
                guard Instant.now - start >= options.pauseMax else { return }
                throw BackupError.failed("its Pods' pause was too short; raise restic.pauseSeconds")
            }
            while !freezers.allSatisfy({ $0.isFrozen || access($0.file, F_OK) != 0 }) {
                try checkTime()
                usleep(1_000)
            }
            do {
                try body(checkTime)
            } catch {
                // Pods that were thawed at the limit write again, which the body may notice first.
                try checkTime()
                throw error
            }
        }
        return .now - start
    }

    static func thaw() {
        let pods: String = (try? SystemFile.text(of: record)) ?? ""
        for freezer in freezers(of: pods.splitBytes(separator: "\n").map(String.init)) {
            try? File(opening: freezer.file, O_WRONLY).write(Array(freezer.thawed.utf8))
        }
        unlink(record)
    }
}
