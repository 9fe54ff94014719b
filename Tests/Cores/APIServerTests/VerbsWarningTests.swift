import APIServer
import JSON
import Objects
import Testing

/// What clients are told of objects that are good.
@Suite("Warnings")
struct VerbsWarningTests {
    private func warnings(_ path: String, _ body: JSON) throws -> [String] {
        var harness = try VerbsHarness()
        let response = try harness.run(harness.request(.post, path, body))
        #expect(response.code == 201, "\(String(decoding: response.body, as: UTF8.self))")
        return response.headers.filter { $0.name == "Warning" }.map {
            let text = $0.value.replacing("299 - \"", with: "").dropLast()
            return String(text.replacing("\\\"", with: "\""))
        }
    }

    @Test(
        "A Service's fields that mean nothing or will go",
        arguments: [
            (#"{"clusterIP":"None"}"#, []),
            (
                #"{"clusterIP":"None","sessionAffinity":"ClientIP","externalIPs":["192.0.2.1"]}"#,
                [
                    "spec.externalIPs is ignored for headless services",
                    "spec.SessionAffinity is ignored for headless services",
                ]
            ),
            (
                #"{"externalIPs":["192.0.2.1"],"trafficDistribution":"PreferClose"}"#,
                [
                    "spec.externalIPs is deprecated and may no longer be implemented in some "
                        + "clusters",
                    #"spec.trafficDistribution: "PreferClose" is deprecated; use "PreferSameZone""#,
                ]
            ),
            (
                #"{"type":"ExternalName","externalName":"a.b","externalIPs":["192.0.2.1"]}"#,
                [#"spec.externalIPs is ignored when spec.type is "ExternalName""#]
            ),
        ])
    func services(_ fields: String, _ expected: [String]) throws {
        var spec = try JSON(parsing: fields)
        spec["ports"] = [["port": 80]]
        let service: JSON = ["metadata": ["name": "web"], "spec": spec]
        #expect(try warnings("/api/v1/namespaces/default/services", service) == expected)
    }

    @Test("Annotations that have got new names or fields")
    func annotations() throws {
        let hints = "service.kubernetes.io/topology-aware-hints"
        let service: JSON = [
            "metadata": ["name": "web", "annotations": [hints: "auto"]],
            "spec": ["ports": [["port": 80]]],
        ]
        #expect(
            try warnings("/api/v1/namespaces/default/services", service) == [
                "annotation \(hints) is deprecated, please use "
                    + "service.kubernetes.io/topology-mode instead"
            ])
        let profile = "container.apparmor.security.beta.kubernetes.io/main"
        var deployment = Sample.deployment("a")
        deployment[path: ["spec", "template", "metadata", "annotations"]] = [profile: "unconfined"]
        #expect(
            try warnings("/apis/apps/v1/namespaces/default/deployments", deployment) == [
                "spec.template.metadata.annotations[\(profile)]: deprecated since v1.30; use the "
                    + "\"appArmorProfile\" field instead"
            ])
    }

