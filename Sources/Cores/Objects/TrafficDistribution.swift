package import JSON

/// Which endpoints of a Service its clients should prefer (KEP-4444, KEP-3015).
package enum TrafficDistribution: Sendable {
    case even
    case sameZone
    case sameNode

    private static let modeAnnotations = [
        "service.kubernetes.io/topology-aware-hints", "service.kubernetes.io/topology-mode",
    ]

    /// Reads the document of a Service. The older annotations come before the field; zones get
    /// no shares by their size (KEP-2433).
    package init(ofService service: JSON) {
        let annotations = service["metadata"]?["annotations"]
        let mode = Self.modeAnnotations.lazy.compactMap { annotations?[$0]?.string }.first
        if mode == "Auto" || mode == "auto" {
            self = .sameZone
            return
        }
        switch service["spec"]?["trafficDistribution"]?.string {
        case "PreferSameNode": self = .sameNode
        case "PreferSameZone", "PreferClose": self = .sameZone
        default: self = .even
        }
    }
}
