import Base
import JSON
import Objects
import Testing

@Suite struct NamespaceDelayTests {
    @Test func `a client has some seconds to delete the content of a deleted namespace`() {
        var cluster = ControlHarness.cluster()
        let namespace = ObjectKey(.namespaces, name: "shop")
        let map = ObjectKey(.configMaps, namespace: "shop", name: "part")
        cluster.user {
            $0.must(.create(.namespaces, ["metadata": ["name": "shop"]]))
            $0.must(.create(.configMaps, ["metadata": ["name": "part", "namespace": "shop"]]))
        }
        cluster.settle()
        cluster.user { $0.must(.delete(namespace)) }
        cluster.run(for: .seconds(3))
        #expect(cluster.api[map] != nil)
        cluster.run(for: .seconds(3))
        #expect(cluster.api[map] == nil && cluster.api[namespace] == nil)
    }
}
