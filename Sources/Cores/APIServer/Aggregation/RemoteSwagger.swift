import APIResources
import JSON

/// What other servers add to the Swagger document. Types that several of them have, or that are
/// known here already, stand in it once.
struct RemoteSwagger {
    private(set) var paths = JSONObject()
    private(set) var definitions = JSONObject()

    /// - Parameter known: the names of the types that the document has already.
    init(_ remotes: [RemoteAPI], knowing known: [Set<String>]) {
        for discovery in remotes.compactMap(\.discovery) {
            for (name, item) in discovery.paths { paths[name] = item }
            for (name, type) in discovery.definitions where definitions[name] == nil {
                if !known.contains(where: { $0.contains(name) }) { definitions[name] = type }
            }
        }
    }
}
