import Base
import Control
import JSON
import Objects
import Testing

/// Claims, volumes, and Pods that wait for them.
@Suite struct StorageTests {
    private func claim(
        _ name: String = "data", size: String = "1Gi", mode: String = "ReadWriteOnce",
        _ changes: JSON = [:]
    ) -> JSON {
        var spec: JSON = [
            "accessModes": [.string(mode)],
            "resources": ["requests": ["storage": .string(size)]],
        ]
        for member in changes.object ?? JSONObject([]) { spec[member.name] = member.value }
        return [
            "apiVersion": "v1", "kind": "PersistentVolumeClaim",
            "metadata": ["name": .string(name), "namespace": "default"],
            "spec": spec, "status": ["phase": "Pending"],
        ]
    }

    private func volume(
        _ name: String, size: String, mode: String = "ReadWriteOnce", _ changes: JSON = [:]
    ) -> JSON {
        var spec: JSON = [
            "accessModes": [.string(mode)], "capacity": ["storage": .string(size)],
            "hostPath": ["path": .string("/srv/\(name)")],
            "persistentVolumeReclaimPolicy": "Retain", "storageClassName": "manual",
        ]
        for member in changes.object ?? JSONObject([]) { spec[member.name] = member.value }
        return [
            "apiVersion": "v1", "kind": "PersistentVolume",
            "metadata": ["name": .string(name)], "spec": spec, "status": ["phase": "Pending"],
        ]
    }

    private func pod(_ name: String, claims: [String], _ changes: JSON = [:]) -> JSON {
        let volumes = claims.map { claim -> JSON in
            ["name": .string(claim), "persistentVolumeClaim": ["claimName": .string(claim)]]
        }
        var pod = SchedulerTests.pod(name, changes)
        pod["spec"]?["volumes"] = .array(volumes)
        return pod
    }

    private func key(_ claim: String) -> ObjectKey {
        ObjectKey(.persistentVolumeClaims, namespace: "default", name: claim)
    }

    private func phase(_ key: ObjectKey, _ harness: ControlHarness) -> String? {
        harness.api[key]?["status"]?["phase"]?.string
    }

    private func condition(_ name: String, _ harness: ControlHarness) -> String? {
        let key = ObjectKey(.pods, namespace: "default", name: name)
        return harness.api[key].flatMap { Pod($0).condition("PodScheduled")?.message }
    }

