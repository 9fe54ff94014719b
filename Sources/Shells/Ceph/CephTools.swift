package import Base
import ClusterSetup
import HostSystem
import Objects
import ReplicatedStorage

/// Runs a program without holding up a task's thread.
@discardableResult
package func execute(_ words: [String], input: String = "", limit: Span = .seconds(30))
    async throws -> String
{
    try await onThreadOfItsOwn {
        ThreadPriority.host.apply()
        return try SystemCommand.run(words[0], Array(words.dropFirst()), input: input, limit: limit)
    }
}

extension StorageAPI {
    func cluster() async throws -> StorageCluster? {
        try await get(StorageCluster.key).flatMap { StorageCluster(secret: $0) }
    }

    func claim(ofVolume name: String) async throws -> VolumeClaim? {
        let volume: PersistentVolume? = try await get(ObjectKey(.persistentVolumes, name: name))
            .map(PersistentVolume.init)
        guard let key = volume?.claimKey else { return nil }
        return try await get(key).map(VolumeClaim.init)
    }
}

extension Span {
    /// For work that grows with the amount of data.
    package static let unhurried: Span = .minutes(7 * 24 * 60)
}
