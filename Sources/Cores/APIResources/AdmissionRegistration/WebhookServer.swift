import APISchema
import Base
package import JSON
import Objects

/// Where a webhook is and whom it must prove to be, as `clientConfig` says it.
package struct WebhookServer: Sendable {
    package enum Place: Sendable {
        case service(namespace: String, name: String, port: Int, path: String)
        case url(WebhookURL)
    }

    package let place: Place
    /// Who signs its certificate, in PEM; empty for those whom the machine trusts.
    let authorities: String
    let timeoutSeconds: Int

    package init(_ client: JSON, timeoutSeconds: Int) {
        if let service = client["service"] {
            place = .service(
                namespace: service.text("namespace"), name: service.text("name"),
                port: Int(clamping: service["port"]?.integer ?? 443), path: service.text("path"))
        } else {
            place = .url(WebhookURL(client.text("url")))
        }
        authorities = String(
            decoding: Base.Base64.decode(client.text("caBundle")) ?? [], as: UTF8.self)
        self.timeoutSeconds = timeoutSeconds
    }

    /// Whose certificate the webhook must show.
    var name: String {
        switch place {
        case .service(let namespace, let name, _, _): "\(name).\(namespace).svc"
        case .url(let url): url.host
        }
    }

    /// The path that is asked for; the query tells how long an answer may take.
    var path: String {
        let path =
            switch place {
            case .service(_, _, _, let path): path
            case .url(let url): url.path
            }
        return "\(path.hasBytePrefix("/") ? path : "/" + path)?timeout=\(timeoutSeconds)s"
    }

    /// Where the webhook is, as messages say it.
    package var url: String {
        let port =
            switch place {
            case .service(_, _, let port, _): ":\(port)"
            case .url(let url): url.port.map { ":\($0)" } ?? ""
            }
        return "https://\(name)\(port)\(path)"
    }
}

extension WebhookCall {
    /// - Parameter address: where the server is reached.
    package init(
        _ uid: String, to server: WebhookServer, at address: (host: String, port: Int),
        body: [UInt8]
    ) {
        self.init(
            uid: uid, host: address.host, port: address.port, serverName: server.name,
            authorities: server.authorities, path: server.path,
            timeout: .seconds(Int64(server.timeoutSeconds)), body: body)
    }
}

extension WebhookAnswer {
    /// The document that was answered.
    ///
    /// - Parameter url: what was asked.
    package func json(from url: String) throws(WebhookFault) -> JSON {
        switch self {
        case .answered(let code, let body) where (200...206).contains(code):
            if let json = try? JSON(parsing: body) { return json }
            throw WebhookFault("the response is not valid JSON")
        case .answered(404, _):
            throw WebhookFault("the server could not find the requested resource")
        case .answered(let code, let body) where code >= 500:
            let text = String(decoding: body.prefix(2_048), as: UTF8.self)
            throw WebhookFault(
                "an error on the server (\(quotedText(text))) has prevented the request from "
                    + "succeeding")
        case .answered(let code, _):
            throw WebhookFault("the server rejected our request with code \(code)")
        case .failed(let words):
            throw WebhookFault("Post \"\(url)\": \(words)")
        }
    }
}