    @Test func `the smallest volume that fits is bound, once`() {
        var harness = ControlHarness.cluster()
        let manual: JSON = ["storageClassName": "manual"]
        harness.user { api in
            api.must(.create(.persistentVolumes, volume("large", size: "10Gi")))
            api.must(.create(.persistentVolumes, volume("small", size: "2Gi")))
            api.must(.create(.persistentVolumes, volume("tiny", size: "500Mi")))
            api.must(
                .create(.persistentVolumes, volume("shared", size: "1Gi", mode: "ReadOnlyMany")))
            for name in ["one", "two", "three"] {
                api.must(.create(.persistentVolumeClaims, claim(name, manual)))
            }
        }
        harness.settle()
        let bound = ["one", "two", "three"].compactMap {
            harness.api[key($0)]?["spec"]?["volumeName"]?.string
        }
        #expect(Set(bound) == ["large", "small"])
        for name in bound {
            let volume = harness.api[ObjectKey(.persistentVolumes, name: name)]
            #expect(volume?["status"]?["phase"] == "Bound")
            let claim = volume?["spec"]?["claimRef"]?["name"]?.string ?? ""
            #expect(harness.api[key(claim)]?["status"]?["phase"] == "Bound")
            #expect(
                harness.api[key(claim)]?["status"]?["capacity"] == volume?["spec"]?["capacity"])
        }
        for name in ["tiny", "shared"] {
            #expect(phase(ObjectKey(.persistentVolumes, name: name), harness) == "Available")
        }
    }

    private func events(_ reason: String, _ harness: ControlHarness) -> [String] {
        harness.events(reason)
    }

    @Test(arguments: [
        ("10Gi", [:], "requested PV is too small"),
        ("1Gi", ["storageClassName": "other"], "storageClassName does not match"),
        ("1Gi", ["volumeMode": "Block"], "incompatible volumeMode"),
        ("1Gi", ["accessModes": ["ReadWriteMany"]], "incompatible accessMode"),
    ] as [(String, JSON, String)])
    func `a claim waits when the volume that it names is unsuitable`(
        size: String, changes: JSON, reason: String
    ) {
        var harness = ControlHarness.cluster()
        var named: JSON = ["storageClassName": "manual", "volumeName": "one"]
        for member in changes.object ?? JSONObject([]) { named[member.name] = member.value }
        harness.user { api in
            api.must(.create(.persistentVolumes, volume("one", size: "2Gi")))
            api.must(.create(.persistentVolumeClaims, claim("data", size: size, named)))
        }
        harness.settle()
        #expect(phase(key("data"), harness) == "Pending")
        #expect(phase(ObjectKey(.persistentVolumes, name: "one"), harness) == "Available")
        #expect(
            events("VolumeMismatch", harness).last
                == "Cannot bind to requested volume \"one\": \(reason)")
    }

    @Test func `a claim says which Pod is to be placed first`() {
        var harness = ControlHarness.cluster()
        harness.user { $0.must(.create(.persistentVolumeClaims, claim())) }
        harness.settle()
        #expect(
            events("WaitForFirstConsumer", harness).last
                == "waiting for first consumer to be created before binding")
        harness.user {
            $0.must(
                .create(
                    .pods, pod("web-0", claims: ["data"], ["nodeSelector": ["disk": "none"]])))
        }
        harness.settle()
        #expect(
            events("WaitForPodScheduled", harness).last
                == "waiting for pod web-0 to be scheduled")
    }

    @Test(arguments: [
        (
            "Delete", ["hostPath": ["path": "/mnt/data"]], "VolumeFailedDelete",
            "host_path deleter only supports /tmp/.+ but received provided /mnt/data"
        ),
        (
            "Delete", ["hostPath": .null, "local": ["path": "/mnt/data"]], "VolumeFailedDelete",
            "error getting deleter volume plugin for volume \"one\": "
                + "no deletable volume plugin matched"
        ),
        ("Recycle", [:], "VolumeFailedRecycle", "No recycler plugin found for the volume!"),
    ] as [(String, JSON, String, String)])
    func `a volume that should go and that nobody can remove has failed`(
        policy: String, source: JSON, event: String, message: String
    ) {
        var harness = ControlHarness.cluster()
        var changes = source
        changes["persistentVolumeReclaimPolicy"] = .string(policy)
        harness.user { api in
            api.must(.create(.persistentVolumes, volume("one", size: "1Gi", changes)))
            api.must(
                .create(.persistentVolumeClaims, claim("data", ["storageClassName": "manual"])))
        }
        harness.settle()
        harness.user { $0.must(.delete(key("data"))) }
        harness.settle()
        let status = harness.api[ObjectKey(.persistentVolumes, name: "one")]?["status"]
        #expect(status?["phase"] == "Failed")
        #expect(status?["message"] == .string(message))
        #expect(events(event, harness) == [message])
    }

    @Test func `a volume is made where the first Pod is placed`() {
        var harness = ControlHarness.cluster()
        harness.user { $0.must(.create(.persistentVolumeClaims, claim())) }
        harness.settle()
        #expect(harness.api[key("data")]?["spec"]?["storageClassName"] == "local")
        #expect(phase(key("data"), harness) == "Pending")
        harness.user {
            $0.must(
                .create(
                    .pods,
                    pod(
                        "web", claims: ["data"],
                        ["nodeSelector": ["kubernetes.io/hostname": "machine-2"]])))
        }
        harness.settle()
        #expect(phase(key("data"), harness) == "Bound")
        let uid = harness.api[key("data")]?["metadata"]?["uid"]?.string ?? ""
        let made = harness.api[ObjectKey(.persistentVolumes, name: "pvc-\(uid)")]
        #expect(made?["spec"]?["local"]?["path"] == .string("/var/lib/podmesh/volumes/pvc-\(uid)"))
        #expect(made?["spec"]?["persistentVolumeReclaimPolicy"] == "Delete")
        let web = ObjectKey(.pods, namespace: "default", name: "web")
        #expect(harness.api[web].flatMap { Pod($0).nodeName } == "machine-2")
        // The next Pod must go where the data is.
        harness.user {
            $0.must(
                .create(
                    .pods,
                    pod(
                        "other", claims: ["data"],
                        ["nodeSelector": ["kubernetes.io/hostname": "machine-3"]])))
        }
        harness.settle()
        #expect(
            condition("other", harness)?.contains(
                "1 node(s) didn't match PersistentVolume's node affinity") == true)
    }

    private func storageClass(_ name: String, _ provisioner: String, _ more: JSON = [:]) -> JSON {
        var storage: JSON = [
            "apiVersion": "storage.k8s.io/v1", "kind": "StorageClass",
            "metadata": ["name": .string(name)], "provisioner": .string(provisioner),
            "volumeBindingMode": "WaitForFirstConsumer",
        ]
        for member in more.object ?? JSONObject([]) { storage[member.name] = member.value }
        return storage
    }

    @Test func `who makes volumes is told by both names of the annotation`() {
        var harness = ControlHarness.cluster()
        let immediate: JSON = ["volumeBindingMode": "Immediate"]
        harness.user { api in
            let makers = [("nfs", "example.com/nfs"), ("none", "kubernetes.io/no-provisioner")]
            for (name, maker) in makers {
                api.must(.create(.storageClasses, storageClass(name, maker, immediate)))
                let named: JSON = ["storageClassName": .string(name)]
                api.must(.create(.persistentVolumeClaims, claim(name, named)))
            }
        }
        harness.settle()
        let metadata = harness.api[key("nfs")].map { ObjectMeta($0["metadata"] ?? [:]) }
        #expect(
            metadata?.annotations == [
                "volume.kubernetes.io/storage-provisioner": "example.com/nfs",
                "volume.beta.kubernetes.io/storage-provisioner": "example.com/nfs",
            ])
        #expect(
            events("ProvisioningFailed", harness)
                == ["no volume plugin matched name: kubernetes.io/no-provisioner"])
    }

    private func node(of pod: String, _ harness: ControlHarness) -> String? {
        harness.api[ObjectKey(.pods, namespace: "default", name: pod)].flatMap { Pod($0).nodeName }
    }

    @Test func `Pods that must be apart have their volumes made apart`() {
        var harness = ControlHarness.cluster(machines: 2)
        let term: JSON = [
            "topologyKey": "kubernetes.io/hostname",
            "labelSelector": ["matchLabels": ["app": "web"]],
        ]
        let rules: JSON = ["requiredDuringSchedulingIgnoredDuringExecution": [term]]
        harness.user { api in
            for name in ["web-0", "web-1"] {
                api.must(.create(.persistentVolumeClaims, claim("data-\(name)")))
                let affinity: JSON = ["affinity": ["podAntiAffinity": rules]]
                api.must(.create(.pods, pod(name, claims: ["data-\(name)"], affinity)))
            }
        }
        harness.settle()
        let nodes = ["web-0", "web-1"].compactMap { node(of: $0, harness) }
        #expect(nodes.sorted() == ["machine-1", "machine-2"])
    }

    private func local(_ name: String, on node: String) -> JSON {
        let expression: JSON = [
            "key": "kubernetes.io/hostname", "operator": "In", "values": [.string(node)],
        ]
        let terms: JSON = [["matchExpressions": [expression]]]
        return volume(
            name, size: "1Gi",
            [
                "storageClassName": "disks",
                "nodeAffinity": ["required": ["nodeSelectorTerms": terms]],
            ])
    }

    @Test func `a Node says all that its volumes lack`() {
        var harness = ControlHarness.cluster(machines: 2)
        let disks: JSON = ["storageClassName": "disks"]
        harness.user { api in
            let none = "kubernetes.io/no-provisioner"
            api.must(.create(.storageClasses, storageClass("disks", none)))
            api.must(.create(.persistentVolumes, local("x", on: "machine-1")))
            api.must(.create(.persistentVolumeClaims, claim("one", disks)))
            api.must(.create(.pods, pod("first", claims: ["one"])))
        }
        harness.settle()
        harness.user { api in
            api.must(.create(.persistentVolumeClaims, claim("two", disks)))
            api.must(.create(.pods, pod("web", claims: ["one", "two"])))
        }
        harness.settle()
        #expect(
            condition("web", harness)?.hasPrefix(
                "0/2 nodes are available: 1 node(s) didn't match PersistentVolume's node affinity, "
                    + "2 node(s) didn't find available persistent volumes to bind.") == true)
    }

    @Test func `each claim of a Pod needs a volume of its own`() {
        var harness = ControlHarness.cluster(machines: 2)
        harness.user { api in
            let none = "kubernetes.io/no-provisioner"
            api.must(.create(.storageClasses, storageClass("disks", none)))
            for (name, node) in [("x", "machine-1"), ("y", "machine-2"), ("z", "machine-2")] {
                api.must(.create(.persistentVolumes, local(name, on: node)))
            }
            for name in ["one", "two"] {
                let disks: JSON = ["storageClassName": "disks"]
                api.must(.create(.persistentVolumeClaims, claim(name, disks)))
            }
            api.must(.create(.pods, pod("web", claims: ["one", "two"])))
        }
        harness.settle()
        #expect(node(of: "web", harness) == "machine-2")
    }

    @Test(arguments: ["WaitForFirstConsumer", "Immediate"])
    func `volumes are made only where their class allows`(mode: String) {
        var harness = ControlHarness.cluster()
        let terms: JSON = [
            [
                "matchLabelExpressions": [
                    ["key": "kubernetes.io/hostname", "values": ["machine-3"]]
                ]
            ]
        ]
        harness.user { api in
            let rules: JSON = ["allowedTopologies": terms, "volumeBindingMode": .string(mode)]
            api.must(
                .create(.storageClasses, storageClass("ssd", "podmesh.io/local", rules)))
            api.must(.create(.persistentVolumeClaims, claim("data", ["storageClassName": "ssd"])))
            api.must(.create(.pods, pod("web", claims: ["data"])))
        }
        harness.settle()
        #expect(node(of: "web", harness) == "machine-3")
    }

    @Test(arguments: [1, 11, -5, -99_999] as [Int64])
    func `an idle volume of an earlier version is adopted once`(minutes: Int64) throws {
        var harness = ControlHarness.cluster()
        harness.user { api in
            let rules: JSON = ["volumeBindingMode": "Immediate"]
            api.must(.create(.storageClasses, storageClass("ssd", "podmesh.io/local", rules)))
            api.must(.create(.persistentVolumeClaims, claim("data", ["storageClassName": "ssd"])))
        }
        harness.settle()
        // That is its age by the leader's clock.
        harness.start = harness.start + .minutes(minutes)
        let name = try #require(harness.api[key("data")]?["spec"]?["volumeName"]?.string)
        let volume = ObjectKey(.persistentVolumes, name: name)
        func isUsed(without annotation: String) -> Bool {
            let patch: JSON = ["metadata": ["annotations": [annotation: .null]]]
            harness.user { $0.must(.patch(volume, patch)) }
            harness.recordMigration(nil)
            return harness.api[volume]?["metadata"]?["annotations"]?["podmesh.io/created"] != nil
        }
        #expect(isUsed(without: "podmesh.io/tracked") == (abs(minutes) > 10))
        let record = harness.api[MigrationController.key]?["metadata"]?["annotations"]
        #expect(abs(minutes) > 10 || record?[MigrationController.annotation] == "1")
        harness.run(for: .minutes(17))
        #expect(isUsed(without: "other"))
        #expect(!isUsed(without: "podmesh.io/created"))
    }

    @Test func `a PVC that waits for its backup is placed on a worker`() {
        var harness = ControlHarness.cluster(machines: 1)
        let worker: JSON = ["labels": [Node.workerLabel: "true"]]
        var held = claim("data", ["storageClassName": "ssd"])
        held["metadata"]?["annotations"] = [
            RestoreHold.annotation: .string(RestoreHold.unplaced.rawValue)
        ]
        harness.user { api in
            let rules: JSON = ["volumeBindingMode": "WaitForFirstConsumer"]
            api.must(.patch(ObjectKey(.nodes, name: "machine-1"), ["metadata": worker]))
            api.must(.create(.storageClasses, storageClass("ssd", "podmesh.io/local", rules)))
            api.must(.create(.persistentVolumeClaims, held))
            api.must(.create(.pods, pod("web", claims: ["data"])))
        }
        harness.settle()
        #expect(phase(key("data"), harness) == "Bound")
    }

    @Test func `a volume that is kept for a claim must be enough for it`() {
        var harness = ControlHarness.cluster()
        let reserved: JSON = ["claimRef": ["namespace": "default", "name": "data"]]
        let manual: JSON = ["storageClassName": "manual"]
        harness.user { api in
            api.must(.create(.persistentVolumes, volume("small", size: "1Gi", reserved)))
            api.must(.create(.persistentVolumeClaims, claim("data", size: "5Gi", manual)))
        }
        harness.settle()
        #expect(phase(key("data"), harness) == "Pending")
        harness.user {
            $0.must(.create(.persistentVolumes, volume("large", size: "9Gi", reserved)))
        }
        harness.settle()
        #expect(harness.api[key("data")]?["spec"]?["volumeName"] == "large")
    }

    @Test func `a Pod runs in the zone of its volume`() {
        var harness = ControlHarness.cluster(machines: 2)
        harness.user { api in
            for (node, zone) in [("machine-1", "a"), ("machine-2", "b")] {
                let labels: JSON = ["topology.kubernetes.io/zone": .string(zone)]
                api.must(.patch(ObjectKey(.nodes, name: node), ["metadata": ["labels": labels]]))
            }
            var zoned = volume("one", size: "1Gi")
            zoned["metadata"]?["labels"] = ["topology.kubernetes.io/zone": "b__c"]
            api.must(.create(.persistentVolumes, zoned))
            let manual: JSON = ["storageClassName": "manual"]
            api.must(.create(.persistentVolumeClaims, claim("data", manual)))
            api.must(.create(.pods, pod("web", claims: ["data"])))
        }
        harness.settle()
        #expect(node(of: "web", harness) == "machine-2")
    }

    @Test func `an old annotation names the class`() {
        var harness = ControlHarness.cluster()
        let annotations: JSON = ["volume.beta.kubernetes.io/storage-class": "manual"]
        harness.user { api in
            api.must(.create(.persistentVolumes, volume("one", size: "1Gi")))
            var old = claim()
            old[path: ["metadata", "annotations"]] = annotations
            api.must(.create(.persistentVolumeClaims, old))
        }
        harness.settle()
        #expect(harness.api[key("data")]?["spec"]?["volumeName"] == "one")
        #expect(harness.api[key("data")]?["spec"]?["storageClassName"] == nil)
    }

    @Test func `a class may be the default by its old mark`() {
        var harness = ControlHarness.cluster()
        let mark: JSON = ["storageclass.beta.kubernetes.io/is-default-class": "true"]
        harness.run(for: .seconds(10))
        harness.user { api in
            let metadata: JSON = ["name": "old", "annotations": mark]
            api.must(
                .create(
                    .storageClasses,
                    ["metadata": metadata, "provisioner": "kubernetes.io/no-provisioner"]))
            api.must(.create(.persistentVolumeClaims, claim()))
        }
        harness.settle()
        #expect(harness.api[key("data")]?["spec"]?["storageClassName"] == "old")
    }

    @Test func `settings of volumes stay while a claim names them`() {
        var harness = ControlHarness.cluster()
        let gold = ObjectKey(.volumeAttributesClasses, name: "gold")
        harness.user { api in
            api.must(.create(.volumeAttributesClasses, ["metadata": ["name": "gold"]]))
            api.must(
                .create(
                    .persistentVolumeClaims, claim("data", ["volumeAttributesClassName": "gold"])))
        }
        harness.settle()
        harness.user { $0.must(.delete(gold)) }
        harness.settle()
        #expect(
            harness.api[gold]?["metadata"]?["finalizers"] == ["kubernetes.io/vac-protection"])
        harness.user { $0.must(.delete(key("data"))) }
        harness.settle()
        #expect(harness.api[gold] == nil)
    }

    @Test func `a Pod waits for its claims and is told why`() {
        var harness = ControlHarness.cluster()
        harness.user { api in
            api.must(.create(.pods, pod("web", claims: ["data"])))
        }
        harness.settle()
        #expect(
            condition("web", harness)
                == "0/3 nodes are available: persistentvolumeclaim \"data\" not found. not found")
        harness.user {
            $0.must(.create(.persistentVolumeClaims, claim("data", ["storageClassName": "manual"])))
        }
        harness.settle()
        #expect(
            condition("web", harness)?.contains(
                "pod has unbound immediate PersistentVolumeClaims") == true)
        harness.user { $0.must(.create(.persistentVolumes, volume("one", size: "1Gi"))) }
        harness.settle()
        let web = ObjectKey(.pods, namespace: "default", name: "web")
        #expect(harness.api[web].flatMap { Pod($0).nodeName } != nil)
    }

    @Test func `a claim in use stays until its Pod is gone, and leaves its volume behind`() {
        var harness = ControlHarness.cluster()
        harness.user { api in
            api.must(.create(.persistentVolumes, volume("one", size: "1Gi")))
            api.must(
                .create(.persistentVolumeClaims, claim("data", ["storageClassName": "manual"])))
            api.must(.create(.pods, pod("web", claims: ["data"])))
        }
        harness.settle()
        harness.user { $0.must(.delete(key("data"))) }
        harness.settle()
        #expect(harness.api[key("data")]?["metadata"]?["deletionTimestamp"] != nil)
        let web = ObjectKey(.pods, namespace: "default", name: "web")
        // A Pod that has ended may still be looked into.
        harness.user {
            $0.must(.patch(web, ["status": ["phase": "Succeeded"]], subresource: "status"))
        }
        harness.settle()
        #expect(harness.api[key("data")] != nil)
        harness.user { $0.must(.delete(web)) }
        harness.settle()
        #expect(harness.api[key("data")] == nil)
        #expect(phase(ObjectKey(.persistentVolumes, name: "one"), harness) == "Released")
        // What was another's is not given to the next claim of that name.
        harness.user {
            $0.must(.create(.persistentVolumeClaims, claim("data", ["storageClassName": "manual"])))
        }
        harness.settle()
        #expect(phase(key("data"), harness) == "Pending")
    }

    @Test func `an ephemeral volume's claim belongs to its Pod`() {
        var harness = ControlHarness.cluster()
        let template: JSON = [
            "metadata": ["labels": ["app": "web"]],
            "spec": [
                "accessModes": ["ReadWriteOnce"],
                "resources": ["requests": ["storage": "1Gi"]],
            ],
        ]
        var pod = SchedulerTests.pod("web")
        pod["spec"]?["volumes"] = [
            ["name": "scratch", "ephemeral": ["volumeClaimTemplate": template]]
        ]
        harness.user { $0.must(.create(.pods, pod)) }
        harness.settle()
        let claim = harness.api[key("web-scratch")]
        #expect(claim?["metadata"]?["ownerReferences"]?[0]?["kind"] == "Pod")
        #expect(claim?["metadata"]?["labels"] == ["app": "web"])
        #expect(claim?["status"]?["phase"] == "Bound")
    }

    @Test func `a volume that can do less comes before a smaller one`() {
        var harness = ControlHarness.cluster()
        let modes: JSON = ["ReadWriteOnce", "ReadOnlyMany", "ReadWriteMany"]
        harness.user { api in
            api.must(.create(.persistentVolumes, volume("plain", size: "5Gi")))
            api.must(
                .create(
                    .persistentVolumes, volume("shared", size: "1Gi", ["accessModes": modes])))
            api.must(
                .create(.persistentVolumeClaims, claim("data", ["storageClassName": "manual"])))
        }
        harness.settle()
        #expect(harness.api[key("data")]?["spec"]?["volumeName"] == "plain")
    }

    @Test(arguments: [false, true])
    func `a volume whose claim has another is free again`(isOurs: Bool) {
        var harness = ControlHarness.cluster()
        harness.user { api in
            api.must(.create(.persistentVolumes, volume("one", size: "1Gi")))
            api.must(
                .create(.persistentVolumeClaims, claim("data", ["storageClassName": "manual"])))
        }
        harness.settle()
        let uid = harness.api[key("data")]?["metadata"]?["uid"] ?? ""
        let reference: JSON = ["namespace": "default", "name": "data", "uid": uid]
        var second = volume("two", size: "1Gi", ["claimRef": reference])
        if isOurs {
            second[path: ["metadata", "annotations"]] = [
                "pv.kubernetes.io/bound-by-controller": "yes"
            ]
        }
        harness.user { $0.must(.create(.persistentVolumes, second)) }
        harness.settle()
        let two = ObjectKey(.persistentVolumes, name: "two")
        #expect(phase(two, harness) == "Available")
        let left = isOurs ? JSON?.none : ["namespace": "default", "name": "data"]
        #expect(harness.api[two]?["spec"]?["claimRef"] == left)
        #expect(phase(ObjectKey(.persistentVolumes, name: "one"), harness) == "Bound")
    }

    /// A Pod with a volume of its own, which has the claim `web-scratch`.
    private var podWithScratch: JSON {
        let template: JSON = [
            "spec": [
                "accessModes": ["ReadWriteOnce"],
                "resources": ["requests": ["storage": "1Gi"]],
            ]
        ]
        var pod = SchedulerTests.pod("web")
        pod["spec"]?["volumes"] = [
            ["name": "scratch", "ephemeral": ["volumeClaimTemplate": template]]
        ]
        return pod
    }

    @Test func `an ephemeral volume does not take another's claim`() {
        var harness = ControlHarness.cluster()
        harness.user { api in
            api.must(.create(.persistentVolumeClaims, claim("web-scratch")))
            api.must(.create(.pods, podWithScratch))
        }
        harness.settle()
        let message =
            "PVC default/web-scratch was not created for pod default/web (pod is not owner)"
        #expect(
            events("FailedBinding", harness).contains("ephemeral volume scratch: \(message)"))
        #expect(
            condition("web", harness)?.hasPrefix("0/3 nodes are available: \(message).") == true)
        harness.user { $0.must(.delete(key("web-scratch"))) }
        harness.settle()
        #expect(node(of: "web", harness) != nil)
    }

    @Test func `a Pod that is shut down does not keep its ephemeral claim`() {
        var harness = ControlHarness.cluster()
        var pod = podWithScratch
        pod[path: ["metadata", "finalizers"]] = ["example.com/log"]
        harness.user { $0.must(.create(.pods, pod)) }
        harness.settle()
        harness.user { $0.must(.delete(key("web-scratch"))) }
        harness.settle()
        #expect(harness.api[key("web-scratch")] != nil)
        harness.user { $0.must(.delete(Pod(pod).key)) }
        harness.settle()
        #expect(harness.api[Pod(pod).key] != nil)
        #expect(harness.api[key("web-scratch")] == nil)
    }
}
