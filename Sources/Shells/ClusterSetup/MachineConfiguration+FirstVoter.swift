package import HostSystem
package import NodeConfiguration

extension MachineConfiguration {
    /// Rejects an operation that makes this node the only member, if it must not vote.
    package func checkMayVote(to operation: String) throws(ShellError) {
        guard raft.neverVote else { return }
        throw ShellError(
            .badRequest, operation,
            underlying: "this node would be the only voter, but has raft.neverVote (--never-vote); "
                + "use another node, or remove the setting until others have joined")
    }
}
