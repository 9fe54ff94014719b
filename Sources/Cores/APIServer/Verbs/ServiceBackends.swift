import APIResources
import APISchema
import Base
import JSON
import Objects
import Store

/// Where the servers behind a Service are.
extension Evaluation {
    private struct Backend {
        var host: String
        var port: Int
        /// The object that it is said to be.
        var reference: JSON?
    }

    /// One of the Service's ready endpoints, drawn at random.
    ///
    /// - Parameter onlyPods: whether none counts but the namespace's own Pods. Who may write
    ///   endpoints must not reach through the API whatever the machine reaches.
    mutating func service(
        _ target: ResourceTarget, _ name: ProxyName, onlyPods: Bool = false
    ) throws(StatusError) -> ProxyRequest.Destination {
        var portName = name.port
        if let number = Int64(name.port) {
            let service = try existing(target).parse()
            let ports = service["spec"]?.list("ports") ?? []
            guard let port = ports.first(where: { $0["port"]?.integer == number }) else {
                throw StatusError(
                    .serviceUnavailable,
                    "no service port \(number) found for service \(quotedText(name.name))")
            }
            portName = port.text("name")
        }
        var found = try backends(of: name.name, in: target.namespace, portName)
        while !found.isEmpty {
            found.swapAt(random.below(found.count), found.count - 1)
            let chosen = found.removeLast()
            guard !onlyPods || isPod(chosen, in: target.namespace) else { continue }
            return .address(host: chosen.host, port: chosen.port, isTLS: name.isTLS)
        }
        throw StatusError(
            .serviceUnavailable, "no endpoints available for service \(quotedText(name.name))")
    }

    /// Endpoints are found by their name. Where nobody has written any, the slices are looked
    /// through: a user may have made them for a Service without a selector.
    private func backends(
        of name: String, in namespace: String, _ portName: String
    ) throws(StatusError) -> [Backend] {
        var found: [Backend] = []
        let endpoints = stored(.endpoints, namespace: namespace, name: name)?.parse()
        for subset in endpoints?.list("subsets") ?? [] {
            guard let port = Self.port(portName, of: subset) else { continue }
            found += subset.list("addresses").filter(isOnLiveNode).map {
                Backend(host: $0.text("ip"), port: port, reference: $0["targetRef"])
            }
        }
        guard found.isEmpty, let definition = registry[.endpointSlices] else { return found }
        let slices = try ObjectFilter(
            ResourceTarget(definition: definition, namespace: namespace, name: nil),
            QueryParameters("labelSelector=kubernetes.io/service-name%3D\(name)"),
            limits: configuration.limits)
        for (key, document) in snapshot.list(slices.range) where slices.matches(key, document) {
            let slice = document.parse()
            guard let port = Self.port(portName, of: slice) else { continue }
            for endpoint in slice.list("endpoints")
            where endpoint["conditions"]?["ready"]?.bool ?? true && isOnLiveNode(endpoint) {
                // The others are further addresses of the same server.
                guard let host = endpoint["addresses"]?[0]?.string else { continue }
                found.append(Backend(host: host, port: port, reference: endpoint["targetRef"]))
            }
        }
        return found
    }

    private func isOnLiveNode(_ endpoint: JSON) -> Bool {
        !lostNodes.contains(endpoint.text("nodeName"))
    }

    private static func port(_ name: String, of endpoints: JSON) -> Int? {
        endpoints.list("ports").first { $0.text("name") == name }?["port"]?.integer
            .map { Int(clamping: $0) }
    }

    private func isPod(_ backend: Backend, in namespace: String) -> Bool {
        guard let reference = backend.reference, reference.text("namespace") == namespace,
            let pod = stored(.pods, namespace: namespace, name: reference.text("name"))?.parse()
        else { return false }
        let status = pod["status"] ?? [:]
        return status.text("podIP") == backend.host
            || status.list("podIPs").contains { $0.text("ip") == backend.host }
    }
}
