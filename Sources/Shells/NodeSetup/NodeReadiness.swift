import Base
import ClusterSetup
import DaemonProcess
import HostSystem
import Identity
import JSON
import NodeConfiguration
import Objects
import PKI

/// What this node's own Node object says.
enum NodeReadiness {
    /// That this machine is a copy of a node. One whose daemon responds has passed the check.
    static func copy(_ configuration: MachineConfiguration) async -> HostProblem? {
        guard (try? await ClusterMember.others(seenBy: configuration)) == nil else { return nil }
        return await CloneCheck(configuration)?.problem()
    }

    /// Servers do not talk to a removed node, so its own daemon may never learn of the removal.
    static func removal(of configuration: MachineConfiguration) async -> HostProblem? {
        guard await ClusterMember.isRemoved(configuration) else { return nil }
        let isWorker: Bool = IdentityDirectory(dataDirectory: configuration.dataDirectory).isWorker
        return HostProblem(
            "this node was removed from the cluster",
            fix: "run \"podmesh reset\" here, and join with a new token: "
                + TokenAdvice.text(for: isWorker ? WorkerProfile() : nil))
    }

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
            if error.code == .unreachable {
                return (try? await client.get(AdministrationClient.statusPath)) == nil
                    ? "the daemon does not respond yet" : "no server with a quorum responds"
            }
            let reason: String = error.underlying ?? error.description
            return reason.hasByteSuffix("not found") ? "it has not registered yet" : reason
        }
    }
}
