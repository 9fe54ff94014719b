package import Objects
package import Store

/// The resources that the API serves. A class because every request is handed it.
package final class ResourceRegistry: Sendable {
    /// In the order in which discovery lists them.
    package let definitions: [ResourceDefinition]
    /// The resources under whose names the Store keeps objects, each once.
    package let storages: [Resource]
    /// Whether a webhook converts the objects of some resource.
    package let hasConverters: Bool
    private let positions: [Resource: Int]
    /// How the objects of each resource that a user defined are kept, by ``CustomResource/stored``.
    private let kept: [Resource: [ResourceDefinition]]
    /// By plural, for paths: few resources share one.
    private let positionsByPlural: [String: [Int]]
    private let versionsByGroup: [String: [String]]
    /// The group versions that other servers serve.
    package let remotes: [RemoteAPI]
    private let remotesByVersion: [String: RemoteAPI]

    package convenience init(_ definitions: [ResourceDefinition]) {
        self.init(definitions, kept: [], remotes: [])
    }

    /// - Parameter kept: see ``CustomDefinitions/kept``.
    package init(
        _ definitions: [ResourceDefinition], kept: [ResourceDefinition], remotes: [RemoteAPI]
    ) {
        self.definitions = definitions
        self.remotes = remotes
        remotesByVersion = Dictionary(remotes.map { ($0.served.apiVersion, $0) }) { $1 }
        var positions: [Resource: Int] = [:]
        var positionsByPlural: [String: [Int]] = [:]
        var versionsByGroup: [String: [String]] = [:]
        for (position, definition) in definitions.enumerated() {
            let resource = definition.resource
            positions[resource] = position
            positionsByPlural[resource.plural, default: []].append(position)
            if versionsByGroup[resource.group]?.contains(resource.version) != true {
                versionsByGroup[resource.group, default: []].append(resource.version)
            }
        }
        var storages = definitions.filter { $0.conversion == nil }.map(\.resource)
        self.kept = Dictionary(grouping: kept, by: \.storage)
        for definition in kept where storages.last != definition.storage {
            storages.append(definition.storage)
        }
        self.storages = storages
        hasConverters = kept.contains { $0.conversion?.webhook != nil }
        self.positions = positions
        self.positionsByPlural = positionsByPlural
        self.versionsByGroup = versionsByGroup
    }

    /// Whether some resource of that group and version is served.
    package func serves(group: String, version: String) -> Bool {
        versionsByGroup[group]?.contains(version) ?? false
    }

    /// The other server that answers for a group version such as `example.com/v1`.
    package func remote(_ apiVersion: @autoclosure () -> String) -> RemoteAPI? {
        remotes.isEmpty ? nil : remotesByVersion[apiVersion()]
    }

    package subscript(resource: Resource) -> ResourceDefinition? {
        positions[resource].map { definitions[$0] }
    }

    /// By what podmesh's own parts write an object of a resource that they know without a version:
    /// that in which its text is, so that nobody need convert it.
    package func keeper(of resource: Resource, _ document: Document?) -> ResourceDefinition? {
        let known = kept[resource] ?? []
        return document.flatMap { document in known.first { $0.renderer.isOwn(document) } }
            ?? known.first
    }

    package func definition(
        group: String, version: String, plural: String
    ) -> ResourceDefinition? {
        for position in positionsByPlural[plural] ?? [] {
            let resource = definitions[position].resource
            if resource.group == group, resource.version == version {
                return definitions[position]
            }
        }
        return nil
    }

    /// The resource whose documents say that kind, or nil.
    package func definition(group: String, version: String, kind: String) -> ResourceDefinition? {
        definitions.first {
            $0.resource.group == group && $0.resource.version == version
                && $0.resource.kind == kind
        }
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
