import Dashboard
import NIOHTTP1
import Objects
import Testing

@Suite struct RouteTests {
    private func route(
        _ method: HTTPMethod = .GET, _ uri: String = "/cluster",
        hosts: [String] = ["127.0.0.1:8001"], origin: String? = nil
    ) throws(StatusError) -> Route {
        var head: HTTPRequestHead = HTTPRequestHead(version: .http1_1, method: method, uri: uri)
        for host in hosts { head.headers.add(name: "Host", value: host) }
        if let origin { head.headers.add(name: "Origin", value: origin) }
        return try Route(head, port: 8_001)
    }

    private func code(_ body: () throws -> Route) -> Int? {
        #expect(throws: StatusError.self, performing: body)?.code
    }

    @Test func `the page's own requests are routed`() throws {
        #expect(try route(.GET, "/") == .file("index.html"))
        #expect(try route(hosts: ["localhost:8001"]) == .clusterFeed)
        #expect(try route(.POST, "/session", origin: "http://127.0.0.1:8001") == .session)
        #expect(
            try route(.GET, "/pod/shop/web-0/1-2/main")
                == .podFeed(namespace: "shop", name: "web-0", uid: "1-2", container: "main"))
        #expect(
            try route(.GET, "/dns/node-1/SRV/_http._tcp.web")
                == .dns(node: "node-1", type: "SRV", name: "_http._tcp.web"))
    }

    @Test(arguments: [
        [], ["example.com:8001"], ["127.0.0.1"], ["127.0.0.1:8002"], ["localhost.example:8001"],
        ["127.0.0.1:8001", "example.com"],
    ])
    func `another host is rejected`(_ hosts: [String]) {
        #expect(code { try route(hosts: hosts) } == 403)
    }

    @Test(arguments: ["null", "http://example.com", "http://127.0.0.1:8002", "http://127.0.0.1"])
    func `another origin is rejected`(_ origin: String) {
        #expect(code { try route(origin: origin) } == 403)
    }

    @Test func `only a session is posted, and only with an origin`() {
        #expect(code { try route(.POST, "/session") } == 403)
        #expect(code { try route(.GET, "/session") } == 405)
        for method: HTTPMethod in [.POST, .PUT, .PATCH, .DELETE] {
            #expect(code { try route(method, origin: "http://127.0.0.1:8001") } == 405)
        }
    }

    @Test(arguments: [
        "/api/v1/secrets", "/pod/../secrets/a/b", "/pod/a/b%2Fexec/c/d", "/pod/a/b/c/d&previous=1",
        "/dns/node-1:22/A/web", "/dns/node-1/../pods", "/dns/node-1/A/web?a", "/pod/a/b",
    ])
    func `no name reaches another path of the API`(_ uri: String) {
        #expect(code { try route(.GET, uri) } == 404)
    }
}
