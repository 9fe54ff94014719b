import APIServer
import Base
import JSON
import Objects
import Testing

/// What the kubelet of the node `edge` may write, as a worker and as a server.
@Suite struct WorkerRestrictionTests {
    private var harness: VerbsHarness
    private static let profile = WorkerProfile(
        address: "192.0.2.9", wireGuardKey: "own", labels: ["site": "shop"],
        taints: [Taint(key: "edge", effect: "NoSchedule").json])
    private static let own = ObjectKey(.nodes, name: "edge")
    private static let other = ObjectKey(.nodes, name: "core")
    private static let mine = ObjectKey(.pods, namespace: "default", name: "mine")
    private static let foreign = ObjectKey(.pods, namespace: "default", name: "foreign")

    init() throws {
        harness = try VerbsHarness()
        _ = try harness.write(.create(.nodes, Self.other.emptyObject)).get()
        _ = try write(.create(.nodes, Self.own.emptyObject)).get()
        _ = try harness.write(.patch(Self.own, ["spec": ["podCIDR": "10.244.9.0/24"]])).get()
        for (key, node) in [(Self.mine, "edge"), (Self.foreign, "core")] {
            _ = try harness.write(.create(.pods, Self.pod(key.name, on: node))).get()
        }
    }

    private static func pod(_ name: String, on node: String) -> JSON {
        [
            "metadata": ["name": .string(name), "namespace": "default"],
            "spec": ["nodeName": .string(node), "containers": [["name": "c", "image": "i"]]],
        ]
    }

    private mutating func write(_ write: ObjectWrite, isWorker: Bool = true) throws -> WriteResult {
        try harness.write(write, as: .machine("edge"), worker: isWorker ? Self.profile : nil)
    }

    private mutating func code(_ change: ObjectWrite, isWorker: Bool = true) throws -> Int {
        guard case .failure(let error) = try write(change, isWorker: isWorker) else { return 200 }
        return error.code
    }

    private static func status(_ key: ObjectKey, _ status: JSON) -> ObjectWrite {
        .patch(key, ["status": status], subresource: "status")
    }

