import Base
import ClusterSetup
import HostSystem
import JSON
import NodeConfiguration
import Objects

/// What this node's own Node object says.
enum NodeReadiness {
    /// Why it is not Ready; nil when it is.
    static func obstacle(of configuration: MachineConfiguration) async -> String? {
        let client: AdministrationClient = AdministrationClient(configuration: configuration)
        do throws(ShellError) {
            let bytes: [UInt8] = try await client.get("/api/v1/nodes/\(configuration.name)")
            let ready: Condition? = (try? JSON(parsing: bytes)).flatMap {
                Node($0).condition("Ready")
            }
            return ready?.isTrue == true ? nil : ready?.message ?? "it has reported no status yet"
        } catch {
            if error.code == .unreachable { return "the daemon does not respond yet" }
            let reason: String = error.underlying ?? error.description
            return reason.hasByteSuffix("not found") ? "it has not registered yet" : reason
        }
    }
}
