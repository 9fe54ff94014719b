import APIResources
import APISchema
import Base
import JSON
package import Objects
import Store

/// A request that the client wants passed on to a Pod, to a Pod behind a Service, or to a machine
/// (`pods/proxy`, `services/proxy`, `nodes/proxy`), after all validation.
package struct ProxyRequest: Sendable, Equatable {
    package enum Destination: Sendable, Equatable {
        case address(host: String, port: Int, isTLS: Bool)
        /// The part of a machine's daemon that stands for its kubelet.
        case kubelet(node: String)
    }

    /// What a server that extends the API is told besides the request itself.
    package struct ExtensionServerRequest: Sendable, Equatable {
        package var server: ExtensionServer
        /// Who asks, or whom he acts as.
        package var user: UserInfo

        package init(server: ExtensionServer, user: UserInfo) {
            self.server = server
            self.user = user
        }
    }

    package var destination: Destination
    /// The path there, percent-encoded, without the query; empty for that of the request itself.
    package var path: String
    /// What stands before that path in the request; the answer's redirects get it again.
    package var prefix: String
    /// Set for a request that a server answers which extends the API.
    package var extensionServer: ExtensionServerRequest?
    /// The path and query for a worker, which has no admission, if admission has changed them.
    package var admittedURI: String?
    var auditAnnotations: [AuditAnnotation] = []

    package init(destination: Destination, path: String, prefix: String) {
        self.destination = destination
        self.path = path
        self.prefix = prefix
    }
}

/// `[scheme:]name[:port]`, as the name of a proxied object is written
/// (`k8s.io/apimachinery/pkg/util/net`, SplitSchemeNamePort).
struct ProxyName: Equatable {
    var scheme = ""
    var name = ""
    var port = ""

    init?(_ text: String) {
        let parts = text.splitBytes(separator: ":", omittingEmptySubsequences: false).map(
            String.init)
        switch parts.count {
        case 1: name = parts[0]
        case 2: (name, port) = (parts[0], parts[1])
        case 3: (scheme, name, port) = (parts[0], parts[1], parts[2])
        default: return nil
        }
        guard ["", "http", "https"].contains(scheme), !name.isEmpty else { return nil }
    }

    var isTLS: Bool { scheme == "https" }
}

extension Evaluation {
    /// What becomes of a request to a `proxy` subresource.
    mutating func proxy(
        _ target: ResourceTarget, _ path: String, _ request: APIRequest
    ) throws(StatusError) -> APIOutcome {
        let kind = target.resource.kind.lowercased()
        guard let name = ProxyName(target.name ?? "") else {
            throw StatusError(
                .badRequest, "invalid \(kind) request \(quotedText(target.name ?? ""))")
        }
        var target = target
        target.name = name.name
        let destination: ProxyRequest.Destination
        switch target.resource {
        case .pods: destination = try pod(target, name)
        case .services: destination = try service(target, name, onlyPods: true)
        default: destination = try node(target, name)
        }
        // Else the API would reach the node's own services, and a cloud's metadata server.
        if case .address(let host, _, _) = destination, IPv4Address(host)?.isGlobalUnicast != true {
            throw StatusError(.badRequest, "address not allowed")
        }
        if case .kubelet = destination, path.hasBytePrefix(Self.containerLogs) {
            return try containerLog(path, on: name.name, request)
        }
        // Links that are relative need the slash; Kubernetes sends the client there, too.
        if path.isEmpty, !request.isUpgrade, [.get, .head].contains(request.method) {
            let query = request.query.isEmpty ? "" : "?\(request.query)"
            return .respond(
                APIResponse(
                    code: 301, headers: [.init("Location", "\(request.path)/\(query)")], body: []))
        }
        return .proxy(
            ProxyRequest(
                destination: destination, path: path.isEmpty ? "/" : path,
                prefix: String(request.path.dropLastBytes(path.utf8.count))))
    }

    private static let containerLogs = "/containerLogs/"

    /// The kubelet's own way to a log: `/containerLogs/NAMESPACE/POD/CONTAINER`.
    private mutating func containerLog(
        _ path: String, on node: String, _ request: APIRequest
    ) throws(StatusError) -> APIOutcome {
        let names = path.dropFirstBytes(Self.containerLogs.utf8.count).splitBytes(separator: "/")
            .map(String.init)
        guard names.count == 3, let pods = registry[.pods], [.get, .head].contains(request.method)
        else { throw StatusError.unknownPath }
        let target = ResourceTarget(definition: pods, namespace: names[0], name: names[1])
        // The client is authorized for this node alone, and must not learn what others run.
        guard try Pod(existing(target).parse()).nodeName == node else {
            throw .notFound(.pods, names[1])
        }
        let query = try QueryParameters("container=\(names[2])&\(request.query)")
        return try stream(.log, target, query, request)
    }

    private mutating func pod(
        _ target: ResourceTarget, _ name: ProxyName
    ) throws(StatusError) -> ProxyRequest.Destination {
        let pod = try existing(target).parse()
        let address = pod["status"]?.text("podIP") ?? ""
        var port = Int(name.port)
        if name.port.isEmpty {
            let first = (pod["spec"]?.list("containers") ?? []).lazy
                .compactMap { $0.list("ports").first }.first
            port = first?["containerPort"]?.integer.map { Int(clamping: $0) }
                ?? (name.isTLS ? 443 : 80)
        }
        guard let port, (1...65_535).contains(port) else {
            throw StatusError(.badRequest, "invalid pod request \(quotedText(name.name))")
        }
        return .address(host: address, port: port, isTLS: name.isTLS)
    }

    private mutating func node(
        _ target: ResourceTarget, _ name: ProxyName
    ) throws(StatusError) -> ProxyRequest.Destination {
        let node = try existing(target).parse()
        let told = node["status"]?["daemonEndpoints"]?["kubeletEndpoint"]?["Port"]?.integer ?? 0
        // Clients name the port that the Node tells, or the one that kubelets usually have.
        if ["", "10250", "\(told)"].contains(name.port) { return .kubelet(node: name.name) }
        let addresses = node["status"]?.list("addresses") ?? []
        let address = addresses.first { $0.text("type") == "InternalIP" }?.text("address") ?? ""
        guard let port = Int(name.port), (1...65_535).contains(port), !address.isEmpty else {
            throw StatusError(.badRequest, "invalid node request \(quotedText(name.name))")
        }
        return .address(host: address, port: port, isTLS: name.isTLS)
    }
}
