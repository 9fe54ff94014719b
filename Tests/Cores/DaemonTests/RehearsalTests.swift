import APIResources
import APIServer
import Base
import Daemon
import JSON
import Services
import Testing

/// A server whose Store says from its start that the cluster is a rehearsal.
@Suite struct RehearsalTests {
    private static let settings = "/api/v1/namespaces/kube-system/configmaps"
    private var machine: OneMachine

    init() throws {
        var first = try OneMachine()
        first.request(.post, Self.settings, body: Self.document(allowing: ""))
        machine = try OneMachine(store: first.core.store)
        machine.give(.subnets([try #require(IPv4Network("192.0.2.0/24"))]))
        wait()
    }

    private static func document(allowing list: String) -> String {
        """
        {"metadata": {"name": "podmesh-settings"}, "data": {"restore.rehearsal": "true",
         "restore.allow": "\(list)", "loadBalancer.addresses": "192.0.2.128/28"}}
        """
    }

    private mutating func wait() { for _ in 0..<50 { machine.wake(after: .milliseconds(100)) } }

    private mutating func allow(_ list: String) {
        machine.request(
            .put, "\(Self.settings)/podmesh-settings", body: Self.document(allowing: list))
        wait()
    }

    @Test mutating func `it takes neither the virtual IP nor an address of the pool`() {
        machine.request(
            .post, "/api/v1/namespaces/default/services",
            body: #"{"metadata":{"name":"s"},"spec":{"type":"LoadBalancer","ports":[{"port":80}]}}"#
        )
        wait()
        #expect(machine.announced.isEmpty && !machine.holdsVirtualAddress)
        allow("loadBalancer")
        #expect(machine.announced.count == 1 && !machine.holdsVirtualAddress)
    }

    @Test mutating func `only nodes with an address are inside`() {
        let status = #""status":{"addresses":[{"type":"InternalIP","address":"192.0.2.2"}]}"#
        for body in [
            #"{"metadata":{"name":"joined"},"spec":{"podCIDR":"10.244.8.0/24"},\#(status)}"#,
            #"{"metadata":{"name":"original"},"spec":{"podCIDR":"10.244.9.0/24"}}"#,
        ] {
            machine.request(.post, "/api/v1/nodes", body: body)
        }
        allow("198.51.100.7")
        let rules = machine.rehearsalRules
        #expect(
            rules?.inside.map(\.description) == ["10.244.8.0/24", "192.0.2.1/32", "192.0.2.2/32"])
        #expect(rules?.allowed.map(\.description) == ["198.51.100.7/32"])
    }

    @Test mutating func `it calls no webhook outside until that is allowed`() {
        machine.request(
            .post, "/apis/admissionregistration.k8s.io/v1/validatingwebhookconfigurations",
            body: """
                {"metadata": {"name": "h"}, "webhooks": [{"name": "a.example.com",
                 "sideEffects": "None", "admissionReviewVersions": ["v1"],
                 "clientConfig": {"url": "https://hooks.example.com"}, "rules": [{"apiGroups": [""],
                 "apiVersions": ["v1"], "operations": ["CREATE"], "resources": ["secrets"]}]}]}
                """)
        let (path, secret) = ("/api/v1/namespaces/default/secrets", #"{"metadata":{"name":"s"}}"#)
        let ticket = machine.request(.post, path, body: secret)
        let text = String(decoding: machine.responses[ticket]?.body ?? [], as: UTF8.self)
        #expect(machine.webhookCalls.isEmpty && text.contains("allow webhook:hooks.example.com"))
        allow("webhook:hooks.example.com")
        machine.request(.post, path, body: secret)
        #expect(machine.webhookCalls.map(\.call.host) == ["hooks.example.com"])
    }
}
