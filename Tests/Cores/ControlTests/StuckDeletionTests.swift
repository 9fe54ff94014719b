import Base
import Control
import JSON
import Objects
import Testing

@Suite struct StuckDeletionTests {
    private var cluster = ControlHarness.cluster()

    private var messages: [String] { cluster.events("DeletionWaiting") }

    private mutating func create(_ key: ObjectKey, finalizers: JSON = [], spec: JSON = [:]) {
        var metadata: JSON = ["name": .string(key.name), "finalizers": finalizers]
        if !key.namespace.isEmpty { metadata["namespace"] = .string(key.namespace) }
        let object: JSON = [
            "apiVersion": .string(key.resource.apiVersion), "kind": .string(key.resource.kind),
            "metadata": metadata, "spec": spec,
        ]
        cluster.user { $0.must(.create(key.resource, object)) }
        cluster.settle()
    }

    private mutating func delete(_ key: ObjectKey, wait: Span) {
        cluster.user { $0.must(.delete(key, uid: nil)) }
        cluster.run(for: wait)
    }

    @Test mutating func `a finalizer is named after ten seconds, and for as long as it holds`() {
        let map = ObjectKey(.configMaps, namespace: "default", name: "held")
        create(map, finalizers: ["example.com/hold"])
        delete(map, wait: .seconds(8))
        #expect(messages == [])
        for wait in [Span.seconds(4), .minutes(200)] {
            cluster.run(for: wait)
            #expect(
                messages == [
                    "The deletion waits for the finalizer example.com/hold; check the controller "
                        + "that is to remove it."
                ])
        }
    }

    @Test mutating func `a PVC names its Pod, and a Pod its node`() {
        let claim = ObjectKey(.persistentVolumeClaims, namespace: "default", name: "data")
        create(claim)
        cluster.addPod("db", on: "machine-1")
        delete(claim, wait: .seconds(12))
        #expect(
            messages == [
                "The deletion waits for the end of Pod default/db (finalizer "
                    + "kubernetes.io/pvc-protection)."
            ])
        cluster.silenceKubelet(of: "machine-1")
        delete(ObjectKey(.pods, namespace: "default", name: "db"), wait: .seconds(45))
        #expect(messages.contains { $0.contains("node machine-1 to stop its containers") })
    }

    @Test mutating func `a namespace names what holds its content`() {
        let namespace = ObjectKey(.namespaces, name: "shop")
        create(namespace, spec: ["finalizers": ["kubernetes"]])
        create(ObjectKey(.configMaps, namespace: "shop", name: "held"), finalizers: ["a.io/b"])
        delete(namespace, wait: .seconds(12))
        #expect(messages.count == 1)
        #expect(
            messages.allSatisfy {
                $0.contains("ConfigMap shop/held, which waits for the finalizer a.io/b")
            })
    }
}