    @Test(arguments: [true, false])
    mutating func `no kubelet writes another node's objects`(isWorker: Bool) throws {
        let secret = ObjectKey(.secrets, namespace: "default", name: "new")
        let writes: [ObjectWrite] = [
            Self.status(Self.other, ["conditions": []]), .delete(Self.other),
            .patch(Self.other, ["spec": ["unschedulable": true]]), .delete(Self.foreign),
            Self.status(Self.foreign, ["phase": "Failed"]), .create(.secrets, secret.emptyObject),
            .create(.pods, Self.pod("plain", on: "edge")),
            .create(.csiNodes, ObjectKey(.csiNodes, name: "core").emptyObject),
        ]
        for change in writes { #expect(try code(change, isWorker: isWorker) == 403, "\(change)") }
        #expect(try code(Self.status(Self.mine, ["phase": "Running"]), isWorker: isWorker) == 200)
    }

    @Test mutating func `a kubelet deletes only its own released local volumes`() throws {
        for (node, phase, expected) in [
            ("edge", "Released", 200), ("edge", "Bound", 403), ("core", "Released", 403),
        ] {
            let key = ObjectKey(.persistentVolumes, name: "pvc-\(node)-\(phase.lowercased())")
            let term: JSON = [
                "key": "kubernetes.io/hostname", "operator": "In", "values": [.string(node)],
            ]
            var volume = key.emptyObject
            volume["metadata"]?["annotations"] = [
                "pv.kubernetes.io/provisioned-by": .string(LocalProvisioner.name)
            ]
            volume["spec"] = [
                "capacity": ["storage": "1Mi"], "accessModes": ["ReadWriteOnce"],
                "local": ["path": "/data"], "persistentVolumeReclaimPolicy": "Delete",
                "nodeAffinity": ["required": ["nodeSelectorTerms": [["matchExpressions": [term]]]]],
            ]
            _ = try harness.write(.create(.persistentVolumes, volume)).get()
            _ = try harness.write(Self.status(key, ["phase": .string(phase)])).get()
            #expect(try code(.delete(key)) == expected, "\(key)")
        }
    }

    @Test mutating func `a worker cannot relabel or uncordon its Node`() throws {
        _ = try harness.write(.patch(Self.own, ["spec": ["unschedulable": true]])).get()
        let patches: [JSON] = [
            ["spec": ["unschedulable": false]], ["spec": ["taints": []]],
            ["metadata": ["labels": ["site": "bank"]]], ["metadata": ["labels": ["gpu": "1"]]],
            ["metadata": ["labels": [Node.workerLabel: .null]]],
            ["metadata": ["labels": [Node.loadBalancerLabel: "true"]]],
            ["metadata": ["labels": ["kubernetes.io/hostname": "core"]]],
            ["metadata": ["annotations": ["example.com/trusted": "yes"]]],
            ["metadata": ["annotations": [Node.versionAnnotation: "0.13.0"]]],
            ["metadata": ["finalizers": ["example.com/stay"]]],
        ]
        for patch in patches { #expect(try code(.patch(Self.own, patch)) == 403, "\(patch)") }
        func rack(_ value: JSON) -> ObjectWrite {
            .patch(Self.own, ["metadata": ["labels": ["topology.example.com/rack": value]]])
        }
        #expect(try code(rack("1")) == 200)
        #expect(try code(rack("2")) == 403)
    }

    @Test mutating func `a Node that it creates again has the token's labels and taints`() throws {
        _ = try harness.write(.delete(Self.own)).get()
        var wish = Self.own.emptyObject
        wish["metadata"]?["labels"] = ["site": "bank"]
        #expect(try code(.create(.nodes, wish)) == 403)
        wish = Self.own.emptyObject
        wish["spec"] = ["podCIDR": "10.244.0.0/24"]
        let node = Node(try write(.create(.nodes, wish)).get())
        #expect(node.isWorker && node.metadata.labels["site"] == "shop" && node.podCIDR == nil)
        #expect(node.taints.contains { $0.key == "edge" })
    }

    @Test mutating func `it cannot claim another address, Pod CIDR or WireGuard key`() throws {
        func address(_ text: JSON) -> ObjectWrite {
            Self.status(Self.own, ["addresses": [["type": "InternalIP", "address": text]]])
        }
        func key(_ text: String) -> ObjectWrite {
            let value = JSON.string("\(text):51820")
            return .patch(
                Self.own, ["metadata": ["annotations": [Node.wireGuardAnnotation: value]]])
        }
        #expect(try code(address("192.0.2.1")) == 403)
        #expect(try code(address("192.0.2.9")) == 200)
        #expect(try code(key(String(repeating: "A", count: 43) + "=")) == 403)
        #expect(try code(.patch(Self.own, ["spec": ["podCIDR": "10.244.0.0/24"]])) == 403)
    }

    @Test mutating func `it cannot redirect a Service through its Pods`() throws {
        func address(_ text: JSON) -> ObjectWrite {
            Self.status(Self.mine, ["podIP": text, "podIPs": [["ip": text]]])
        }
        #expect(try code(address("10.244.0.5")) == 403)
        #expect(try code(address("10.244.9.5")) == 200)
        let labels: JSON = ["metadata": ["labels": ["app": "bank"]]]
        #expect(try code(.patch(Self.mine, labels, subresource: "status")) == 403)
        var mirror = Self.pod("static-edge", on: "edge")
        let uid = try harness.expect(.get, "/api/v1/nodes/edge", code: 200)["metadata"]?["uid"]
        let owner: JSON = [
            "apiVersion": "v1", "kind": "Node", "name": "edge", "controller": true,
            "uid": uid ?? "",
        ]
        mirror["metadata"]?["ownerReferences"] = [owner]
        mirror["metadata"]?["annotations"] = ["kubernetes.io/config.mirror": "1"]
        mirror["metadata"]?["labels"] = ["app": "bank"]
        #expect(Pod(try write(.create(.pods, mirror)).get()).metadata.labels.isEmpty)
        mirror["metadata"]?["name"] = "thief-edge"
        mirror["spec"]?["imagePullSecrets"] = [["name": "registry"]]
        #expect(try code(.create(.pods, mirror)) == 403)
    }

    @Test mutating func `it cannot offer to mount replicated volumes`() throws {
        func registration(_ driver: JSON) -> ObjectWrite {
            var object = ObjectKey(.csiNodes, name: "edge").emptyObject
            object["spec"] = ["drivers": [["name": driver, "nodeID": "edge"]]]
            return .create(.csiNodes, object)
        }
        #expect(try code(registration("rbd.podmesh.io")) == 403)
        #expect(try code(registration("nfs.example.com")) == 200)
    }
}

extension ObjectKey {
    fileprivate var emptyObject: JSON {
        ["metadata": ["name": .string(name), "namespace": .string(namespace)]]
    }
}
