import Base
import ClusterSetup
import Foundation
import HTTP
import HostSystem
import JSON
import NIOCore
package import NodeConfiguration
import OutboundHTTP
package import RolloutPlan
import Rollouts
import Store

/// `podmesh upgrade` and `podmesh reboot` for the cluster. The leader does the work, and this only
/// starts and follows it.
package struct RolloutClient {
    /// This server's own daemon is restarted on the way, and may be rolled back.
    private static let absenceMax: Span = .minutes(10)

    private let node: MachineConfiguration
    private let say: (String) -> Void

    package init(_ node: MachineConfiguration, say: @escaping (String) -> Void) {
        (self.node, self.say) = (node, say)
    }

    private func call(_ call: RolloutCall, timeout: TimeAmount = .seconds(60)) async throws
        -> [Rollout]
    {
        do {
            return try await node.daemonClient(timeout).call(call)
        } catch let error as RolloutError {
            guard error.description.hasByteSuffix("the requested resource") else { throw error }
            throw RolloutError(
                "this server's daemon is older than this program; upgrade each node once with "
                    + "\"upgrade --local\"")
        } catch {
            throw AdministrationClient.unreachable(
                AdministrationClient(configuration: node).socket, error)
        }
    }

    package func status(of kind: Rollout.Kind, as form: OutputForm) async throws -> String {
        let status: Rollout.Status =
            try await call(.read).first { $0.key == Rollout.key(of: kind) }?.status ?? .none
        guard form != .json else {
            return ClusterAdministration.indented(try JSON(parsing: status.jsonBytes))
        }
        guard !status.nodes.isEmpty else { return "No \(kind.rawValue) has run." }
        var table: TextTable = TextTable(["NODE", "STATE", "MESSAGE"])
        for step in status.nodes { table.append([step.name, step.state.rawValue, step.message]) }
        let summary: String =
            "State: \(status.state.rawValue). \(status.message.escapedForTerminal)"
        return "\(table.text)\n\n\(summary.trimmingCharacters(in: .whitespaces))"
    }

    package func cancel(_ kind: Rollout.Kind) async throws -> String {
        guard let rollout = try await call(.cancel(kind)).first, rollout.isActive else {
            return "No \(kind.rawValue) is running."
        }
        let begun: [String] = rollout.steps.filter { $0.state == .running }.map(\.name)
        return "The \(kind.rawValue) is cancelled."
            + (begun.isEmpty ? "" : " It still finishes on \(begun.joined(separator: ", ")).")
    }

    package func upgrade(
        to paths: [String], skipping: [String], timeoutSeconds: Int, allowsDowngrade: Bool,
        isDryRun: Bool
    ) async throws -> String {
        let files: UpgradeFiles = try UpgradeFiles()
        var request: RolloutRequest = RolloutRequest(id: files.id, origin: node.name.text)
        (request.nodes, request.isDryRun) = (skipping, isDryRun)
        let rollout: Rollout
        do {
            request.upgrade = try files.take(paths, on: node)
            request.upgrade?.timeoutSeconds = timeoutSeconds
            request.upgrade?.allowsDowngrade = allowsDowngrade
            rollout = try await start(request)
        } catch {
            try? files.remove(but: nil)
            throw error
        }
        if rollout.request.id != files.id { try files.remove(but: nil) }
        return try await follow(rollout)
    }

    /// - Parameter nodes: empty for all.
    package func reboot(_ nodes: [String], onlyIfRequired: Bool, isForced: Bool, isDryRun: Bool)
        async throws -> String
    {
        var request: RolloutRequest = RolloutRequest(
            id: UUID().uuidString.lowercased(), origin: node.name.text)
        (request.nodes, request.isDryRun) = (nodes, isDryRun)
        (request.onlyIfRequired, request.isForced) = (onlyIfRequired, isForced)
        return try await follow(start(request))
    }

    private func start(_ request: RolloutRequest) async throws -> Rollout {
        guard let rollout = try await call(.start(request)).first else {
            throw RolloutError("the daemon has started nothing")
        }
        guard !request.isDryRun else { return rollout }
        let command: String = "podmesh \(rollout.kind.rawValue)"
        say(
            (rollout.request.id == request.id ? "Started." : "It is running already.")
                + " It goes on after Ctrl-C; \"\(command) --cancel\" stops it.")
        if rollout.kind == .reboot, rollout.steps.contains(where: { $0.name == node.name.text }) {
            say("If this server reboots too, \"\(command) --status\" tells the outcome.")
        }
        return rollout
    }

    /// Shows each change, and returns the outcome if it is a good one.
    private func follow(_ started: Rollout) async throws -> String {
        var (rollout, heardAt): (Rollout, Instant) = (started, .now)
        var shown: [String: String] = [:]
        var pause: Span = .milliseconds(200)
        while true {
            for step in rollout.status.nodes where step.state != .waiting || !step.message.isEmpty {
                let words: [String] = [step.name, step.state.rawValue, step.message]
                let line: String = words.filter { !$0.isEmpty }.joined(separator: ": ")
                if shown.updateValue(line, forKey: step.name) != line {
                    say(line.escapedForTerminal)
                }
            }
            let message: String = rollout.message.escapedForTerminal
            guard rollout.isActive else {
                if rollout.state == .done { return message }
                throw RolloutError(message)
            }
            if rollout.state == .running, !message.isEmpty,
                shown.updateValue(message, forKey: "") != message
            {
                say(message)
            }
            try await Task.sleep(for: .nanoseconds(pause.nanoseconds))
            let start: Instant = .now
            // On a slow machine, the upgrade needs the CPU.
            defer { pause = min(max((.now - start) * 4, .milliseconds(200)), .seconds(2)) }
            do {
                let all: [Rollout] = try await call(.read, timeout: .seconds(5))
                guard let newest = all.first(where: { $0.request.id == started.request.id }) else {
                    throw RolloutError("another \(started.kind.rawValue) has taken its place")
                }
                (rollout, heardAt) = (newest, .now)
            } catch let error as ShellError {
                guard .now - heardAt < Self.absenceMax else { throw error }
            }
        }
    }
}
