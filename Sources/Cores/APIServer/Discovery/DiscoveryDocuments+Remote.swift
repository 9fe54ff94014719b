import APIResources
import JSON
import Objects

/// What discovery tells of the group versions that other servers serve.
extension DiscoveryDocuments {
    /// Groups and their versions in the order that their APIServices ask for; what is equal there
    /// keeps its order.
    func ranked(
        _ groups: [(group: String, versions: [String])]
    ) -> [(group: String, versions: [String])] {
        let remotes = Dictionary(grouping: registry.remotes.map(\.served), by: \.group)
        let ranked = groups.enumerated().map { place, entry in
            let served = remotes[entry.group] ?? []
            var priority = Self.priority(ofGroup: entry.group)
            // Without versions of its own a group is as early as the others want it.
            if served.count == entry.versions.count { priority = 0 }
            priority = max(priority, served.map(\.groupPriority).max() ?? 0)
            return (place: place, priority: priority, entry: entry)
        }
        return ranked.sorted { ($1.priority, $0.place) < ($0.priority, $1.place) }.map { item in
            guard let served = remotes[item.entry.group] else { return item.entry }
            let versions = item.entry.versions.map { version in
                let remote = served.first { $0.version == version }
                return (
                    name: version,
                    priority: remote?.versionPriority
                        ?? Self.priority(ofVersion: version, in: item.entry.group)
                )
            }.sorted {
                $0.priority != $1.priority
                    ? $0.priority > $1.priority : VersionRank($0.name) < VersionRank($1.name)
            }
            return (item.entry.group, versions.map(\.name))
        }
    }

    private static func priority(ofGroup group: String) -> Int64 {
        if group == Resource.apiServices.group { return .max }
        return GroupVersionPriority.builtIn.first { $0.group == group }?.ofGroup
            ?? GroupVersionPriority.custom.group
    }

    private static func priority(ofVersion version: String, in group: String) -> Int64 {
        GroupVersionPriority.builtIn.first { $0.group == group && $0.version == version }?
            .ofVersion ?? GroupVersionPriority.custom.version
    }

    func aggregatedResources(of remote: RemoteAPI) -> [JSON] {
        remote.discovery?.aggregatedResources(
            group: remote.served.group, version: remote.served.version) ?? []
    }
}
