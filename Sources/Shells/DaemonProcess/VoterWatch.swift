import Daemon
import HostSystem

/// Logs each ``VoterWarning`` on a node with `raft.neverVote`.
struct VoterWatch: Sendable {
    let shell: DaemonShell

    private static let period: Duration = .seconds(10)

    func run() async {
        let log: ProblemLog = ProblemLog(shell.logger)
        while (try? await Task.sleep(for: Self.period)) != nil {
            log.report(await shell.voterProblems.map(\.description))
        }
    }
}
