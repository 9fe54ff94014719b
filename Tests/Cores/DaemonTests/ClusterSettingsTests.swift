import JSON
import Objects
import Testing

@Suite struct ClusterSettingsTests {
    private var cluster: AddOnCluster

    init() throws { cluster = try AddOnCluster() }

    private mutating func data() throws -> [String: String] {
        try cluster.run()
        let members = try cluster.get(AddOnCluster.settings)?["data"]?.object ?? [:]
        return members.reduce(into: [:]) { $0[$1.name] = $1.value.string }
    }

    @Test mutating func `a node that sets nothing sends nothing`() throws {
        try cluster.show([:])
        try cluster.run()
        #expect(cluster.takeRequests() == [])
    }

    @Test mutating func `a field lasts as long as some node sets it`() throws {
        cluster.start("a", [.loadBalancer: "true", .pool: "192.0.2.8"])
        cluster.start(String(repeating: "b", count: 200), [.loadBalancer: "true"])
        #expect(try data().count == 2)
        cluster.start("a")
        #expect(try data() == ["loadBalancer.enabled": "true"])
        cluster.start(String(repeating: "b", count: 200))
        #expect(try data() == [:])
        #expect(cluster.takeRequests().count == 4 && cluster.warnings == [])
    }

    @Test mutating func `a reinstalled server keeps its predecessor's fields`() throws {
        cluster.start("a", [.resticRepository: "/backups", .respread: "false"])
        let before = try data()
        cluster.publishedKeys = [:]
        for fields: [ClusterSettings.Field: String] in [[:], [:], [.respread: "false"]] {
            cluster.start("a", fields)
            #expect(try data() == before)
        }
        cluster.start("a")
        #expect(try data() == ["restic.repository": "/backups"])
    }

    @Test mutating func `the node that starts last wins, and warns`() throws {
        cluster.start("a", [.loadBalancer: "true"])
        try cluster.run()
        cluster.start("b", [.loadBalancer: "false"])
        #expect(try data() == ["loadBalancer.enabled": "false"])
        #expect(cluster.takeRequests().count == 2)
        #expect(cluster.warnings.map { $0.contains(#"from "true" to "false""#) } == [true])
        cluster.start("b")
        #expect(try data() == ["loadBalancer.enabled": "true"])
    }

    @Test mutating func `a malformed fixed name in the ConfigMap is reported`() throws {
        cluster.start("a", [.dnsHosts: "a.lan 192.0.2.1"])
        try cluster.run()
        #expect(try cluster.events() == [])
        try cluster.patch(AddOnCluster.settings, ["data": ["dns.hosts": "192.0.2.1 a.lan"]])
        try cluster.run()
        #expect(try cluster.events().map { $0.contains(#""192.0.2.1" is ignored"#) } == [true])
    }

    @Test mutating func `a deleted ConfigMap comes back whole, and Traefik runs on`() throws {
        let defaults = ["enabledByDefault": "addons.traefik"]
        try cluster.create(
            "/api/v1/namespaces/kube-system/configmaps",
            [
                "metadata": ["name": "podmesh-settings"],
                "data": ["enabledByDefault": "addons.traefik"],
            ])
        cluster.start("a", [.pool: "192.0.2.8"])
        cluster.start("b")
        let whole = try data()
        try cluster.delete(AddOnCluster.settings)
        #expect(try data() == whole && whole.count == 2)
        cluster.start("a")
        #expect(try data() == defaults)
        let requests = cluster.takeRequests()
        #expect(requests.contains("PATCH traefik") && !requests.contains("DELETE traefik"))
    }
}
