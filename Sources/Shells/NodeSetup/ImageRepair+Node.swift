package import ContainerRuntime
import HostSystem
import Images
package import NodeConfiguration

extension ImageRepair {
    /// `podmesh images repair`, which needs the node's containerd but not its daemon.
    package static func run(_ scope: Scope, onNode node: MachineConfiguration) async throws
        -> [(image: String, outcome: Outcome)]
    {
        try await RuntimeClient.connected(to: node) { runtime in
            guard await runtime.version() != nil else {
                throw ShellError(
                    .unreachable, "connect to \(node.containerRuntime.endpoint)",
                    underlying: "start containerd and try again")
            }
            return try await run(scope, on: runtime)
        }
    }
}
