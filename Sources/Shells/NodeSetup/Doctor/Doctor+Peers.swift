import Base
import ClusterSetup
import Glibc
import HTTP
package import HostSystem
import NIOCore
import NIOHTTP1
import NIOPosix
import NIOSSL
import NodeConfiguration
import OutboundHTTP

/// The checks that involve other nodes, and the clock.
extension Doctor {
    /// Beyond it, tokens, CronJobs and timestamps go visibly wrong.
    private static let skewSecondsMax: Int64 = 5

    var clock: [HostProblem] {
        guard Systemd.isRunning else { return [] }
        let state: String? = try? SystemCommand.run(
            "timedatectl", ["show", "--value", "--property=NTPSynchronized"])
        var problems: [(message: String, fix: String)] = []
        if state == "no\n" { problems.append(("the clock is not synchronized", Self.clockFix)) }
        if !Self.timeKeepers.contains(where: { access($0, F_OK) == 0 }) {
            let message: String =
                "there is no real-time clock, so after a power cut the node may take its "
                + "certificates for not yet valid"
            problems.append((message, "apt install fake-hwclock"))
        }
        return problems.map { HostProblem($0.message, fix: $0.fix, isError: false) }
    }

    /// A real-time clock, and the files in which services carry the time across a boot.
    private static let timeKeepers: [String] = [
        "/sys/class/rtc/rtc0", "/etc/fake-hwclock.data", "/var/lib/systemd/timesync/clock",
    ]

    /// Where this node's clock differs from another's.
    package func clockSkew() async throws -> [HostProblem] {
        await examinePeers(try await ClusterMember.others(seenBy: configuration)).clock
    }

    private static let clockFix: String =
        "apt install systemd-timesyncd && timedatectl set-ntp true"

    /// `up` must work while another node is down, and needs only the node to join through.
    func examinePeers(
        _ members: [ClusterMember], isFailureAnError: Bool = false
    ) async -> (reach: [HostProblem], clock: [HostProblem]) {
        var targets: [(host: String, port: Int, isRequired: Bool)] = members.compactMap { member in
            member.address.map { ($0, configuration.api.port, false) }
        }
        if let parts = server?.splitBytes(separator: ":"), let host = parts.first {
            targets.append(
                (String(host), parts.dropFirst().first.flatMap { Int($0) } ?? 6443, true))
        }
        let probes: [Task<(reach: [HostProblem], clock: [HostProblem]), Never>] = targets.map {
            target in Task { await probe(target.host, target.port, isRequired: target.isRequired) }
        }
        var result: (reach: [HostProblem], clock: [HostProblem]) = ([], [])
        for member in members where member.status != "alive" {
            result.reach.append(
                HostProblem(
                    "gossip (udp port \(configuration.mesh.port)) sees \(member.name) "
                        + "as \(member.status)",
                    fix: "run \"podmesh doctor\" on \(member.name)",
                    isError: isFailureAnError && member.status == "failed"))
        }
        for probe in probes {
            let found: (reach: [HostProblem], clock: [HostProblem]) = await probe.value
            result = (result.reach + found.reach, result.clock + found.clock)
        }
        return result
    }

    private func probe(
        _ host: String, _ port: Int, isRequired: Bool
    ) async -> (reach: [HostProblem], clock: [HostProblem]) {
        var attempted: Int = port
        do {
            // Nothing secret is sent, and only the date is read.
            let context: NIOSSLContext = try NIOSSLContext(configuration: .trustingAnybody)
            let before: Int64 = WallTime.now.seconds
            let date: String? = try await HTTPClient(
                target: .tls(host: host, port: port, context: context)
            )
            .request(.GET, ClusterJoin.authorityPath).date
            let agreeing: [String] =
                (before - Self.skewSecondsMax...WallTime.now.seconds + Self.skewSecondsMax)
                .map { HTTPDate.text(at: WallTime(seconds: $0)) }
            attempted = configuration.raft.port
            try await ClientBootstrap(group: NIOSingletons.posixEventLoopGroup)
                .connectTimeout(.seconds(5)).connect(host: host, port: attempted).get().close()
            guard let date, !agreeing.contains(date) else { return ([], []) }
            let message: String = "it is \(HTTPDate.text(at: .now)) here, but \(date) on \(host)"
            return ([], [HostProblem(message, fix: Self.clockFix, isError: false)])
        } catch {
            let problem: HostProblem = HostProblem(
                "cannot reach \(host) on tcp port \(attempted): \(HTTPClient.reason(of: error))",
                fix: "run \"podmesh doctor\" on \(host)", isError: isRequired && attempted == port)
            return ([problem], [])
        }
    }
}
