import Base
import Objects

/// What the cluster's settings say about Traefik.
struct TraefikOptions: Equatable, Sendable {
    struct EntryPoint: Equatable, Sendable {
        let name: String
        var port: TransportPort
        let containerPort: Int64
    }

    static let version: String = "v3.7.9"

    let image: String
    let arguments: [String]
    let preservesClientIP: Bool
    let installsCRDs: Bool
    /// A client's address survives only on a node that runs Traefik. An address of the pool moves
    /// to such a node, but a node's own address cannot.
    let runsOnEveryNode: Bool
    private(set) var entryPoints: [EntryPoint] = [
        EntryPoint(name: "web", port: TransportPort(80, "TCP"), containerPort: 8_000),
        EntryPoint(name: "websecure", port: TransportPort(443, "TCP"), containerPort: 8_443),
    ]

    init(_ settings: ClusterSettings) {
        image = settings[.traefikImage] ?? "docker.io/library/traefik:\(Self.version)"
        arguments = (settings[.traefikArguments] ?? "").splitBytes(separator: "\n").map(String.init)
        preservesClientIP = settings.isEnabled(.traefikClientIP)
        installsCRDs = settings.isEnabled(.traefikCRDs)
        runsOnEveryNode = preservesClientIP && settings.pool?.isEmpty == true
        for (index, entry) in settings.list(.traefikPorts).enumerated() {
            let name: String = String(entry.prefix(beforeByte: "="))
            // The API rejects port 0, and that becomes an Event.
            let port: TransportPort =
                TransportPort(entry.dropFirstBytes(name.utf8.count + 1)) ?? TransportPort(0, "TCP")
            if let known = entryPoints.firstIndex(where: { $0.name == name }) {
                entryPoints[known].port = port
            } else {
                entryPoints.append(
                    EntryPoint(name: name, port: port, containerPort: 10_000 + Int64(index)))
            }
        }
    }
}
