import Base
package import Objects
package import Store
import Synchronization

/// The resources that the API serves. A class because every request is handed it.
///
/// What users and other servers add is in trees, so that a change does not cost more among many.
/// The lists of everything are made on first use.
package final class ResourceRegistry: Sendable {
    private struct Lists {
        let definitions: [ResourceDefinition]
        let remotes: [RemoteAPI]
    }

    /// The resources that are built in, by plural: few share one.
    private let fixed: [String: [ResourceDefinition]]
    private let fixedByKind: [String: [ResourceDefinition]]
    private let fixedVersions: [String: Set<String>]
    private let fixedList: [ResourceDefinition]
    package let additions: ResourceAdditions
    private let madeLists: Mutex<Lists?> = Mutex(nil)

    package init(_ definitions: [ResourceDefinition]) {
        fixedList = definitions
        fixed = Dictionary(grouping: definitions, by: \.resource.plural)
        fixedByKind = Dictionary(grouping: definitions, by: \.resource.kind)
        fixedVersions = Dictionary(grouping: definitions, by: \.resource.group)
            .mapValues { Set($0.map(\.resource.version)) }
        additions = ResourceAdditions()
    }

    /// The built-in resources of another registry, with these additions.
    package init(_ other: ResourceRegistry, with additions: ResourceAdditions) {
        (fixedList, fixed, fixedByKind) = (other.fixedList, other.fixed, other.fixedByKind)
        (fixedVersions, self.additions) = (other.fixedVersions, additions)
    }

    private var lists: Lists {
        madeLists.withLock { made in
            let lists: Lists =
                made ?? Lists(definitions: fixedList + additions.served, remotes: additions.remotes)
            made = lists
            return lists
        }
    }

    /// In the order in which discovery lists them.
    package var definitions: [ResourceDefinition] { lists.definitions }
    /// The group versions that other servers serve.
    package var remotes: [RemoteAPI] { lists.remotes }
    /// Whether a webhook converts the objects of some resource.
    package var hasConverters: Bool { additions.hasConverters }

    /// Whether some resource of that group and version is served.
    package func serves(group: String, version: String) -> Bool {
        fixedVersions[group]?.contains(version) == true
            || additions.first(inGroup: group) { $0.version == version } != nil
    }

    /// The other server that answers for a group version such as `example.com/v1`.
    package func remote(_ apiVersion: @autoclosure () -> String) -> RemoteAPI? {
        additions.remote(apiVersion())
    }

    package subscript(resource: Resource) -> ResourceDefinition? {
        definition(group: resource.group, version: resource.version, plural: resource.plural)
            .flatMap { $0.resource == resource ? $0 : nil }
    }

    /// By what podmesh's own parts write an object of a resource that they know without a version:
    /// that in which its text is, so that nobody need convert it.
    package func keeper(of resource: Resource, _ document: Document?) -> ResourceDefinition? {
        let known: [ResourceDefinition] =
            additions[resource.group, resource.plural]?.kept.filter { $0.storage == resource } ?? []
        return document.flatMap { document in known.first { $0.renderer.isOwn(document) } }
            ?? known.first
    }

    package func definition(
        group: String, version: String, plural: String
    ) -> ResourceDefinition? {
        fixed[plural]?.first { $0.resource.group == group && $0.resource.version == version }
            ?? additions[group, plural]?.served.first { $0.resource.version == version }
    }

    /// The resource whose documents say that kind, or nil.
    package func definition(group: String, version: String, kind: String) -> ResourceDefinition? {
        fixedByKind[kind]?.first { $0.resource.group == group && $0.resource.version == version }
            ?? additions.first(inGroup: group) { $0.version == version && $0.kind == kind }
    }

    /// The resource under which the Store keeps the objects of `PLURAL` or `PLURAL.GROUP`.
    package func storage(named name: String) -> Resource? {
        let parts: [Substring] = name.splitBytes(separator: ".", maxSplits: 1)
        let (plural, group): (String, String) = (
            String(parts.first ?? ""), parts.dropFirst().joined()
        )
        return fixed[plural]?.first { $0.conversion == nil && $0.resource.group == group }?.resource
            ?? additions[group, plural]?.kept.first?.storage
    }

    /// The versions and views of one stored resource, in the order of discovery.
    package func definitions(storedAs storage: Resource) -> [ResourceDefinition] {
        let custom: [ResourceDefinition] = additions[storage.group, storage.plural]?.served ?? []
        let all: [ResourceDefinition] =
            (fixed[storage.plural] ?? [])
            + custom.sorted { VersionRank($0.resource.version) < VersionRank($1.resource.version) }
        return all.filter { $0.storage == storage }
    }

    package func definition(apiVersion: String, kind: String) -> ResourceDefinition? {
        let parts: [Substring] = apiVersion.splitBytes(
            separator: "/", maxSplits: 1, omittingEmptySubsequences: false)
        let group: String = parts.count > 1 ? String(parts[0]) : ""
        return definition(group: group, version: String(parts.last ?? ""), kind: kind)
    }

    /// Every `group/version` served (`v1` for the core group), each once.
    package var groupVersions: [String] {
        var list: [String] = []
        for definition in definitions where !list.contains(definition.resource.apiVersion) {
            list.append(definition.resource.apiVersion)
        }
        return list
    }
}
