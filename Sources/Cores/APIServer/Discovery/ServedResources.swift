import APIResources
import Objects
import Store

/// The resources that the API serves: those built in, those that users have defined, and those of
/// other servers. Read once from a Store and kept until a definition changes.
struct ServedResources: Sendable {
    private(set) var registry: ResourceRegistry
    private(set) var openAPI: OpenAPIDocuments
    private(set) var aggregatedDiscovery: AggregatedDiscovery
    private let conversions = ConversionMemory()
    private var definitions: KindCache<CustomDefinitions> = KindCache(.customResourceDefinitions)
    /// Nil for an APIService that this server answers for.
    private var services: KindCache<RemoteGroupVersion?> = KindCache(.apiServices)
    private var discoveries: KindCache<RemoteDiscovery?> = KindCache(range: RemoteDiscovery.range)

    init(_ builtIn: ResourceRegistry) {
        registry = builtIn
        openAPI = OpenAPIDocuments(builtIn)
        aggregatedDiscovery = AggregatedDiscovery(builtIn)
    }

    /// Brings the resources up to date. A state older than the one that is known changes nothing:
    /// what is served today, clients may also read as it was.
    mutating func refresh(from snapshot: Snapshot) {
        let custom: [KindCache<CustomDefinitions>.Update] = definitions.refresh(
            from: snapshot,
            documents: { [conversions] in ResourceDefinition.custom($0, $1, conversions) })
        let remoteNames: [String] =
            services.refresh(from: snapshot) { RemoteGroupVersion(apiService: $1) }
            .filter { ($0.old ?? nil) != nil || ($0.new ?? nil) != nil }.map(\.key.name)
            + discoveries.refresh(from: snapshot, documents: { RemoteDiscovery(stored: $1) })
            .map(\.key.name)
        guard !custom.isEmpty || !remoteNames.isEmpty else { return }
        var additions: ResourceAdditions = registry.additions
        for update in custom { additions.set(update.new, named: update.key.name) }
        for name in remoteNames { additions.set(remote(named: name), named: name) }
        registry = ResourceRegistry(registry, with: additions)
        openAPI.serve(registry, forgetting: custom.flatMap { $0.old?.served ?? [] })
        aggregatedDiscovery = AggregatedDiscovery(registry)
    }

    private func remote(named name: String) -> RemoteAPI? {
        (services[ObjectKey(.apiServices, name: name).storeKey] ?? nil).map {
            RemoteAPI(served: $0, discovery: discoveries[RemoteDiscovery.key(of: name)] ?? nil)
        }
    }

    /// Follows changes that led from one state to another.
    mutating func follow(_ changes: [Change], from: Revision, to: Revision) {
        definitions.follow(changes, from: from, to: to)
        services.follow(changes, from: from, to: to)
        discoveries.follow(changes, from: from, to: to)
    }
}
