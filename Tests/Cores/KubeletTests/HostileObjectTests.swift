import Base
import JSON
import Kubelet
import Objects
import Testing

/// The kubelet's own checks of what the API accepts, or an earlier version did.
@Suite struct HostileObjectTests {
    private func start(
        _ fields: JSON, spec: JSON = [:], _ prepare: (World) -> Void = { _ in }
    ) -> World {
        let world = World()
        prepare(world)
        var spec = spec
        spec["containers"] = [(["name": "web", "image": "busybox"] as JSON).merged(with: fields)]
        world.apply(makePod(spec: spec))
        world.run(for: .seconds(1))
        return world
    }

    private func expectRejection(_ world: World, saying words: String) {
        #expect(world.created.isEmpty)
        #expect(world.events.contains { $0.message.contains(words) }, "\(world.events)")
    }

    @Test(arguments: ["a\u{600}/../b", "a/../\u{301}b", "/\u{301}a"])
    func `a path that leaves its directory starts no container`(path: String) {
        let path = JSON.string(path)
        let mount: JSON = ["name": "v", "mountPath": "/v"]
        expectRejection(
            start(
                ["volumeMounts": [mount.merged(with: ["subPath": path])]],
                spec: ["volumes": [["name": "v", "emptyDir": [:]]]]), saying: "SubPath")
        let file: JSON = ["path": path, "fieldRef": ["fieldPath": "metadata.name"]]
        expectRejection(
            start(
                ["volumeMounts": [mount]],
                spec: ["volumes": [["name": "v", "downwardAPI": ["items": [file]]]]]),
            saying: "invalid path")
        let profile: JSON = ["type": "Localhost", "localhostProfile": path]
        expectRejection(
            start(["securityContext": ["seccompProfile": profile]]), saying: "seccomp profile")
    }

    @Test func `a NUL never reaches the runtime`() {
        expectRejection(start(["args": ["a", "b\0c"]]), saying: "args[1] contains a NUL")
        expectRejection(
            start(["envFrom": [["secretRef": ["name": "s"]]]]) {
                $0.put(
                    ObjectKey(.secrets, namespace: "default", name: "s"),
                    ["kind": "Secret", "data": ["KEY": "YQBi"]])
            }, saying: "variable KEY contains a NUL")
        let world = start([:], spec: ["dnsConfig": ["options": [["name": "a\0"]]]])
        expectRejection(world, saying: "spec.dnsConfig.options[0].name contains a NUL")
        #expect(world.sandboxes.isEmpty)
    }

    @Test(arguments: [1 << 32, 1 << 31, -1] as [Int64])
    func `runAsNonRoot rejects an image's UID that is out of range`(user: Int64) {
        let world = start(["securityContext": ["runAsNonRoot": true]]) {
            $0.runtime.imageUser = user
        }
        expectRejection(world, saying: "invalid user id (\(user))")
    }

    @Test func `a forged mirror Pod does not reach the streams of another Pod`() {
        let world = start([:])
        var forged = makePod("forged")
        forged["metadata"]?["annotations"] = ["kubernetes.io/config.mirror": "uid-web"]
        world.apply(forged)
        #expect(world.core.hasPod(Pod(forged).key))
        for name in ["web", ""] {
            let targets = ["uid-web", "uid-forged"].map {
                world.core.streamTarget(podUID: $0, container: name, isPrevious: false)
            }
            #expect(targets.map { $0 != nil } == [true, false])
        }
    }

    @Test func `a Pod of the API cannot pass for a static Pod`() {
        let world = World()
        var forged = makePod()
        forged["metadata"]?["annotations"] = ["kubernetes.io/config.source": "http"]
        world.apply(forged)
        world.run(for: .seconds(1))
        #expect(world.sandboxes.map { $0.annotations["kubernetes.io/config.source"] } == ["api"])
    }

    @Test func `every sandbox has the default seccomp profile`() {
        #expect(start([:]).sandboxes.map(\.security.seccomp) == [.runtimeDefault])
    }

    @Test(arguments: ["etc-hosts", "containers"])
    func `the hosts file and termination logs count as ephemeral storage`(name: String) {
        let world = start(["resources": ["limits": ["ephemeral-storage": "1Mi"]]])
        world.runtime.statistics.folders["\(world.configuration.podRoot)/uid-web/\(name)"] = 2 << 20
        world.run(for: .seconds(15))
        #expect(world.pod("web")?.status["reason"] == "Evicted")
    }
}
