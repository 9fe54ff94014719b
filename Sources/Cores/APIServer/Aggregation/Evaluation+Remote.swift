import APIResources
import APISchema
import Base
import JSON
import Objects
import Store

extension Evaluation {
    /// Passes a request on to the server that serves its group version, with the name of who asks
    /// (`kube-aggregator/pkg/apiserver`, proxyHandler).
    mutating func pass(to remote: RemoteAPI) throws(StatusError) -> APIOutcome {
        guard user.fitsHeaders else {
            throw StatusError(.badRequest, "the user name is not a valid header value")
        }
        guard remote.served.isAvailable, let address = address(of: remote.served) else {
            return .respond(
                APIResponse(
                    code: 503, contentType: "text/plain; charset=utf-8",
                    headers: [.init("X-Content-Type-Options", "nosniff")],
                    body: Array("service unavailable\n".utf8)))
        }
        let server = ExtensionServer(remote.served, at: address)
        var proxied = ProxyRequest(
            destination: .address(host: address.host, port: address.port, isTLS: true), path: "",
            prefix: "")
        proxied.extensionServer = ProxyRequest.ExtensionServerRequest(server: server, user: user)
        return .proxy(proxied)
    }

    /// One of the server's ready endpoints, or the name that its Service stands for.
    private mutating func address(of served: RemoteGroupVersion) -> ExtensionServer.Address? {
        let key = served.service
        guard let services = registry[.services],
            let service = stored(.services, namespace: key.namespace, name: key.name)?.parse()
        else { return nil }
        if service["spec"]?.text("type") == "ExternalName" {
            let name = service["spec"]?.text("externalName") ?? ""
            return name.isEmpty ? nil : ExtensionServer.Address(host: name, port: served.port)
        }
        guard let name = ProxyName("https:\(key.name):\(served.port)") else { return nil }
        let target = ResourceTarget(
            definition: services, namespace: key.namespace, name: key.name)
        guard case .address(let host, let port, _)? = try? self.service(target, name) else {
            return nil
        }
        return ExtensionServer.Address(host: host, port: port)
    }
}
