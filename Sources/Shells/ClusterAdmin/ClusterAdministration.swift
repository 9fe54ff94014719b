import Base
import ClusterSetup
import DaemonProcess
import Foundation
package import HostSystem
import Identity
package import JSON
package import NodeConfiguration
package import Objects
package import PKI

/// How the command line shows what it found.
package enum OutputForm: String, CaseIterable, Sendable {
    case table
    case wide
    case json
}

/// What the command line asks the daemon of this machine for.
package struct ClusterAdministration: Sendable {
    private let configuration: MachineConfiguration
    private let client: AdministrationClient

    package init(configuration: MachineConfiguration) {
        self.configuration = configuration
        client = AdministrationClient(configuration: configuration)
    }

    /// The members of the mesh, one a line under a header, or as JSON.
    package func members(as form: OutputForm) async throws(ShellError) -> String {
        let json = try await document(ClusterRoutes.membersPath)
        return form == .json ? Self.indented(json) : MembersTable(json, isWide: form == .wide).text
    }

    /// What the loss of a node, or of each, would do to the workloads.
    package func failover(
        of node: String?, as form: OutputForm
    ) async throws(ShellError) -> String {
        if let node, MachineName(node) == nil {
            throw ShellError(
                .badRequest, "forecast the loss of \"\(node)\"",
                underlying: "invalid node name; see \"kubectl get nodes\"")
        }
        let query: String = node.map { "?node=\($0)" } ?? ""
        let json: JSON = try await document(ClusterRoutes.failoverPath + query)
        return form == .json ? Self.indented(json) : FailoverTable.text(json, isWide: form == .wide)
    }

    /// Bars a machine and removes it from the mesh, the log and the Nodes.
    package func removeMember(_ name: String, evenIfAlive: Bool) async throws(ShellError) {
        guard let name = MachineName(name) else {
            throw ShellError(
                .badRequest, "remove \"\(name)\"", underlying: "invalid node name")
        }
        _ = try await client.delete(
            "\(ClusterRoutes.membersPath)/\(name)" + (evenIfAlive ? "?alive=true" : ""))
    }

    /// The authorities and what they certified.
    package func keyring(as form: OutputForm) async throws(ShellError) -> String {
        try Self.keyring(await document(ClusterRoutes.keyringPath), as: form)
    }

    /// Begins the change to a new authority. `isHurried`: ends it as soon as the machines that are
    /// alive have changed, whether it begins now or was under way.
    package func rotateKeyring(
        keepOldSeconds: Int64, isHurried: Bool, as form: OutputForm
    ) async throws(ShellError) -> String {
        var json = try await document(ClusterRoutes.keyringPath)
        if !isHurried || json["phase"]?.string == Keyring.Phase.steady.rawValue {
            json = try parse(
                await client.post(
                    "\(ClusterRoutes.rotatePath)?keepOldSeconds=\(keepOldSeconds)", []))
        }
        if isHurried { json = try parse(await client.post(ClusterRoutes.hurryPath, [])) }
        return try Self.keyring(json, as: form)
    }

    private static func keyring(_ json: JSON, as form: OutputForm) throws(ShellError) -> String {
        form == .json ? Self.indented(json) : KeyringTable(json).text
    }

    package func status() async throws(ShellError) -> String {
        Self.indented(try await document(ClusterRoutes.statusPath))
    }

    package func kubeconfig() async throws(ShellError) -> String {
        String(
            decoding: try await client.post(ClusterRoutes.kubeconfigPath, []), as: UTF8.self)
    }

    /// Puts a new token into the Store, where every machine finds it.
    ///
    /// - Parameter worker: makes it a token for workers, which get these labels and taints.
    package func createToken(
        lifetimeSeconds: Int64, worker: WorkerProfile? = nil
    ) async throws(ShellError) -> JoinToken {
        let keyring = try await document(ClusterRoutes.keyringPath)
        let issuing = keyring["authorities"]?.array?.first { $0["isIssuing"]?.bool == true }
        let fingerprint = issuing?["fingerprint"]?.string ?? ""
        let token = JoinToken.make(fingerprint: fingerprint)
        let secret = token.secretDocument(
            expiry: WallTime.now + .seconds(lifetimeSeconds), worker: worker)
        _ = try await client.post("/api/v1/namespaces/kube-system/secrets", secret.bytes)
        return token
    }

    /// JSON that people can read, too.
    package static func indented(_ json: JSON) -> String {
        String(decoding: JSON.indented(json.bytes), as: UTF8.self).linesEscapedForTerminal
    }

    private func document(_ path: String) async throws(ShellError) -> JSON {
        try parse(await client.get(path))
    }

    private func parse(_ bytes: [UInt8]) throws(ShellError) -> JSON {
        do {
            return try JSON(parsing: bytes)
        } catch {
            throw ShellError(.corrupt, "read the daemon's response", underlying: "\(error)")
        }
    }
}
