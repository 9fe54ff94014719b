package import APIResources
import APIServer

extension DaemonCore {
    /// The resources that the API serves. Nil until the Store has caught up after the start.
    package var currentRegistry: ResourceRegistry? { api.hasBeenCurrent ? api.registry : nil }
}
