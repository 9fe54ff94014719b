import Base
import Foundation
import HostSystem
import NodeConfiguration
import Rollouts

/// The daemon of an unpacked package.
///
/// A script starts it once, and the installed daemon ever after. So systemd itself undoes a trial
/// whose daemon exits. All of this is in `/run`, so a boot undoes it too.
struct TrialDaemon: Sendable {
    private static let dropInDirectory: String = "/run/systemd/system/podmesh.service.d"
    /// Its name sorts after those of others, which would override it.
    private static let dropIn: String = "\(dropInDirectory)/zz-podmesh-trial.conf"
    private static let script: String = "\(UpgradeJob.directory)/trial.sh"

    private let services: NodeServices
    private let program: String
    private let processFile: String

    init(_ files: UpgradeFiles, on node: MachineConfiguration) {
        (services, program) = (NodeServices(configuration: node), files.program)
        processFile = "\(UpgradeJob.directory)/trial-\(files.id).pid"
    }

    /// Nil until it has been started.
    var process: Int32? {
        (try? SystemFile.text(of: processFile)).flatMap { Int32($0.prefix(beforeByte: "\n")) }
    }

    /// Without systemd, nobody reaps it while the supervisor runs.
    var isRunning: Bool {
        guard let process, let status = try? SystemFile.text(of: "/proc/\(process)/status") else {
            return false
        }
        return !status.containsBytes("\nState:\tZ")
    }

    /// Restarts the node's daemon as this one.
    func start() throws {
        try writeScript(
            "if [ ! -e \(processFile) ] && echo $$ >\(processFile); then exec \(program) run; fi")
        guard Systemd.isRunning else {
            return try services.restartDaemon(as: ["/bin/sh", Self.script])
        }
        mkdir(Self.dropInDirectory, 0o755)
        let text: String = """
            [Service]
            ExecStart=
            ExecStart=/bin/sh \(Self.script)
            SyslogIdentifier=podmesh
            RestartSec=100ms

            """
        try Data(text.utf8).write(to: URL(filePath: Self.dropIn))
        try SystemCommand.run("systemctl", ["daemon-reload"])
        try SystemCommand.run("systemctl", ["restart", "--no-block", "podmesh.service"])
    }

    private func writeScript(_ first: String) throws {
        try Folder.replace(
            "trial.sh", in: UpgradeJob.directory,
            with: [Array("\(first)\nexec \(DebianPackage.program) run\n".utf8)])
    }

    /// The script stays, since systemd uses it until it has reloaded the unit.
    func disarm() throws {
        if process == nil { try writeScript("") }
        try Folder.remove(Self.dropIn)
    }

    func reloadUnit() {
        if Systemd.isRunning { _ = try? SystemCommand.run("systemctl", ["daemon-reload"]) }
    }

    /// One that responds gets a moment for its goodbye, without which its Pods would fail over.
    func replaceByInstalled(isHung: Bool) async throws {
        try? disarm()
        if let process, isRunning, !isHung { kill(process, SIGTERM) }
        for _ in 0..<40 where isRunning && !isHung { try await Task.sleep(for: .milliseconds(50)) }
        if let process, isRunning {
            // It leads a process group, to which the guard does not belong.
            for target in [-process, process] { kill(target, SIGKILL) }
        }
        guard Systemd.isRunning else {
            guard process != nil || services.daemonProgram == nil else { return }
            return try services.restartDaemon(as: [DebianPackage.program, "run"])
        }
        try SystemCommand.run("systemctl", ["start", "--no-block", "podmesh.service"])
    }
}
