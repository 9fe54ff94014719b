import Base
import ContainerRuntime
import Disk
import Foundation
import HostSystem
import NodeConfiguration

/// Starts and stops a node's processes: as systemd units, or in the background without systemd.
struct NodeServices: Sendable {
    let configuration: MachineConfiguration

    private struct Service {
        let unit: String
        let subcommand: String
        /// Matches its command line.
        let pattern: String
    }

    private static let daemon: Service = Service(
        unit: "podmesh", subcommand: "run", pattern: "^[^ ]*podmesh run( |$)")
    private static let containerd: Service = Service(
        unit: "podmesh-containerd", subcommand: "containerd",
        pattern: "^(\(containerdCommand)|[^ ]*podmesh containerd)$")
    private static let containerdCommand: String =
        "containerd --config \(ContainerdConfiguration.path)"

    /// Does nothing where the node uses the system's containerd.
    func startRuntime() throws(ShellError) {
        if configuration.hasOwnContainerd { try start(Self.containerd) }
    }

    /// The PID of the node's own containerd, if that runs.
    var runtimeProcess: Int32? {
        let selection: [String] = ["--oldest"] + Self.selection("^\(Self.containerdCommand)$")
        return (try? SystemCommand.run("pgrep", selection))
            .flatMap { Int32($0.prefix(beforeByte: "\n")) }
    }

    /// Containers keep running.
    func restartRuntime() throws(ShellError) {
        if isUnit(Self.containerd) {
            try SystemCommand.run(
                "systemctl", ["try-restart", Self.containerd.unit], limit: .minutes(15))
            return
        }
        // Fails if podmesh itself has been replaced, so that nothing could start containerd again.
        try SystemCommand.run(Installation.binary, ["--version"])
        try end(matching: Self.containerd.pattern)
        // Another supervisor than systemd gets the time to start its own.
        sleep(1)
        try start(Self.containerd)
    }

    func startDaemon() throws(ShellError) { try start(Self.daemon) }

    /// What the daemon runs, as `/proc` names it; nil if there is none.
    var daemonProgram: String? {
        (try? SystemCommand.run("pgrep", ["--oldest"] + Self.selection(Self.daemon.pattern)))
            .flatMap { FileTree.target(of: "/proc/\($0.prefix(beforeByte: "\n"))/exe") }
    }

    /// Without systemd. The fencing guard keeps running.
    func restartDaemon(as words: [String]) throws(ShellError) {
        try end(matching: Self.daemon.pattern)
        // A process that exits loses its command line before it closes its files.
        _ = try DataDirectory.lock(configuration.dataDirectory, waiting: .seconds(30))
        try detach(words[0], words, as: Self.daemon)
    }

    /// With its fencing guard.
    func stopDaemon() throws(ShellError) {
        try stop(Self.daemon)
        try end(matching: "^(podmesh|\(GuardProcess.name)) guard ")
    }

    /// The fencing guard keeps running. `body` must wait for the lock of the data directory.
    func whileDaemonIsStopped(_ body: () throws -> Void) throws {
        if isUnit(Self.daemon) {
            try SystemCommand.run("systemctl", ["stop", Self.daemon.unit], limit: .minutes(2))
        }
        _ = try? SystemCommand.run("pkill", Self.selection(Self.daemon.pattern))
        let result: Result<Void, any Error> = Result(catching: body)
        // Another supervisor than systemd gets the time to start its own.
        sleep(1)
        let start: Result<Void, any Error> = Result { try startDaemon() }
        try result.get()
        try start.get()
    }

    func stopRuntime() throws(ShellError) {
        if configuration.hasOwnContainerd { try stop(Self.containerd) }
    }

    /// Where to look when the daemon does not come up.
    static var logHint: String {
        Systemd.isRunning ? "journalctl --unit 'podmesh*'" : "tail /var/log/podmesh*.log"
    }

    private func start(_ service: Service) throws(ShellError) {
        if Systemd.isRunning {
            try SystemCommand.run(
                "systemctl", ["enable", "--now", service.unit], limit: .minutes(10))
            // systemctl does not sync the link that starts the unit at the next boot.
            try Folder.syncFileSystem(of: "/etc/systemd")
        } else if !isRunning(service.pattern) {
            try detach(Installation.binary, ["podmesh", service.subcommand], as: service)
        }
    }

    private func detach(_ program: String, _ words: [String], as service: Service)
        throws(ShellError)
    {
        let variables: [String: String] = ProcessInfo.processInfo.environment
        try DetachedProcess.start(
            program, words, environment: variables.map { "\($0)=\($1)" },
            log: "/var/log/\(service.unit).log")
    }

    private func isUnit(_ service: Service) -> Bool {
        Systemd.isRunning && (try? SystemCommand.run("systemctl", ["cat", service.unit])) != nil
    }

    private func stop(_ service: Service) throws(ShellError) {
        if isUnit(service) {
            try SystemCommand.run(
                "systemctl", ["disable", "--now", service.unit], limit: .minutes(2))
        }
        try end(matching: service.pattern)
    }

    private func end(matching pattern: String) throws(ShellError) {
        _ = try? SystemCommand.run("pkill", Self.selection(pattern))
        let deadline: Instant = .now + .seconds(30)
        while isRunning(pattern) {
            guard Instant.now < deadline else {
                throw ShellError(
                    .other, "stop the processes that match \(pattern)",
                    underlying: "they still run after 30 s; kill them and try again")
            }
            usleep(100_000)
        }
    }

    private func isRunning(_ pattern: String) -> Bool {
        (try? SystemCommand.run("pgrep", Self.selection(pattern))) != nil
    }

    /// Not those of nodes in containers on this machine.
    private static func selection(_ pattern: String) -> [String] {
        ["--ns", "\(getpid())", "--nslist", "pid", "--full", pattern]
    }
}
