/// The packages of an upgrade, and how a node is to try its own.
package struct Upgrade: Sendable, Equatable, Codable {
    package struct Package: Sendable, Equatable, Codable {
        /// As dpkg names it.
        package let architecture: String
        /// SHA-256, in hexadecimal.
        package let digest: String
        package let bytes: Int
        package let unpackedBytes: Int

        package init(architecture: String, digest: String, bytes: Int, unpackedBytes: Int) {
            (self.architecture, self.digest) = (architecture, digest)
            (self.bytes, self.unpackedBytes) = (bytes, unpackedBytes)
        }
    }

    package let id: String
    /// The server that has all of the packages.
    package let source: String
    package let version: String
    package let packages: [Package]
    package var timeoutSeconds: Int = Trial.defaultTimeoutSeconds
    package var allowsDowngrade: Bool = false

    package init(id: String, source: String, version: String, packages: [Package]) {
        (self.id, self.source, self.version, self.packages) = (id, source, version, packages)
    }
}

/// What the leader tells a node. Each can be repeated, and its response is a ``NodeReport``.
package enum NodeOrder: Sendable, Equatable, Codable {
    case report
    /// Ask Ceph itself, since the stored report may be a minute old.
    case checkStorage
    /// Only if the machine still has this boot ID.
    case reboot(bootID: String)
    /// Fetch, check and unpack the package.
    case prepare(Upgrade)
    /// Try the package that is prepared, and install it if it passes.
    case install(Upgrade)
    /// Tell how far that has come.
    case observe(id: String)
    /// Remove the files of that upgrade.
    case discard(id: String)
}

package struct NodeReport: Sendable, Equatable, Codable {
    package var bootID: String
    /// Why the daemon is not ready, by its own account. The Node's condition may be older.
    package var problem: String?
    /// Whether it follows the leader, and is not about to stop.
    package var canVote: Bool = false
    package var needsReboot: Bool = false
    package var isRebooting: Bool = false
    /// Why the machine cannot be rebooted.
    package var rebootProblem: String?
    package var storageProblems: [String]?
    package var upgrade: UpgradeProgress = UpgradeProgress(.idle)

    package init(bootID: String) { self.bootID = bootID }
}

package struct UpgradeProgress: Sendable, Equatable, Codable {
    package enum Stage: String, Sendable, Codable {
        case idle, preparing, prepared, installing
        /// It has met an obstacle that may pass.
        case retrying
        case installed, rolledBack, failed
    }

    package let stage: Stage
    package let message: String

    package init(_ stage: Stage, _ message: String = "") {
        (self.stage, self.message) = (stage, message)
    }
}
