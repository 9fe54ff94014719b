import APIServer
import Base
import Daemon
import HTTP
import HostSystem
import JSON
import NIOCore
import NIOHTTP1
import NIOSSL
import NodeConfiguration
import OutboundHTTP

/// Asks the machines what they and their Pods use, for clients of `metrics.k8s.io` and for the
/// autoscalers.
extension DaemonShell {
    /// Who has not answered by then is left out.
    private static let usageTimeout = TimeAmount.seconds(2)

    func gatherUsage(_ ticket: Ticket, _ query: UsageQuery, from machines: [MachineContact]) {
        guard let client = exchanges.removeValue(forKey: ticket) else { return }
        let auditor = auditor
        gatherReports(of: machines).whenSuccess { reports in
            let response = query.response(reports)
            auditor?.write(client.audit?.completed(response, at: .now))
            client.exchange.respond(response)
        }
    }

    /// The reports of this machine and of those others that answer, by their names.
    func gatherReports(of machines: [MachineContact]) -> EventLoopFuture<[String: UsageReport]> {
        var own: [String: UsageReport] = [:]
        own[configuration.name.text] = core.usageReport
        let trust = trust
        let asked = machines.map { machine in
            let promise = eventLoop.makePromise(of: UsageReport?.self)
            promise.completeWithTask { await Self.report(of: machine, trust) }
            return promise.futureResult.map { [self] report in
                let name: String = machine.name.text
                return (
                    name,
                    report.flatMap { assumeIsolated { $0.core.server }?.vetted($0, of: name) }
                )
            }
        }
        return EventLoopFuture.whenAllSucceed(asked, on: eventLoop).map { [own] answers in
            let others = answers.compactMap { name, report in report.map { (name, $0) } }
            return own.merging(others) { own, _ in own }
        }
    }

    private static func report(
        of machine: MachineContact, _ trust: MachineTrust
    ) async -> UsageReport? {
        var client = HTTPClient(
            target: .tls(
                host: machine.host, port: Int(machine.port), context: trust.peerClient),
            timeout: usageTimeout)
        client.verify = trust.verifier(of: machine.name, admitsWorker: machine.isWorker)
        let answer = try? await client.request(.GET, ClusterRoutes.usagePath)
        guard let answer, answer.code == 200, let json = try? JSON(parsing: answer.body) else {
            return nil
        }
        return UsageReport(json)
    }
}
