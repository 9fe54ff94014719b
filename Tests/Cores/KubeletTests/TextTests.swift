import Base
import JSON
import Kubelet
import Objects
import Testing

@Suite struct TextTests {
    /// Runs the Pod and gives what the runtime was asked to make.
    private func start(_ pod: JSON, _ world: World = World()) -> World {
        world.apply(pod)
        world.run(for: .seconds(1))
        return world
    }

    @Test func theHostsFileNamesThePodAndItsAliases() {
        let world = start(
            makePod(
                "hostaliases-pod",
                spec: [
                    "hostAliases": [
                        ["ip": "127.0.0.1", "hostnames": ["foo.local", "bar.local"]],
                        ["ip": "10.1.2.3", "hostnames": ["foo.remote", "bar.remote"]],
                    ]
                ]))
        let path = "\(world.configuration.podRoot)/uid-hostaliases-pod/etc-hosts"
        let text = String(decoding: world.runtime.files[path] ?? [], as: UTF8.self)
        #expect(
            text == """
                # Kubernetes-managed hosts file.
                127.0.0.1\tlocalhost
                ::1\tlocalhost ip6-localhost ip6-loopback
                fe00::0\tip6-localnet
                fe00::0\tip6-mcastprefix
                fe00::1\tip6-allnodes
                fe00::2\tip6-allrouters
                10.244.1.5\thostaliases-pod
                127.0.0.1\tfoo.local\tbar.local
                10.1.2.3\tfoo.remote\tbar.remote
                127.0.0.1\tfoo.local
                127.0.0.1\tbar.local
                10.1.2.3\tfoo.remote
                10.1.2.3\tbar.remote

                """)
    }

    @Test func aPodWithSubdomainFindsItselfByItsQualifiedName() {
        let world = start(
            makePod(
                "busybox2",
                spec: ["hostname": "busybox-2", "subdomain": "default-subdomain"]))
        let path = "\(world.configuration.podRoot)/uid-busybox2/etc-hosts"
        let text = String(decoding: world.runtime.files[path] ?? [], as: UTF8.self)
        #expect(
            text.hasSuffix(
                "\n10.244.1.5\tbusybox-2.default-subdomain.default.svc.cluster.local\tbusybox-2\n"))
        #expect(world.sandboxes.last?.hostname == "busybox-2")
    }

    @Test(arguments: [
        ("db.example.org", "db.example.org"),
        (String(repeating: "a", count: 64), String(repeating: "a", count: 63)),
    ])
    func aHostnameOfItsOwnIsTheWholeName(wished: String, name: String) {
        let world = start(
            makePod(spec: ["hostnameOverride": .string(wished), "subdomain": "sub"]))
        let path = "\(world.configuration.podRoot)/uid-web/etc-hosts"
        let text = String(decoding: world.runtime.files[path] ?? [], as: UTF8.self)
        #expect(text.hasSuffix("\n10.244.1.5\t\(name)\n"))
        #expect(world.sandboxes.last?.hostname == name)
    }

    @Test(arguments: [
        ([:], ["2", "8485076992", "96636764160"]),
        (["limits": ["cpu": "1", "memory": "1Gi"]], ["1", "1073741824", "96636764160"]),
    ] as [(JSON, [String])])
    func aMissingLimitIsThatOfThePodElseWhatTheNodeHasForPods(whole: JSON, values: [String]) {
        let env = ["cpu", "memory", "ephemeral-storage"].map { name -> JSON in
            [
                "name": .string(name),
                "valueFrom": ["resourceFieldRef": ["resource": .string("limits.\(name)")]],
            ]
        }
        let container: JSON = [
            "name": "web", "image": "busybox", "env": .array(env),
            "resources": ["limits": ["cpu": "0"]],
        ]
        let world = start(makePod(spec: ["containers": [container], "resources": whole]))
        #expect(world.created.last?.environment.suffix(3).map(\.value) == values)
    }

    @Test(arguments: [
        (
            "ClusterFirst", false, ["10.0.0.1"],
            ["default.svc.cluster.local", "svc.cluster.local", "cluster.local", "example.org"],
            ["ndots:5"]
        ),
        ("ClusterFirst", true, ["192.0.2.1"], ["example.org"], ["timeout:1"]),
        (
            "ClusterFirstWithHostNet", true, ["10.0.0.1"],
            ["default.svc.cluster.local", "svc.cluster.local", "cluster.local", "example.org"],
            ["ndots:5"]
        ),
        ("Default", false, ["192.0.2.1"], ["example.org"], ["timeout:1"]),
        ("None", false, [], [], []),
    ])
    func theDNSPolicyDecidesAboutResolvConf(
        policy: String, hostNetwork: Bool, servers: [String], searches: [String],
        options: [String]
    ) {
        let world = World {
            $0.resolver = DNSConfiguration(
                servers: ["192.0.2.1"], searches: ["example.org"], options: ["timeout:1"])
        }
        _ = start(
            makePod(spec: ["dnsPolicy": .string(policy), "hostNetwork": .bool(hostNetwork)]),
            world)
        let expected = DNSConfiguration(servers: servers, searches: searches, options: options)
        #expect(world.sandboxes.last?.dns == expected)
    }

    @Test func thePodsThatFollowHaveTheMachinesNewResolver() {
        let world = World { $0.resolver = DNSConfiguration(servers: ["192.0.2.1"]) }
        var facts = MachineFacts(
            cpuMilli: 2_000, memoryBytes: 8 << 30, ephemeralStorageBytes: 100 << 30)
        facts.resolver = DNSConfiguration(servers: ["192.0.2.2"])
        world.send(.machine(facts))
        _ = start(makePod(spec: ["dnsPolicy": "Default"]), world)
        #expect(world.sandboxes.last?.dns?.servers == ["192.0.2.2"])
    }

    @Test func aPodsOwnDNSConfigurationIsAdded() {
        let world = start(
            makePod(spec: [
                "dnsPolicy": "None",
                "dnsConfig": [
                    "nameservers": ["1.2.3.4"],
                    "searches": ["ns1.svc.cluster.local", "my.dns.search.suffix"],
                    "options": [
                        ["name": "ndots", "value": "2"], ["name": "edns0"],
                        ["name": "rotate", "value": ""],
                    ],
                ],
            ]))
        #expect(
            world.sandboxes.last?.dns
                == DNSConfiguration(
                    servers: ["1.2.3.4"],
                    searches: ["ns1.svc.cluster.local", "my.dns.search.suffix"],
                    options: ["ndots:2", "edns0", "rotate"]))
    }

    @Test func theMachinesPortsLeadToContainersAndSidecars() {
        func container(_ name: String, port: Int64, more: JSON = [:]) -> JSON {
            var container = more
            container["name"] = .string(name)
            container["image"] = "busybox"
            container["ports"] = [["containerPort": 80, "hostPort": .integer(port)]]
            return container
        }
        let world = start(
            makePod(spec: [
                "initContainers": [
                    container("first", port: 8_001),
                    container("proxy", port: 8_002, more: ["restartPolicy": "Always"]),
                ],
                "containers": [container("web", port: 8_003)],
            ]))
        #expect(world.sandboxes.last?.portMappings.map(\.hostPort) == [8_003, 8_002])
    }

    @Test func whatDoesNotFitIntoResolvConfIsTold() {
        let long = String(repeating: "a", count: 254)
        let world = start(
            makePod(spec: [
                "dnsPolicy": "None",
                "dnsConfig": [
                    "nameservers": ["192.0.2.1", "192.0.2.2", "192.0.2.3", "192.0.2.4"],
                    "searches": ["one.example", .string(long), "two.example"],
                ],
            ]))
        let servers = ["192.0.2.1", "192.0.2.2", "192.0.2.3"]
        #expect(world.sandboxes.last?.dns?.servers == servers)
        #expect(world.sandboxes.last?.dns?.searches == ["one.example", "two.example"])
        let told = world.events.filter { $0.reason == "DNSConfigForming" }.map(\.message)
        #expect(
            told == [
                "Nameserver limits were exceeded, some nameservers have been omitted, the applied "
                    + "nameserver line is: 192.0.2.1 192.0.2.2 192.0.2.3",
                "Search Line limits were exceeded, some search paths have been omitted, the "
                    + "applied search line is: one.example two.example",
            ])
    }

    @Test func theEnvironmentHoldsServicesReferencesAndExpansions() {
        let world = World()
        world.put(.configMaps, "settings", ["mode": "fast", "level": "3"], kind: "ConfigMap")
        world.put(.secrets, "keys", ["token": "czNjcjN0"], kind: "Secret")
        let env: JSON = [
            ["name": "A", "value": "one"], ["name": "B", "value": "$(A)-two $(NONE) $$(A)"],
            ["name": "NAME", "valueFrom": ["fieldRef": ["fieldPath": "metadata.name"]]],
            ["name": "IP", "valueFrom": ["fieldRef": ["fieldPath": "status.podIP"]]],
            [
                "name": "MODE",
                "valueFrom": ["configMapKeyRef": ["name": "settings", "key": "mode"]],
            ],
            ["name": "TOKEN", "valueFrom": ["secretKeyRef": ["name": "keys", "key": "token"]]],
            [
                "name": "CPU",
                "valueFrom": ["resourceFieldRef": ["resource": "limits.cpu", "divisor": "1m"]],
            ],
            [
                "name": "HUGE",
                "valueFrom": ["resourceFieldRef": ["resource": "limits.hugepages-2Mi"]],
            ],
            ["name": "API", "value": "$(KUBERNETES_SERVICE_HOST):$(KUBERNETES_SERVICE_PORT)"],
        ]
        _ = start(
            makePod(spec: [
                "containers": [
                    [
                        "name": "web", "image": "busybox", "env": env, "args": ["$(B)"],
                        "envFrom": [["prefix": "S_", "configMapRef": ["name": "settings"]]],
                        "resources": ["limits": ["cpu": "250m", "memory": "64Mi"]],
                    ]
                ]
            ]), world)
        let config = world.created.last
        var values: [String: String] = [:]
        for variable in config?.environment ?? [] { values[variable.name] = variable.value }
        let expected = [
            "HOSTNAME": "web", "A": "one", "B": "one-two $(NONE) $(A)", "NAME": "web",
            "IP": "10.244.1.5", "MODE": "fast", "TOKEN": "s3cr3t", "CPU": "250",
            "HUGE": "0",
            "API": "10.0.0.1:443", "S_mode": "fast", "S_level": "3",
            "KUBERNETES_SERVICE_HOST": "10.0.0.1", "KUBERNETES_SERVICE_PORT": "443",
            "KUBERNETES_SERVICE_PORT_HTTPS": "443", "KUBERNETES_PORT": "tcp://10.0.0.1:443",
            "KUBERNETES_PORT_443_TCP": "tcp://10.0.0.1:443",
            "KUBERNETES_PORT_443_TCP_PROTO": "tcp", "KUBERNETES_PORT_443_TCP_PORT": "443",
            "KUBERNETES_PORT_443_TCP_ADDR": "10.0.0.1",
        ]
        #expect(values == expected)
        #expect(config?.args == ["one-two $(NONE) $(A)"])
        #expect(config?.resources.cpuQuota == 25_000)
        #expect(config?.resources.cpuShares == 256)
        #expect(config?.resources.memoryLimitBytes == 64 << 20)
    }

    @Test func aSecretThatIsNoTextReachesTheProcessAsItIs() {
        let world = World()
        world.put(.secrets, "keys", ["raw": "gP8="], kind: "Secret")
        let source: JSON = ["secretKeyRef": ["name": "keys", "key": "raw"]]
        let container: JSON = [
            "name": "web", "image": "busybox",
            "env": [["name": "RAW", "valueFrom": source], ["name": "SUM", "value": "<$(RAW)>"]],
            "envFrom": [["secretRef": ["name": "keys"]]],
        ]
        _ = start(makePod(spec: ["containers": [container]]), world)
        let environment = world.created.last?.environment ?? []
        let raw = environment.filter { $0.name.lowercased() == "raw" }
        #expect(raw.map(\.bytes) == [[0x80, 0xFF], [0x80, 0xFF]])
        #expect(environment.first { $0.name == "SUM" }?.bytes == [0x3C, 0x80, 0xFF, 0x3E])
    }

    /// Each variable is the one before, ten times.
    @Test func variablesThatGrowWithoutEndAreRefused() {
        let world = World()
        let env = (1...30).map { number -> JSON in
            let value = String(repeating: "$(V\(number - 1))", count: 10)
            return ["name": .string("V\(number)"), "value": .string(value)]
        }
        _ = start(
            makePod(spec: [
                "containers": [["name": "web", "image": "busybox", "env": .array(env)]]
            ]), world)
        let waiting = world.status(of: "web", in: "web")?["state"]?["waiting"]
        #expect(waiting?["reason"] == "CreateContainerConfigError")
        #expect(waiting?["message"] == "argument list too long")
    }

    @Test func aMissingConfigMapVariableShowsItsErrorUntilTheMapAppears() {
        let world = World()
        let reference: JSON = ["configMapKeyRef": ["name": "late", "key": "x"]]
        _ = start(
            makePod(spec: [
                "containers": [
                    [
                        "name": "web", "image": "busybox",
                        "env": [["name": "X", "valueFrom": reference]],
                    ]
                ]
            ]), world)
        let waiting = world.status(of: "web", in: "web")?["state"]?["waiting"]
        #expect(waiting?["reason"] == "CreateContainerConfigError")
        #expect(waiting?["message"] == "configmap \"late\" not found")
        world.put(.configMaps, "late", ["x": "1"], kind: "ConfigMap")
        world.run(for: .milliseconds(200))
        #expect(world.pod("web")?.isReady == true)
    }

    @Test func aMissingConfigMapVolumeHoldsTheSandboxBackUntilTheMapAppears() {
        let world = World()
        _ = start(
            makePod(spec: [
                "volumes": [["name": "conf", "configMap": ["name": "late"]]],
                "containers": [
                    [
                        "name": "web", "image": "busybox",
                        "volumeMounts": [["name": "conf", "mountPath": "/conf"]],
                    ]
                ],
            ]), world)
        #expect(!world.runtime.trace.contains("runSandbox 0"))
        let text = "MountVolume.SetUp failed for volume \"conf\" : configmap \"late\" not found"
        #expect(world.events.contains { $0 == ("FailedMount", text) })
        world.put(.configMaps, "late", ["x": "1"], kind: "ConfigMap")
        world.run(for: .milliseconds(200))
        #expect(world.pod("web")?.isReady == true)
        let file = "\(world.configuration.podRoot)/uid-web/volumes/"
            + "kubernetes.io~configmap/conf/x"
        #expect(world.runtime.files[file] == Array("1".utf8))
        world.put(.configMaps, "late", ["x": "2"], kind: "ConfigMap")
        world.run(for: .milliseconds(200))
        #expect(world.runtime.files[file] == Array("2".utf8))
    }

    @Test func theServiceAccountVolumeHoldsTokenAuthorityAndNamespace() {
        let world = World()
        world.put(.configMaps, "kube-root-ca.crt", ["ca.crt": "PEM"], kind: "ConfigMap")
        let authority: JSON = ["key": "ca.crt", "path": "ca.crt"]
        let namespace: JSON = [
            "path": "namespace", "fieldRef": ["fieldPath": "metadata.namespace"],
        ]
        let sources: JSON = [
            ["serviceAccountToken": ["path": "token", "expirationSeconds": 3_607]],
            ["configMap": ["name": "kube-root-ca.crt", "items": [authority]]],
            ["downwardAPI": ["items": [namespace]]],
        ]
        _ = start(
            makePod(spec: [
                "volumes": [["name": "api", "projected": ["sources": sources]]],
                "containers": [
                    [
                        "name": "web", "image": "busybox",
                        "volumeMounts": [["name": "api", "mountPath": "/api"]],
                    ]
                ],
            ]), world)
        let folder = "\(world.configuration.podRoot)/uid-web/volumes/kubernetes.io~projected/api"
        #expect(world.runtime.files["\(folder)/token"] == Array("token of default".utf8))
        #expect(world.runtime.files["\(folder)/ca.crt"] == Array("PEM".utf8))
        #expect(world.runtime.files["\(folder)/namespace"] == Array("default".utf8))
        // One at the start, and one each time when 80 % of the life of the last are over.
        world.run(for: .seconds(3 * 3_607))
        #expect(world.tokenRequests == 4)
        // Tokens of the authority before are good no longer.
        world.put(.configMaps, "kube-root-ca.crt", ["ca.crt": "NEW"], kind: "ConfigMap")
        world.run(for: .milliseconds(200))
        #expect(world.tokenRequests == 5)
        // Nor are those of an account that was recreated; its other changes do not matter.
        let account = ObjectKey(.serviceAccounts, namespace: "default", name: "default")
        let versions: [(metadata: JSON?, requests: Int)] = [
            (["uid": "1"], 6), (["uid": "1", "labels": ["a": "b"]], 6), (.none, 6),
            (["uid": "2"], 7),
        ]
        for (metadata, requests) in versions {
            world.put(account, metadata.map { ["metadata": $0] })
            world.run(for: .milliseconds(200))
            #expect(world.tokenRequests == requests)
        }
    }

    @Test func aTokenIsRenewedInTimeWhateverTheClockSaidWhenItCame() {
        let world = World()
        world.clockLag = .minutes(365 * 24 * 60)
        let source: JSON = ["serviceAccountToken": ["path": "token", "expirationSeconds": 3_600]]
        _ = start(
            makePod(spec: [
                "volumes": [["name": "api", "projected": ["sources": [source]]]],
                "containers": [
                    [
                        "name": "web", "image": "busybox",
                        "volumeMounts": [["name": "api", "mountPath": "/api"]],
                    ]
                ],
            ]), world)
        world.run(for: .seconds(3_600))
        #expect(world.tokenRequests == 2)
    }
}
