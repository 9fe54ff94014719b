import JSON
import Objects

/// The custom resources that Traefik reads.
enum TraefikKind: String, CaseIterable, Sendable {
    case ingressRoute = "IngressRoute"
    case ingressRouteTCP = "IngressRouteTCP"
    case ingressRouteUDP = "IngressRouteUDP"
    case middleware = "Middleware"
    case middlewareTCP = "MiddlewareTCP"
    case serversTransport = "ServersTransport"
    case serversTransportTCP = "ServersTransportTCP"
    case tlsOption = "TLSOption"
    case tlsStore = "TLSStore"
    case traefikService = "TraefikService"

    var plural: String { rawValue.lowercased() + "s" }

    var key: ObjectKey { ObjectKey(.customResourceDefinitions, name: "\(plural).\(Traefik.group)") }

    var crd: JSON {
        let schema: JSON = [
            "type": "object", "required": ["spec"], "properties": ["spec": spec],
        ]
        let version: JSON = [
            "name": "v1alpha1", "served": true, "storage": true,
            "schema": ["openAPIV3Schema": schema],
        ]
        return [
            "apiVersion": .string(key.resource.apiVersion), "kind": .string(key.resource.kind),
            "metadata": ["name": .string(key.name)],
            "spec": [
                "group": .string(Traefik.group), "scope": "Namespaced", "versions": [version],
                "names": ["kind": .string(rawValue), "plural": .string(plural)],
            ],
        ]
    }

    private var spec: JSON {
        switch self {
        case .ingressRoute: TraefikSchemas.ingressRoute
        case .ingressRouteTCP: TraefikSchemas.ingressRouteTCP
        case .ingressRouteUDP: TraefikSchemas.ingressRouteUDP
        case .middleware: TraefikSchemas.middleware
        case .middlewareTCP: TraefikSchemas.middlewareTCP
        case .serversTransport: TraefikSchemas.serversTransport
        case .serversTransportTCP: TraefikSchemas.serversTransportTCP
        case .tlsOption: TraefikSchemas.tlsOption
        case .tlsStore: TraefikSchemas.tlsStore
        case .traefikService: TraefikSchemas.traefikService
        }
    }
}
