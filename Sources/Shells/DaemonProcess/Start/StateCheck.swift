import Backups
import Base
import Daemon
import Disk
import Foundation
import Gossip
import HTTP
package import HostSystem
package import NodeConfiguration
import Objects
import PKI

/// Finds the damaged file that keeps a daemon from starting, and the remedy that loses the least.
/// It changes nothing, and names a snapshot or a spare only after it has read it.
package struct StateCheck: Sendable {
    private let configuration: MachineConfiguration
    private var path: String { configuration.dataDirectory }
    private var directory: IdentityDirectory { IdentityDirectory(dataDirectory: path) }

    package init(_ configuration: MachineConfiguration) { self.configuration = configuration }

    package func problem() -> HostProblem? {
        guard directory.exists || directory.spare.exists,
            let damage = damage(readingWith: directory)
        else { return ownerProblem() }
        let identity: IdentityDirectory.Contents? = try? directory.read()
        if self.damage(readingWith: directory.spare) == nil {
            return HostProblem(damage, fix: run(["cp \(directory.spare.file) \(directory.file)"]))
        }
        // Nothing is damaged if the identity is that of another cluster.
        if let identity, let owner = try? DataDirectory.clusterID(of: path),
            owner != identity.clusterID
        {
            return nil
        }
        return HostProblem(damage, fix: remedy(identity))
    }

    /// A daemon that runs has the whole state in memory, so nothing is lost if it is saved in time.
    package func problemAtNextStart() -> HostProblem? {
        guard let damage = damage(readingWith: directory) else { return nil }
        let save: String = directory.isWorker ? "" : "run \"podmesh snapshot save \(rescued)\", "
        return HostProblem(
            "the daemon will not start again: \(damage)",
            fix: "\(save)stop the daemon, and follow \"podmesh doctor\"", isError: false)
    }

    private func damage(readingWith source: IdentityDirectory) -> String? {
        guard source.exists else { return "\(source.file) is missing" }
        do throws(ShellError) {
            let identity: IdentityDirectory.Contents = try source.read()
            guard identity.sealer != nil, GossipIdentity(secretKey: identity.vaultKey) != nil,
                (try? MachineTrust(identity)) != nil
            else { return "\(source.file) has a corrupt key or certificate" }
            // A worker's daemon replaces its WAL, which is empty.
            guard !identity.isWorker else { return nil }
            guard access("\(path)/log", F_OK) == 0 else { return "\(path)/log is missing" }
            _ = try StoredState.read(path, keys: identity.storageKeys ?? .none)
            return WriteAheadLog.hasMarker(in: "\(path)/log") ? nil : "\(marker) is damaged"
        } catch {
            // A lack of permissions or of memory is no reason to give up the state.
            return [.corrupt, .identity, .inputOutput].contains(error.code) ? "\(error)" : nil
        }
    }

    /// The identity has opened the WAL, so the daemon can write this file again from it.
    private func ownerProblem() -> HostProblem? {
        let file: String = "\(path)/cluster-id"
        guard let identity = try? directory.read(), let text = try? SystemFile.text(of: file),
            text != "\(identity.clusterID)\n"
        else { return nil }
        return HostProblem("\(file) does not have this cluster's ID", fix: run(["rm \(file)"]))
    }

    private func remedy(_ identity: IdentityDirectory.Contents?) -> String {
        let known: [IdentityDirectory.Seed] = PeersFile(dataDirectory: path).read()
        let peers: [IdentityDirectory.Seed] = known.isEmpty ? identity?.seeds ?? [] : known
        let servers: [String] = peers.filter { !$0.isWorker }.map(\.name)
            .filter { $0 != configuration.name.text }.sorted()
        let removal: String = "podmesh members remove \(configuration.name) --yes"
        let rejoin: String = "Then run \"\(stop)podmesh forget\" here, and the line that it printed"
        if identity?.isWorker == true || access("\(path)/view", F_OK) == 0 {
            return "join again, which keeps PVC data. On a server, run \"\(removal) && podmesh "
                + "token create --worker\", with this worker's labels and taints. \(rejoin)"
        }
        guard let server = servers.first else {
            return "this node knows of no other server, so "
                + restoration(identity, hasWorkers: peers.contains(where: \.isWorker))
        }
        return "join again, which keeps PVC data. On another server, such as \(server), run "
            + "\"\(removal) && podmesh up\", or \"podmesh recover\" if the others cannot form a "
            + "quorum. \(rejoin). If no other server is left, see \"podmesh snapshot list\""
    }

    private func restoration(_ identity: IdentityDirectory.Contents?, hasWorkers: Bool) -> String {
        let old: String = DataDirectory.unusedAside(path)
        func restore(_ file: String) -> [String] {
            [
                "podmesh forget",
                "podmesh snapshot restore \(file) --identity \(old)"
                    + (hasWorkers ? " --workers" : ""),
            ]
        }
        if let keys = identity?.storageKeys, (try? StoredState.read(path, keys: keys)) != nil {
            return "rebuild its state from the WAL, which is readable to its end: "
                + run(["podmesh snapshot save \(rescued)"] + restore(rescued))
        }
        guard let (file, summary) = newestSnapshot(of: identity?.clusterID) else {
            return "it needs a backup: no snapshot here opens with its keys. Run \"\(stop)podmesh "
                + "forget\", which keeps PVC data, and then \"podmesh backup restore --cluster\" "
                + "or \"podmesh snapshot restore\". Without a backup, \"podmesh up\" then creates "
                + "an empty cluster"
        }
        return "restore its snapshot of \(summary.savedAt.rfc3339). Later changes to objects are "
            + "lost. PVC data stays, and doctor then lists that of later PVCs: "
            + run(restore(file == "\(path)/snapshot" ? "\(old)/snapshot" : file))
    }

    /// The latest sound one of the scheduled snapshots, Raft's own, and those of earlier remedies.
    private func newestSnapshot(of clusterID: String?) -> (String, SnapshotArchive.Summary)? {
        guard let opener = try? KeyEnvelope.Opener(dataDirectory: path) else { return nil }
        func firstSound(_ files: [String]) -> (String, SnapshotArchive.Summary)? {
            for file in files {
                guard let summary = try? SnapshotArchive(opening: file, with: opener).summary(),
                    summary.clusterID == clusterID
                else { continue }
                return (file, summary)
            }
            return nil
        }
        let scheduled: [String] =
            (try? BackupDirectory(configuration).ownEntries())?.reversed().map(\.path) ?? []
        let aside: [String] = ((try? Folder.list(path)) ?? []).filter { $0.hasBytePrefix("old") }
        let others: [String] =
            ["\(path)/snapshot", rescued] + aside.map { "\(path)/\($0)/snapshot" }
        return ([scheduled] + others.map { [$0] }).compactMap(firstSound)
            .max { $0.1.revision < $1.1.revision }
    }

    private var rescued: String { "\(path)/rescued.snapshot" }
    private var marker: String { "\(path)/log/newest" }
    private var stop: String { Systemd.isRunning ? "systemctl stop podmesh && " : "" }

    private func run(_ commands: [String]) -> String {
        "run \"\(stop)\(commands.joined(separator: " && ")) && podmesh up\""
    }
}
