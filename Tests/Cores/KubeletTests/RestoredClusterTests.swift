import Base
import JSON
import Kubelet
import Objects
import Testing

/// What the kubelet of a restored cluster does not start.
@Suite struct RestoredClusterTests {
    private let world = World()

    private func set(_ fields: [(field: ClusterSettings.Field, value: String)]) {
        var json: JSON = [:]
        for (field, value) in fields { json[path: ["data", field.rawValue]] = .string(value) }
        world.send(.settings(ClusterSettings(json)))
    }

    private func pod(_ source: JSON, isReadOnly: Bool = false, owner: String = "") -> JSON {
        let mount: JSON = ["name": "v", "mountPath": "/v", "readOnly": .bool(isReadOnly)]
        var pod = makePod(spec: [
            "volumes": [source.merged(with: ["name": "v"])], "nodeName": "machine-1",
            "containers": [["name": "web", "image": "busybox", "volumeMounts": [mount]]],
        ])
        if !owner.isEmpty {
            pod["metadata"]?["ownerReferences"] = [["kind": .string(owner), "controller": true]]
        }
        return pod
    }

    /// Returns a Pod that uses it.
    private func addVolume(_ source: JSON) -> (pod: JSON, volume: JSON) {
        let volume: JSON = [
            "metadata": ["name": "pv"], "spec": source.merged(with: ["claimRef": ["uid": "u1"]]),
        ]
        world.put(ObjectKey(.persistentVolumes, name: "pv"), volume)
        world.put(
            ObjectKey(.persistentVolumeClaims, namespace: "default", name: "data"),
            [
                "metadata": ["name": "data", "namespace": "default", "uid": "u1"],
                "spec": ["volumeName": "pv"], "status": ["phase": "Bound"],
            ])
        return (pod(["persistentVolumeClaim": ["claimName": "data"]]), volume)
    }

    private var checks: [String] {
        world.runtime.preparations.compactMap {
            if case .expectedData(_, _, let reason) = $0 { reason } else { nil }
        }
    }

    @Test(arguments: ["hostNetwork", "nfs:nas", "nfs:claimed", "webhook:registry"])
    func `a rehearsal's Pod waits until its way out is allowed`(text: String) throws {
        let allowance = try #require(Rehearsal.Allowance(text))
        set(Rehearsal(allowing: [.nfs(server: "other"), .loadBalancer]).fields)
        switch text {
        case "hostNetwork": world.apply(makePod(spec: ["hostNetwork": true]))
        case "webhook:registry":
            let hook: JSON = ["preStop": ["httpGet": ["host": "registry", "port": 80]]]
            let container: JSON = ["name": "web", "image": "busybox", "lifecycle": hook]
            world.apply(makePod(spec: ["containers": [container]]))
        case "nfs:nas": world.apply(pod(["nfs": ["server": "nas", "path": "/"]]))
        default: world.apply(addVolume(["nfs": ["server": "claimed", "path": "/"]]).pod)
        }
        world.run(for: .seconds(60))
        #expect(world.sandboxes.isEmpty)
        #expect(!world.runtime.preparations.contains { if case .nfs = $0 { true } else { false } })
        #expect(world.events.contains { $0.message.hasSuffix("podmesh backup allow \(text)") })
        set(Rehearsal(allowing: [allowance]).fields)
        world.run(for: .seconds(40))
        #expect(world.pod("web")?.isReady == true)
    }

    @Test(arguments: ["nas.example.com", "rbd.podmesh.io"])
    func `a rehearsal uses only the built-in CSI driver`(driver: String) {
        set(Rehearsal(allowing: []).fields)
        world.apply(addVolume(["csi": ["driver": .string(driver), "volumeHandle": "h"]]).pod)
        world.run(for: .seconds(5))
        let isRefused = world.events.contains { $0.message.hasSuffix("allow csi:\(driver)") }
        #expect(isRefused == (driver == "nas.example.com"))
    }

    @Test(arguments: ["", "hostPath", "local"])
    func `a path that had data is checked, and never formatted`(kind: String) {
        var (user, volumes) = (pod(["hostPath": ["path": "/srv//my db/"]]), [JSON]())
        if !kind.isEmpty {
            let added = addVolume([kind: ["path": "/srv/my db"]])
            (user, volumes) = (added.pod, [added.volume])
        }
        let expected = ExpectedData(restoreID: "r1", workloads: [user], volumes: volumes)
        set([(.expectedData, expected.text ?? "")])
        world.apply(user)
        world.run(for: .seconds(5))
        #expect(checks.count == 1 && checks[0].hasSuffix("accept --host-path '/srv/my db'"))
        for case .localVolume(let mount) in world.runtime.preparations { #expect(!mount.mayFormat) }
    }

    @Test func `a Pod that has outlived the restore is not checked`() {
        let user = pod(["hostPath": ["path": "/srv/db"]])
        world.apply(user)
        world.run(for: .seconds(5))
        world.hasAPI = false
        world.restartDaemon()
        set([
            (.expectedData, ExpectedData(restoreID: "r", workloads: [user], volumes: []).text ?? "")
        ])
        world.tellPods()
        world.run(for: .seconds(5))
        #expect(checks.isEmpty && world.pod("web")?.isReady == true)
    }

    @Test func `data is expected where it was, and wherever its Pod can move`() throws {
        func host(_ path: String) -> JSON { ["hostPath": ["path": .string(path)]] }
        let scaledDown: JSON = ["spec": ["replicas": 0, "template": pod(host("/idle"))]]
        let cron: JSON = ["spec": ["jobTemplate": ["spec": ["template": pod(host("/cron"))]]]]
        var expected = ExpectedData(
            restoreID: "r",
            workloads: [
                scaledDown, cron, pod(host("/agent"), owner: "DaemonSet"),
                pod(host("/var/lib/docker"), isReadOnly: true, owner: "DaemonSet"),
                pod(host("/media"), isReadOnly: true), pod(host("/run/lock")),
                pod(host("/dev/dri")),
            ], volumes: [["spec": host("/never-claimed")]])
        #expect(expected.paths == ["/agent", "/cron", "/idle", "/media"])
        func isExpected(_ path: String, on node: String) throws -> Bool {
            let source = try #require(HostPathVolume(in: host(path)))
            return expected.entry(for: source, isReadOnly: false, on: node) != nil
        }
        #expect(try isExpected("/agent", on: "machine-1") && !isExpected("/agent", on: "new"))
        #expect(try isExpected("/idle", on: "new"))
        let accepted = [expected.accept("/idle/"), expected.accept("/other")]
        #expect(try accepted == [true, false] && !isExpected("/idle", on: "new"))

        let many = (0..<2_000).map { pod(host("/\(String(repeating: "x", count: 100))\($0)")) }
        expected = ExpectedData(restoreID: "r", workloads: many, volumes: [])
        #expect(try expected.paths == ["*"] && isExpected("/any", on: "new"))
    }

    @Test(arguments: [
        "", "nfs:", "nfs:a,hostNetwork", "hostnetwork", "10.0.0.0/33", "::1", "a.lan",
    ])
    func `a malformed allowance is rejected`(text: String) {
        #expect(Rehearsal.Allowance(text) == nil)
    }
}