    @Test("Old ways to choose storage, and sizes that cannot be")
    func storage() throws {
        let name = "volume.beta.kubernetes.io/storage-class"
        let old = "metadata.annotations[\(name)]: deprecated since v1.8; use "
            + "\"storageClassName\" attribute instead"
        let metadata: JSON = ["name": "x", "annotations": [name: "a"]]
        let term: JSON = [
            "matchExpressions": [["key": "beta.kubernetes.io/os", "operator": "Exists"]]
        ]
        let volume: JSON = [
            "capacity": ["storage": "1Gi"], "accessModes": ["ReadWriteOnce"],
            "persistentVolumeReclaimPolicy": "Recycle",
            "hostPath": ["path": "/p"],
            "nodeAffinity": ["required": ["nodeSelectorTerms": [term]]],
        ]
        #expect(
            try warnings("/api/v1/persistentvolumes", ["metadata": metadata, "spec": volume]) == [
                old,
                "spec.persistentVolumeReclaimPolicy: The Recycle reclaim policy is deprecated. "
                    + "Instead, the recommended approach is to use dynamic provisioning.",
                "spec.nodeAffinity.required.nodeSelectorTerms[0].matchExpressions[0].key: "
                    + "beta.kubernetes.io/os is deprecated since v1.14; use "
                    + "\"kubernetes.io/os\" instead",
            ])
        let claim: JSON = [
            "accessModes": ["ReadWriteOnce"], "resources": ["requests": ["storage": "1500m"]],
        ]
        #expect(
            try warnings(
                "/api/v1/namespaces/default/persistentvolumeclaims",
                ["metadata": metadata, "spec": claim]) == [
                    old,
                    "spec.resources.requests[storage]: fractional byte value \"1500m\" is "
                        + "invalid, must be an integer",
                ])
    }

    @Test(
        "A Secret without a certificate or its key",
        arguments: [
            (["x", "y"], ["tls: failed to find any PEM data in certificate input"]),
            (
                ["RSA PRIVATE KEY", "CERTIFICATE"],
                [
                    "tls: failed to find certificate PEM data in certificate input, but did find "
                        + "a private key; PEM inputs may have been switched"
                ]
            ),
            (
                ["CERTIFICATE", "CERTIFICATE"],
                ["tls: found a certificate rather than a key in the PEM for the private key"]
            ),
            (["CERTIFICATE", "PRIVATE KEY"], []),
        ])
    func keyPairs(_ types: [String], _ expected: [String]) throws {
        let values = types.map { type in
            type.count < 2 ? type : "-----BEGIN \(type)-----\nAA==\n-----END \(type)-----\n"
        }
        let secret: JSON = [
            "metadata": ["name": "a"], "type": "kubernetes.io/tls",
            "stringData": ["tls.crt": .string(values[0]), "tls.key": .string(values[1])],
        ]
        #expect(try warnings("/api/v1/namespaces/default/secrets", secret) == expected)
    }

    @Test("Old labels of Nodes by which classes choose")
    func labelsOfClasses() throws {
        let zone = "failure-domain.beta.kubernetes.io/zone"
        let text = "deprecated since v1.17; use \"topology.kubernetes.io/zone\" instead"
        let term: JSON = ["matchLabelExpressions": [["key": .string(zone), "values": ["a"]]]]
        #expect(
            try warnings(
                "/apis/storage.k8s.io/v1/storageclasses",
                [
                    "metadata": ["name": "a"], "provisioner": "a.b/c",
                    "allowedTopologies": [term],
                ]) == ["allowedTopologies[0].matchLabelExpressions[0].key: \(text)"])
        #expect(
            try warnings(
                "/apis/node.k8s.io/v1/runtimeclasses",
                [
                    "metadata": ["name": "a"], "handler": "h",
                    "scheduling": ["nodeSelector": [zone: "a"]],
                ]) == ["scheduling.nodeSelector: \(text)"])
    }

    @Test("Old labels of Nodes by which a Pod chooses, and values that no Node has")
    func labelsOfPods() throws {
        let master = "node-role.kubernetes.io/master"
        let advice = "use \"node-role.kubernetes.io/control-plane\" instead"
        let terms: JSON = [
            ["key": .string(master), "operator": "Exists"],
            ["key": "a", "operator": "In", "values": ["b", "not valid"]],
        ]
        let list = "preferredDuringSchedulingIgnoredDuringExecution"
        var pod = Sample.pod("a")
        pod[path: ["spec", "nodeSelector"]] = [master: ""]
        pod[path: ["spec", "affinity", "nodeAffinity", list]] = [
            ["weight": 1, "preference": ["matchExpressions": terms]]
        ]
        let found = try warnings("/api/v1/namespaces/default/pods", pod)
        let place = "spec.affinity.nodeAffinity.\(list)[0].preference.matchExpressions"
        #expect(
            found.prefix(2) == [
                "spec.nodeSelector[\(master)]: \(advice)",
                "\(place)[0].key: \(master) is \(advice)",
            ])
        #expect(found.count == 3)
        #expect(found.last?.hasPrefix("\(place)[1].values[1]: not valid is invalid, a ") == true)
    }

    @Test("A Job that is too large to be followed, and addresses that are names")
    func sizes() throws {
        let pod: JSON = ["restartPolicy": "Never", "containers": [["name": "a", "image": "b"]]]
        let job: JSON = [
            "metadata": ["name": "a"],
            "spec": [
                "completionMode": "Indexed", "completions": 100_001, "parallelism": 10_001,
                "template": ["spec": pod],
            ],
        ]
        let found = try warnings("/apis/batch/v1/namespaces/default/jobs", job)
        #expect(found.map { $0.prefix { $0 != ":" } } == ["spec"])
        let slice: JSON = [
            "metadata": ["name": "a"], "addressType": "FQDN",
            "endpoints": [["addresses": ["web.example.com"]]],
        ]
        #expect(
            try warnings("/apis/discovery.k8s.io/v1/namespaces/default/endpointslices", slice)
                == ["spec.addressType: FQDN endpoints are deprecated"])
    }

    @Test("A workload's name that is no good name for a host")
    func names() throws {
        let deployment = Sample.deployment("a.b")
        #expect(
            try warnings("/apis/apps/v1/namespaces/default/deployments", deployment) == [
                "metadata.name: this is used in Pod names and hostnames, which can result in "
                    + "surprising behavior; a DNS label is recommended: [must not contain dots]"
            ])
        var set = Sample.deployment("a")
        set["kind"] = "StatefulSet"
        set[path: ["spec", "revisionHistoryLimit"]] = -1
        #expect(
            try warnings("/apis/apps/v1/namespaces/default/statefulsets", set) == [
                "spec.revisionHistoryLimit: a negative value retains all historical revisions; a "
                    + "value >= 0 is recommended"
            ])
    }

    @Test("A Pod whose name is no host's, and whose files lie in each other's place")
    func pods() throws {
        let seccomp = "container.seccomp.security.alpha.kubernetes.io/main"
        var pod = Sample.pod("a.b")
        pod[path: ["metadata", "annotations"]] = [seccomp: "unconfined"]
        let items: JSON = [["key": "k", "path": "a"], ["key": "l", "path": "a/b"]]
        pod[path: ["spec", "volumes"]] = [
            ["name": "v", "configMap": ["name": "c", "items": items]],
            [
                "name": "w",
                "projected": [
                    "sources": [
                        [:], ["secret": ["name": "s", "items": [["key": "k", "path": "t"]]]],
                        ["serviceAccountToken": ["path": "t"]],
                    ]
                ],
            ],
        ]
        pod[path: ["spec", "imagePullSecrets"]] = [["name": "x"], ["name": "x"]]
        #expect(
            try warnings("/api/v1/namespaces/default/pods", pod) == [
                "metadata.name: this is used in the Pod's hostname, which can result in "
                    + "surprising behavior; a DNS label is recommended: [must not contain dots]",
                #"volume "v" (ConfigMap "c"): overlapping paths: "a/b" with "a""#,
                #"volume "w" (Projected) has no sources provided"#,
                #"volume "w" (Projected): overlapping paths: "t" (ServiceAccountToken) with "t" "#
                    + #"(Secret "s")"#,
                #"spec.imagePullSecrets[1].name: duplicate name "x""#,
                "metadata.annotations[\(seccomp)]: non-functional in v1.27+; use the "
                    + "\"seccompProfile\" field instead",
            ])
        var deployment = Sample.deployment("a")
        deployment[path: ["spec", "template", "spec", "overhead"]] = ["memory": "100m"]
        let claim: JSON = [
            "accessModes": ["ReadWriteOnce"], "resources": ["requests": ["storage": "1500m"]],
        ]
        deployment[path: ["spec", "template", "spec", "volumes"]] = [
            ["name": "v", "ephemeral": ["volumeClaimTemplate": ["spec": claim]]]
        ]
        #expect(
            try warnings("/apis/apps/v1/namespaces/default/deployments", deployment) == [
                "spec.template.spec.volumes[0].ephemeral.volumeClaimTemplate.spec.resources."
                    + "requests[storage]: fractional byte value \"1500m\" is invalid, must be an "
                    + "integer",
                #"spec.template.spec.overhead[memory]: fractional byte value "100m" is invalid, "#
                    + "must be an integer"
            ])
    }
}
