import APISchema
import Base
import JSON

/// The rows of `kubectl get services`.
enum ServiceTable {
    static let columns = [
        TableColumn.name,
        TableColumn("Type", "How the Service is reached."),
        TableColumn("Cluster-IP", "Address of the Service in the cluster."),
        TableColumn("External-IP", "Addresses of the Service outside the cluster."),
        TableColumn("Port(s)", "Ports of the Service, with node ports where it has them."),
        TableColumn.age,
        TableColumn("Selector", "Labels of the Pods that serve.", priority: 1),
    ]

    @Sendable static func cells(_ document: JSON, _ now: WallTime) -> [JSON] {
        let spec = document["spec"] ?? [:]
        let address = spec.list("clusterIPs").first?.string ?? spec.text("clusterIP")
        return [
            document.name, .string(spec.text("type")), address.orNone,
            externalAddress(document), ports(spec), document.age(at: now),
            (spec["selector"] ?? [:]).labelText,
        ]
    }

    private static func externalAddress(_ document: JSON) -> JSON {
        let spec = document["spec"] ?? [:]
        let external = spec.list("externalIPs").compactMap(\.string)
        switch spec.text("type") {
        case "ExternalName":
            return .string(spec.text("externalName"))
        case "LoadBalancer":
            let ingress = (document["status"]?["loadBalancer"]?.list("ingress") ?? []).map {
                $0.text("ip").isEmpty ? $0.text("hostname") : $0.text("ip")
            }
            let all = Array(Set(ingress)).sorted() + external
            return all.isEmpty ? "<pending>" : .string(all.joined(separator: ","))
        default:
            return external.joined(separator: ",").orNone
        }
    }

    private static func ports(_ spec: JSON) -> JSON {
        spec.list("ports").map { port in
            let node = port.count("nodePort")
            let number = node == 0 ? "\(port.count("port"))" : "\(port.count("port")):\(node)"
            return "\(number)/\(port.text("protocol"))"
        }.joined(separator: ",").orNone
    }
}

/// The rows of `kubectl get endpoints` and `kubectl get endpointslices`.
enum EndpointTable {
    static let endpointsColumns = [
        TableColumn.name,
        TableColumn("Endpoints", "Addresses that serve, the first three of them."),
        TableColumn.age,
    ]

    static let sliceColumns = [
        TableColumn.name,
        TableColumn("AddressType", "What the addresses are."),
        TableColumn("Ports", "Ports that the endpoints serve."),
        TableColumn("Endpoints", "Addresses of the endpoints, the first three of them."),
        TableColumn.age,
    ]

    @Sendable static func endpointsCells(_ document: JSON, _ now: WallTime) -> [JSON] {
        var addresses: [String] = []
        var count = 0
        for subset in document.list("subsets") {
            // Each host has each port. No more of them are written out than are shown.
            let ports = subset.list("ports")
            count += subset.list("addresses").count * max(1, ports.count)
            let hosts = subset.list("addresses").prefix(shownMax).map { $0.text("ip") }
            if ports.isEmpty { addresses += hosts }
            for port in ports.prefix(shownMax).map({ $0.count("port") }) {
                addresses += hosts.map {
                    $0.containsBytes(":") ? "[\($0)]:\(port)" : "\($0):\(port)"
                }
            }
        }
        // Endpoints that are there and not ready leave the cell empty.
        let nothing = document.list("subsets").isEmpty ? "<none>" : ""
        return [
            document.name, shortened(addresses, of: count, orElse: nothing), document.age(at: now),
        ]
    }

    @Sendable static func sliceCells(_ document: JSON, _ now: WallTime) -> [JSON] {
        let ports = document.list("ports").map { port in
            port["port"]?.integer.map(String.init) ?? port.text("name")
        }
        let addresses = document.list("endpoints").flatMap {
            $0.list("addresses").compactMap(\.string)
        }
        return [
            document.name, .string(document.text("addressType")),
            shortened(ports, of: ports.count, orElse: "<unset>"),
            shortened(addresses, of: addresses.count, orElse: "<unset>"),
            document.age(at: now),
        ]
    }

    private static let shownMax = 3

    /// The first of a list, and how many more there are.
    private static func shortened(
        _ list: [String], of count: Int, orElse nothing: String
    ) -> JSON {
        let text = list.prefix(shownMax).joined(separator: ",")
        guard !text.isEmpty else { return .string(nothing) }
        return .string(count > shownMax ? "\(text) + \(count - shownMax) more..." : text)
    }
}
