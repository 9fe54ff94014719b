package import Base
import Disk
import Glibc
package import HostSystem
package import Identity
package import NodeConfiguration
import PKI
import Raft
import Store

/// Turns a survivor's data directory into that of the cluster's only server.
///
///     new state staged ──► old identity moved aside ──► files exchanged ──► new identity moved in
///
/// Invariant: while the directory has an identity, its other files belong to that identity. Without
/// one no daemon starts, and the staged state is complete, so that another run can finish.
package struct DiskRecovery {
    /// What a recovery would keep.
    package struct Preview: Sendable {
        package let revision: UInt64
        /// Numbers of objects by resource.
        package let counts: [String: Int]
        package let removedNodes: [MachineName]
        package let keptWorkers: [MachineName]
        /// Of servers only.
        package let otherAddresses: [String]
        /// Such a node is its own quorum.
        package let isOnlyVoter: Bool
        /// Which certificates Raft's links would accept, whatever this node's clock says.
        package let trust: TrustUpdate
    }

    private let configuration: MachineConfiguration
    private let keepsWorkers: Bool
    private let calls: DiskCalls
    private var path: String { configuration.dataDirectory }
    private var stage: String { "\(path)/\(DataDirectory.recoveryName)" }
    private var old: String { "\(stage)/old" }

    package init(
        _ configuration: MachineConfiguration, keepsWorkers: Bool = true,
        calls: DiskCalls = DiskCalls()
    ) {
        self.keepsWorkers = keepsWorkers
        self.configuration = configuration
        self.calls = calls
    }

    package var isInterrupted: Bool { IdentityDirectory(dataDirectory: path).isBeingRecovered }

    /// Also works while the daemon runs.
    package func preview() throws(ShellError) -> Preview {
        let state: StoredState = try StoredState.read(path)
        let others: [MachineName] = state.members.map(\.name).filter { $0 != configuration.name }
        let succession: Succession = succession(of: state)
        return Preview(
            revision: state.store.revision.number,
            counts: state.store.snapshot.keys.reduce(into: [:]) {
                $0[$1.resource, default: 0] += 1
            },
            removedNodes: others + succession.removedWorkers, keptWorkers: succession.workers,
            otherAddresses: others.compactMap(state.address),
            isOnlyVoter: state.metadata.membership.allVoters == [configuration.name],
            trust: succession.trust)
    }

    private func succession(of state: StoredState) -> Succession {
        var succession: Succession = Succession(state.store, oldFolder: path)
        if !keepsWorkers { succession.workers = [] }
        return succession
    }

    /// Waits for a daemon that is stopping.
    package func run(at now: WallTime) throws {
        let lock: File = try DataDirectory.lock(path, waiting: .seconds(30))
        defer { withExtendedLifetime(lock) {} }
        if !isInterrupted {
            try stageNewState(at: now)
            try move("identity", from: path, to: old)
        }
        try move("peers.json", from: path, to: old)
        for name in ["log", "snapshot"] where access("\(stage)/\(name)", F_OK) == 0 {
            try move(name, from: path, to: old)
            try move(name, from: stage, to: path)
        }
        // The cluster keeps its ID, so the staged copy completes the old state.
        try move("cluster-id", from: stage, to: old)
        if access(old, F_OK) == 0 {
            try Folder.rename(old, to: DataDirectory.unusedAside(path), calls: calls)
            try Folder.sync(path, calls: calls)
        }
        try move("identity", from: stage, to: path)
        try FileTree.remove(stage)
    }

    /// Always from the start: the daemon may have run since an earlier attempt.
    private func stageNewState(at now: WallTime) throws {
        let state: StoredState = try StoredState.read(path)
        var staged: MachineConfiguration = configuration
        staged.dataDirectory = stage
        try FileTree.remove(stage)
        do {
            try SnapshotArchive.restore(
                state.store, state.metadata, as: staged, oldFolder: path, succession(of: state),
                at: now)
            try Folder.make(old)
        } catch {
            // On a full disk, the WAL needs the space.
            try? FileTree.remove(stage)
            throw error
        }
    }

    /// Does nothing if the entry has moved already.
    private func move(_ name: String, from source: String, to target: String) throws(ShellError) {
        guard access("\(source)/\(name)", F_OK) == 0 || errno != ENOENT else { return }
        try Folder.rename("\(source)/\(name)", to: "\(target)/\(name)", calls: calls)
        try Folder.sync(target, calls: calls)
        try Folder.sync(source, calls: calls)
    }
}
