/// What a cluster may use only with nodes that support it. Nodes upgrade one at a time.
public enum Feature: Sendable {
    /// Gossips its lease, and as leader honours those of others, also for the virtual IP.
    case leases
    /// Takes part in a Raft group of over 128 members.
    case largeClusters
    /// Takes rows of the assignment table that exceed a datagram.
    case largeTables
    case compressedLog
    case neverVote
    case versionAnnotation
    /// As leader, removes the finalizer of a LoadBalancer Service.
    case serviceFinalizer
    case workers
    /// Runs backups, and starts no Pod on a PVC that is being restored.
    case backups
    /// Responds to probes of the Pod network, and falls back to the tunnel.
    case pathProbes
    /// Sends or receives the data of a worker's local volumes.
    case workerVolumes
    /// Authorizes the requests that reach a worker's kubelet port.
    case workerKubeletAPI
    /// Knows replicated ReadWriteMany volumes, and their pools in Ceph.
    case sharedVolumes

    fileprivate var since: Int {
        switch self {
        case .leases, .largeClusters, .largeTables: 14
        case .compressedLog, .neverVote, .versionAnnotation, .serviceFinalizer: 15
        case .workers, .backups, .pathProbes: 16
        case .workerVolumes, .workerKubeletAPI, .sharedVolumes: 17
        }
    }
}

/// The oldest version of podmesh that a node can be running.
public struct Release: Sendable, Equatable, CustomStringConvertible {
    private let major: Int
    private let minor: Int

    public init(minor: Int) { (major, self.minor) = (0, minor) }

    /// From a text such as `0.17.0`. Without one, it is the first release.
    public init(_ text: String?) {
        let parts: [Int] = (text ?? "").splitBytes(separator: ".").compactMap { Int($0) }
        (major, minor) = parts.count > 1 ? (parts[0], parts[1]) : (0, 13)
    }

    public var description: String { "\(major).\(minor)" }

    public func supports(_ feature: Feature) -> Bool { (major, minor) >= (0, feature.since) }
}
