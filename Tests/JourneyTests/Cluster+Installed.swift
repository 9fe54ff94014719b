import Foundation
import Testing

/// The package, and the registry of a cluster that is made from it.
extension Cluster {
    /// Builds the package once for all suites.
    static let packaging = Task { try await installed.perform("package") }

    @discardableResult
    func shell(_ node: String, _ script: String) async throws -> CommandResult {
        let result = try await inside(node, "sh", "-ec", script)
        guard result.succeeded else { throw Failed("\(result)") }
        return result
    }

    /// Runs shell commands in the checkout, with the scripts in PATH.
    @discardableResult
    func onHost(_ script: String) async throws -> CommandResult {
        let start = "cd '\(root)'; PATH=$PATH:$PWD/docker-compose-free-scripts"
        let result = try await Command(
            arguments: ["sh", "-ec", "\(start); \(script)"], environment: environment,
            timeout: .seconds(180)
        ).run()
        guard result.succeeded else { throw Failed("\(result)") }
        return result
    }

    /// Pushes busybox with a file of random bytes.
    func pushImage(_ name: String, megabytes: Int) async throws {
        try await onHost(
            """
            scripts=$PWD/docker-compose-free-scripts
            . "$scripts/lib/common.sh"; . "$scripts/lib/images/oci.sh"
            . "$scripts/lib/images/images.sh"
            images='\(folder)/work'
            make_busybox \(megabytes)
            registry push "$images/busybox.tar" \(name)
            """)
    }
}

extension Trait where Self == ConditionTrait {
    /// The `test` script recognizes this reason.
    static var needsTraefik: Self {
        .enabled(
            if: access("\(Cluster.shared.root)/.build/machine-images/traefik.tar", F_OK) == 0,
            "Traefik needs micromamba and amd64")
    }
}
