package import Base
import Foundation
package import Logging
import NIOConcurrencyHelpers

/// Holds systemd-logind's delay lock, so that a shutdown stops no service, such as a VPN or iSCSI,
/// before the node's Pods have stopped.
package final class ShutdownInhibitor: Sendable {
    private struct State {
        /// The lock lasts while this is open, and so no longer than the daemon.
        var leash: FileHandle?
        var hasFired: Bool = false
    }

    private static let manager: String = "org.freedesktop.login1.Manager"
    /// Its name sorts after those of other packages, which would override it.
    private static let settings: String = "/run/systemd/logind.conf.d/zz-podmesh.conf"

    private let state: NIOLockedValueBox<State> = NIOLockedValueBox(State())

    package init() {}

    /// - Parameter delay: how long a shutdown is to wait at most.
    package func start(delay: Span, _ logger: Logger, onShutdown: @escaping @Sendable () -> Void) {
        guard Systemd.isRunning else { return }
        let log: ProblemLog = ProblemLog(logger)
        try? startThread { [self] in
            while true {
                do {
                    try Self.allow(delay)
                    try waitForShutdown()
                    return onShutdown()
                } catch {
                    log.report(["a shutdown may stop other services before Pods: \(error)"])
                    sleep(30)
                }
            }
        }
    }

    /// Lets a shutdown go on. Returns whether one was waiting.
    package func release() -> Bool {
        state.withLockedValue {
            try? $0.leash.take()?.close()
            return $0.hasFired
        }
    }

    /// logind waits only 5 s by default.
    private static func allow(_ delay: Span) throws {
        let property: String = try SystemCommand.run(
            "busctl",
            ["get-property", "org.freedesktop.login1", "/org/freedesktop/login1", manager]
                + ["InhibitDelayMaxUSec"])
        let microseconds: UInt64 = UInt64(property.filter(\.isNumber)) ?? 0
        guard microseconds / 1_000 < delay.milliseconds else { return }
        mkdir(URL(filePath: settings).deletingLastPathComponent().path, 0o755)
        try Data("[Login]\nInhibitDelayMaxSec=\(delay.milliseconds)ms\n".utf8)
            .write(to: URL(filePath: settings))
        try SystemCommand.run("systemctl", ["kill", "--signal=HUP", "systemd-logind.service"])
    }

    private func waitForShutdown() throws {
        let (input, output): (Pipe, Pipe) = (Pipe(), Pipe())
        let match: String =
            "type=signal,sender=org.freedesktop.login1,interface=\(Self.manager),"
            + "member=PrepareForShutdown"
        // Whichever of the two ends first ends the process group.
        let script: String =
            "{ busctl monitor --json=short --match=\(match); kill 0; } & read -r _; kill 0"
        let written: Int32 = output.fileHandleForWriting.fileDescriptor
        let process: Int32 = try Spawn(
            program: "/usr/bin/env",
            arguments: [
                "env", "systemd-inhibit", "--what=shutdown", "--mode=delay", "--who=podmesh",
                "--why=Pods must stop first", "sh", "-c", script,
            ], environment: ProcessInfo.processInfo.environment.map { "\($0)=\($1)" }
        ).start(standard: [input.fileHandleForReading.fileDescriptor, written, written])
        try output.fileHandleForWriting.close()
        state.withLockedValue { $0.leash = input.fileHandleForWriting }
        var text: String = ""
        while case let data = output.fileHandleForReading.availableData, !data.isEmpty {
            text = String(text.suffix(1_000)) + String(decoding: data, as: UTF8.self)
            guard text.containsBytes(#""data":[true]"#) else { continue }
            return state.withLockedValue { $0.hasFired = true }
        }
        _ = Spawn.wait(for: process)
        throw ShellError(
            .other, "hold logind's delay lock", underlying: String(text.prefix(beforeByte: "\n")))
    }
}
