import Base
import Ceph
import ClusterSetup
import Daemon
import HostNetwork
import HostSystem
import JSON
import Kubelet
import Logging
import NodeConfiguration
import Objects
import PodRoutes

/// Runs the daemon's ``PathMonitor``: it sends the probes, writes the annotation and reports.
struct PathWatch: Sendable {
    let shell: DaemonShell

    func run() async {
        var monitor: PathMonitor = PathMonitor(mtu: shell.configuration.network.mtu)
        let (found, failures): (ProblemLog, ProblemLog) = (
            ProblemLog(shell.logger), ProblemLog(shell.logger)
        )
        while (try? await Task.sleep(for: .milliseconds(monitor.pause.milliseconds))) != nil {
            guard let view = await shell.podPaths else { continue }
            do {
                try await probe(view, &monitor)
                failures.report([])
            } catch {
                failures.report(["cannot probe or change the paths to other nodes' Pods: \(error)"])
            }
            let problems: [HostProblem] = monitor.problems.map {
                HostProblem($0.message, fix: $0.fix, isError: false)
            }
            await shell.setPathProblems(problems)
            for message in found.report(problems.map(\.description)) {
                shell.deliver(.kubelet(.nodeWarning(reason: "PodTrafficLost", message: message)))
            }
        }
    }

    private func probe(_ view: PathMonitor.View, _ monitor: inout PathMonitor) async throws {
        let probes: [PathMonitor.Probe] = monitor.probes(view, at: .now)
        guard !probes.isEmpty else { return }
        let passed: Set<PathMonitor.Probe> = try await onThreadOfItsOwn {
            try PathMonitor.Probe.send(probes)
        }
        let wanted: TunnelPeers = monitor.onResponses(passed, view, at: .now)
        guard wanted != view.tunnelPeers else { return }
        let text: String? = wanted.text.isEmpty ? nil : wanted.text
        if shell.isWorker {
            shell.deliver(.kubelet(.nodeAnnotation(TunnelPeers.annotation, text)))
        } else {
            let annotations: JSON = [TunnelPeers.annotation: text.map(JSON.string) ?? .null]
            let node: ObjectKey = ObjectKey(.nodes, name: shell.configuration.name.text)
            try await StorageAPI(shell.configuration).perform(
                .patch(node, ["metadata": ["annotations": annotations]]))
        }
        shell.logger.info("changed \(TunnelPeers.annotation) to \"\(wanted.text)\"")
    }
}

extension DaemonShell {
    /// Nil without a quorum: a peer that boots then is alive long before it has its routes.
    fileprivate var podPaths: PathMonitor.View? { core.upstream == nil ? nil : core.podPaths }

    fileprivate func setPathProblems(_ problems: [HostProblem]) { pathProblems = problems }
}
