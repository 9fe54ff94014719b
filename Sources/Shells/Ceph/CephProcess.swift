import Base
import ClusterSetup
import Glibc
import HostSystem
import ReplicatedStorage

/// A Ceph daemon or a volume's client. It outlives the podmesh process that starts it.
struct CephProcess: Sendable {
    let name: String
    private let words: [String]

    private static let logBytesMax: Int = 10 << 20
    /// An OSD's address ends in its PID by default. If a reboot gives it the same one, the monitors
    /// take it for the process that is still marked up, and it never serves.
    private static let environment: [String] = ["CEPH_USE_RANDOM_NONCE=1"]

    init(_ name: String, _ words: [String]) { (self.name, self.words) = (name, words) }

    private var pidFile: String { "\(CephFiles.run)/\(name).pid" }
    var log: String { "/var/log/podmesh-\(words[0]).log" }

    /// Nil unless it runs. Completes a start that was interrupted.
    var pid: Int32? {
        guard let text = try? SystemFile.text(of: pidFile) else { return nil }
        if let recorded = Int32(text) { return matches(recorded) ? recorded : nil }
        // The file stays empty if podmesh ends in the middle of `start`, or `/run` is full.
        let record: File? = try? File(opening: pidFile, O_WRONLY)
        guard let found = Self.rootProcessesOfHost.first(where: matches) else { return nil }
        if let record { try? Self.completeStart(of: found, record: record) }
        return found
    }

    /// Writes the PID last, so that the other steps are repeated if podmesh ends before.
    private static func completeStart(of pid: Int32, record: File) throws {
        Systemd.leaveUnit(forCgroup: "podmesh-ceph", process: pid)
        try? File(opening: "/proc/\(pid)/oom_score_adj", O_WRONLY).write(Array("-999".utf8))
        try record.write(Array("\(pid)".utf8))
    }

    /// Leaves out containers and other users, who can give a process any name.
    private static var rootProcessesOfHost: [Int32] {
        let namespace: String? = FileTree.target(of: "/proc/self/ns/mnt")
        return ((try? FileTree.entries(of: "/proc")) ?? []).compactMap { Int32($0) }.filter {
            FileTree.target(of: "/proc/\($0)/ns/mnt") == namespace
                && (try? SystemFile.text(of: "/proc/\($0)/status"))?.containsBytes("\nUid:\t0\t")
                    == true
        }
    }

    private func matches(_ pid: Int32) -> Bool {
        guard pid > 1, let command = try? SystemFile.text(of: "/proc/\(pid)/comm"),
            // A metadata server restarts itself through /proc/self/exe, and renames itself later.
            command == words[0].prefix(15) + "\n" || (command, words[0]) == ("exe\n", "ceph-mds")
        else { return false }
        waitpid(pid, nil, WNOHANG)
        // Empty for a zombie, and another's where the number has been reused.
        let line: String? = try? SystemFile.text(of: "/proc/\(pid)/cmdline")
        return line?.contains(words[words.count - 1]) == true
    }

    func limitLog() {
        if (try? File(opening: log, O_RDONLY).size()) ?? 0 > Self.logBytesMax { truncate(log, 0) }
    }

    /// Does nothing if it runs.
    func start() async throws {
        limitLog()
        guard pid == nil else { return }
        guard let program = Programs.path(of: words[0]) else {
            throw StorageError("\(words[0]) is not installed; run \"podmesh storage enable\"")
        }
        try await onThreadOfItsOwn {
            Self.becomeIOFlusher()
            ThreadPriority.host.apply()
            try CephFiles.makeRunDirectory()
            let record: File = try File(opening: pidFile, O_WRONLY | O_CREAT | O_TRUNC)
            // Debian builds Ceph without tcmalloc, and glibc's arenas would waste much memory.
            let arenas: [String] = words[0].hasBytePrefix("ceph-") ? ["MALLOC_ARENA_MAX=1"] : []
            let pid: Int32 = try DetachedProcess.start(
                program, words, environment: Self.environment + arenas, log: log)
            try Self.completeStart(of: pid, record: record)
        }
    }

    /// Sets what the child inherits from this thread: `PR_SET_IO_FLUSHER` (prctl(2)), so that its
    /// allocations never wait for the writeback that it serves.
    private static func becomeIOFlusher() {
        typealias Prctl = @convention(c) (Int32, UInt, UInt, UInt, UInt) -> Int32
        // Swift does not import variadic functions.
        if let symbol = dlsym(nil, "prctl") {
            _ = unsafeBitCast(symbol, to: Prctl.self)(57, 1, 0, 0, 0)
        }
    }

    /// Returns whether it ran, and ended in order.
    @discardableResult
    func stop() async throws -> Bool {
        for signal in [SIGTERM, SIGKILL] {
            guard let running = pid else { return false }
            kill(running, signal)
            try? await poll(for: .seconds(10), each: .milliseconds(20), or: "") {
                // Its files are closed only when its last thread has ended.
                pid == nil && (try? Folder.list("/proc/\(running)/task"))?.count ?? 0 <= 1
                    // `pid` is also nil for a moment while it executes itself again.
                    && FileTree.target(of: "/proc/\(running)/exe") == nil
            }
            guard pid == nil else { continue }
            unlink(pidFile)
            return signal == SIGTERM
        }
        throw StorageError("\(words[0]) does not stop; see dmesg for a hung disk")
    }
}

extension CephFiles {
    var monitorCommand: [String] { ["ceph-mon", "--id", member?.name ?? node, "--conf", settings] }

    var osdCommand: [String] {
        ["ceph-osd", "--no-mon-config", "--id", "\(member?.osd ?? 0)", "--conf", settings]
    }

    func process(_ daemon: CephDaemon) -> CephProcess {
        let words: [String] =
            switch daemon {
            case .metadataServer:
                ["ceph-mds", "--id", CephUser.metadataServerID(on: node), "--conf", settings]
            case .osd: osdCommand
            case .monitor: monitorCommand
            }
        return Self.foreground(daemon.rawValue, words)
    }

    private static func foreground(_ name: String, _ words: [String]) -> CephProcess {
        CephProcess(name, [words[0], "--foreground"] + words.dropFirst())
    }

    func stopDaemons() async throws {
        for daemon in CephDaemon.allCases { try await process(daemon).stop() }
    }
}
