import BackupPlan
import Base
import HostSystem
import Logging
package import NodeConfiguration
import Objects
import ReplicatedStorage

/// A worker's end of backups, restores, exports and imports. It runs no restic.
///
/// Backups and restores share the ``BackupWorkspace``, so they take turns. A new request ends the
/// one before it, whose server may have died without a word.
package actor WorkerVolumeService {
    private typealias Turn = (link: VolumeLink, task: Task<Void, Never>)

    /// Longer than a server waits for its repository.
    private static let silenceMax: Span = .minutes(16)

    private let configuration: MachineConfiguration
    private let host: BackupHost
    private var cleaning: Task<Void, Never>?
    /// By the name of the volume that is exported or imported; nil for the workspace.
    private var turns: [String?: Turn] = [:]

    package init(_ configuration: MachineConfiguration, _ host: BackupHost) {
        (self.configuration, self.host) = (configuration, host)
    }

    /// Ends what the last daemon has left, and runs the post hooks that it owes.
    package func cleanUp() async {
        cleaning =
            cleaning
            ?? Task { [configuration, host] in
                let owed: [BackupHook]? = try? await onThreadOfItsOwn {
                    BackupWorkspace.cleanUp(configuration)
                }
                guard let owed, !owed.isEmpty else { return }
                _ = await host.run(.post, of: owed)
                try? await onThreadOfItsOwn { try BackupWorkspace.owe([]) }
            }
        await cleaning?.value
    }

    /// Gives post hooks a moment.
    package func shutDown() async {
        for turn in turns.values { turn.link.shutDown() }
        let deadline: Instant = .now + .seconds(10)
        while !turns.isEmpty, Instant.now < deadline {
            try? await Task.sleep(for: .milliseconds(20))
        }
    }

    /// Takes over the socket, behind which a server has been authenticated.
    package func serve(_ socket: Int32) async {
        let link: VolumeLink = VolumeLink(
            socket, to: "the server", TransferPatience(silence: Self.silenceMax, bytesPerSecond: 1))
        guard let request: VolumeRequest = try? await onThreadOfItsOwn({ try link.accept() })
        else { return }
        await cleanUp()
        let key: String? =
            switch request.operation {
            case .inspect, .save, .restore: nil
            case .export, .import: request.volume.name
            }
        let previous: Turn? = turns[key]
        previous?.link.shutDown()
        let task: Task<Void, Never> = Task { [configuration, host] in
            await previous?.task.value
            do {
                try await WorkerVolumeJob(request.volume, link, configuration, host).run(
                    request.operation)
            } catch {
                host.logger.warning("volume \(request.volume.name): \(error)")
                try? await onThreadOfItsOwn { link.send(failure: error) }
            }
        }
        turns[key] = (link, task)
        await task.value
        if turns[key]?.link === link { turns[key] = nil }
        try? await onThreadOfItsOwn { link.waitForClose() }
    }
}
