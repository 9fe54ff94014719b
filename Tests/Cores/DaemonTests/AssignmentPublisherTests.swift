import Base
import Daemon
import Gossip
import JSON
import Objects
import Testing

@Suite struct AssignmentPublisherTests {
    // MARK: Documents

    private static func pod(
        _ name: String, labels: JSON = ["app": "web"], spec: JSON = [:], status: JSON = [:],
        isReady: Bool = true
    ) -> (ObjectKey, JSON) {
        var document: JSON = [
            "metadata": [
                "name": .string(name), "namespace": "default", "uid": .string("uid-\(name)"),
                "labels": labels,
            ],
            "spec": ["nodeName": "machine-1"],
            "status": [
                "phase": "Running", "podIPs": [["ip": "10.244.1.5"]],
                "conditions": [["type": "Ready", "status": isReady ? "True" : "False"]],
            ],
        ]
        for (member, value) in spec.object ?? [:] { document["spec"]?[member] = value }
        for (member, value) in status.object ?? [:] { document["status"]?[member] = value }
        return (ObjectKey(.pods, namespace: "default", name: name), document)
    }

    private static func service(_ name: String, _ spec: JSON) -> (ObjectKey, JSON) {
        (
            ObjectKey(.services, namespace: "default", name: name),
            ["metadata": ["name": .string(name), "namespace": "default"], "spec": spec]
        )
    }

    private static let web = service("web", ["clusterIP": "10.96.0.10", "selector": ["app": "web"]])

    private static func assignment(
        _ name: String, services: [String] = [], change: (inout PodAssignment) -> Void = { _ in }
    ) throws -> AssignmentValue {
        var pod = PodAssignment(
            uid: "uid-\(name)", node: try #require(MachineName("machine-1")),
            addresses: ["10.244.1.5"], isReady: true, services: services)
        change(&pod)
        return .pod(pod)
    }

    private func row(_ key: AssignmentKey, _ revision: UInt64, _ value: AssignmentValue)
        -> AssignmentEntry
    {
        AssignmentEntry(key: key, revision: revision, value: value)
    }

    // MARK: Pods

    @Test func `a bound Pod's row has its addresses, name, ports and readiness`() throws {
        var publisher = AssignmentPublisher()
        let (key, document) = Self.pod(
            "a",
            spec: [
                "hostname": "busybox-2", "subdomain": "default-subdomain",
                "containers": [
                    [
                        "name": "one",
                        "ports": [
                            ["name": "http", "containerPort": 8_080],
                            ["containerPort": 9_999],
                            ["name": "dns", "containerPort": 53, "protocol": "UDP"],
                            ["name": "bad", "containerPort": 70_000],
                        ],
                    ],
                    ["name": "two", "ports": [["name": "admin", "containerPort": 81]]],
                ],
                "initContainers": [
                    ["name": "once", "ports": [["name": "early", "containerPort": 82]]],
                    [
                        "name": "beside", "restartPolicy": "Always",
                        "ports": [["name": "mesh", "containerPort": 83]],
                    ],
                ],
            ])
        let value = try Self.assignment("a") { pod in
            pod.hostname = "busybox-2"
            pod.subdomain = "default-subdomain"
            pod.ports = [
                AssignmentPort(name: "http", number: 8_080),
                AssignmentPort(name: "dns", number: 53, protocol: .udp),
                AssignmentPort(name: "admin", number: 81),
                AssignmentPort(name: "mesh", number: 83),
            ]
        }
        let rows = publisher.update(key, document, revision: 7)
        #expect(rows == [row(.pod("default", "a"), 7, value)])
    }

    private static let absent: [(String, JSON, JSON)] = [
        ("not bound", ["nodeName": ""], [:]),
        ("bound to what is no machine", ["nodeName": "Not A Name"], [:]),
        ("succeeded", [:], ["phase": "Succeeded"]),
        ("failed", [:], ["phase": "Failed"]),
    ]

    @Test("a Pod that runs nowhere has no row", arguments: absent.indices)
    func absentPods(_ index: Int) {
        var publisher = AssignmentPublisher()
        let (_, spec, status) = Self.absent[index]
        let (key, document) = Self.pod("a", spec: spec, status: status)
        #expect(publisher.update(key, document, revision: 1) == [])
        _ = publisher.update(key, Self.pod("a").1, revision: 2)
        let rows = publisher.update(key, document, revision: 3)
        #expect(rows == [row(.pod("default", "a"), 3, .tombstone)])
    }

    @Test func `a deleted Pod's row is a tombstone`() {
        var publisher = AssignmentPublisher()
        let (key, document) = Self.pod("a")
        _ = publisher.update(key, document, revision: 1)
        let rows = publisher.update(key, nil, revision: 2)
        #expect(rows == [row(.pod("default", "a"), 2, .tombstone)])
        #expect(publisher.entries(revision: 2) == [])
    }

    @Test func `a Pod that is being deleted may be ready still`() throws {
        var publisher = AssignmentPublisher()
        var (key, document) = Self.pod("a")
        document["metadata"]?["deletionTimestamp"] = "2026-11-21T06:25:00Z"
        let rows = publisher.update(key, document, revision: 1)
        let value = try Self.assignment("a") { $0.isTerminating = true }
        #expect(rows == [row(.pod("default", "a"), 1, value)])
    }

    // MARK: Selection

    @Test func `a Pod names the Services that select it, in order`() throws {
        var publisher = AssignmentPublisher()
        for (name, selector) in [
            ("zebra", ["app": "web"]), ("apple", ["app": "web"]), ("other", ["app": "db"]),
            ("both", ["app": "web", "tier": "front"]), ("none", [:]),
        ] as [(String, JSON)] {
            let (key, document) = Self.service(name, ["selector": selector])
            _ = publisher.update(key, document, revision: 1)
        }
        let elsewhere = ObjectKey(.services, namespace: "other", name: "web")
        _ = publisher.update(elsewhere, ["spec": ["selector": ["app": "web"]]], revision: 1)
        let (key, document) = Self.pod("a")
        let rows = publisher.update(key, document, revision: 2)
        let value = try Self.assignment("a", services: ["apple", "zebra"])
        #expect(rows == [row(.pod("default", "a"), 2, value)])
    }

    @Test func `a Service that comes, changes its selector or goes renews the Pods' rows`() throws {
        var publisher = AssignmentPublisher()
        for name in ["b", "a"] {
            let (key, document) = Self.pod(name)
            _ = publisher.update(key, document, revision: 1)
        }
        let (key, document) = Self.web
        let value = AssignmentValue.service(ServiceAssignment(clusterIP: "10.96.0.10"))
        let added = publisher.update(key, document, revision: 2)
        #expect(
            added == [
                row(.service("default", "web"), 2, value),
                row(.pod("default", "a"), 2, try Self.assignment("a", services: ["web"])),
                row(.pod("default", "b"), 2, try Self.assignment("b", services: ["web"])),
            ])
        var other = document
        other["spec"]?["selector"] = ["app": "db"]
        let changed = publisher.update(key, other, revision: 3)
        #expect(
            changed == [
                row(.service("default", "web"), 3, value),
                row(.pod("default", "a"), 3, try Self.assignment("a")),
                row(.pod("default", "b"), 3, try Self.assignment("b")),
            ])
        _ = publisher.update(key, document, revision: 4)
        let removed = publisher.update(key, nil, revision: 5)
        #expect(
            removed == [
                row(.service("default", "web"), 5, .tombstone),
                row(.pod("default", "a"), 5, try Self.assignment("a")),
                row(.pod("default", "b"), 5, try Self.assignment("b")),
            ])
    }

    @Test func `a Service renews the rows of no Pods but those it selects or did`() throws {
        var publisher = AssignmentPublisher()
        for (key, document) in [
            Self.pod("a"), Self.pod("b", labels: ["app": "db"]),
            Self.service("zebra", ["selector": ["app": "web"]]),
        ] {
            _ = publisher.update(key, document, revision: 1)
        }
        let (key, document) = Self.web
        let rows = publisher.update(key, document, revision: 2)
        #expect(rows.map(\.key) == [.service("default", "web"), .pod("default", "a")])
        #expect(rows.last?.pod?.services == ["web", "zebra"])
        #expect(publisher.update(key, document, revision: 3).count == 1)
    }

    @Test func `a Service with very many endpoints written by hand takes no longer than others`() {
        var publisher = AssignmentPublisher()
        publisher.rowBytesMax = 1_000
        let (key, document) = Self.service("s", [:])
        _ = publisher.update(key, document, revision: 1)
        let endpoints: JSON = [
            "endpoints": .array(
                Array(repeating: ["addresses": ["192.0.2.1"]], count: 600))
        ]
        var rows: [AssignmentEntry] = []
        for number in 0..<20 {
            let (key, slice) = Self.slice("s-\(number)", of: "s", endpoints)
            rows = publisher.update(key, slice, revision: 2)
        }
        // As many as its row has room for.
        let size = rows.last.map(GossipCodec.encodedSize) ?? 0
        #expect((500...1_000).contains(size))
        let kept = rows.last?.service?.manualEndpoints.count ?? 0
        #expect(rows.last.map(publisher.omittedEndpoints) == 12_000 - kept)
    }

    @Test func `a Service that changes in other ways renews its own row only`() {
        var publisher = AssignmentPublisher()
        let (podKey, pod) = Self.pod("a")
        _ = publisher.update(podKey, pod, revision: 1)
        var (key, document) = Self.web
        _ = publisher.update(key, document, revision: 2)
        document["spec"]?["publishNotReadyAddresses"] = true
        let value = ServiceAssignment(clusterIP: "10.96.0.10", publishNotReadyAddresses: true)
        let rows = publisher.update(key, document, revision: 3)
        #expect(rows == [row(.service("default", "web"), 3, .service(value))])
    }

    // MARK: Services

    private static let services: [(String, JSON, ServiceAssignment)] = [
        ("headless", ["clusterIP": "None"], ServiceAssignment()),
        (
            "alias", ["type": "ExternalName", "externalName": "www.example.com"],
            ServiceAssignment(externalName: "www.example.com")
        ),
        ("a name of no ExternalName", ["externalName": "www.example.com"], ServiceAssignment()),
        (
            "affinity by default", ["sessionAffinity": "ClientIP"],
            ServiceAssignment(clientIPAffinitySeconds: 10_800)
        ),
        (
            "affinity",
            [
                "sessionAffinity": "ClientIP",
                "sessionAffinityConfig": ["clientIP": ["timeoutSeconds": 60]],
            ],
            ServiceAssignment(clientIPAffinitySeconds: 60)
        ),
        (
            "ports",
            [
                "ports": [
                    ["port": 80], ["name": "s", "port": 81, "targetPort": "named"],
                    ["name": "u", "port": 53, "targetPort": 5_353, "protocol": "UDP"],
                    ["port": 70_000], ["port": 80, "protocol": "ICMP"],
                ]
            ],
            ServiceAssignment(ports: [
                .init(name: "", port: 80),
                .init(name: "s", port: 81, targetPort: .name("named")),
                .init(name: "u", port: 53, targetPort: .number(5_353), protocol: .udp),
            ])
        ),
        (
            "policies",
            [
                "internalTrafficPolicy": "Local", "externalTrafficPolicy": "Local",
                "trafficDistribution": "PreferSameNode", "healthCheckNodePort": 30_100,
            ],
            ServiceAssignment(
                keepsInternalTraffic: true, keepsExternalTraffic: true, healthCheckPort: 30_100,
                distribution: .sameNode)
        ),
        (
            "the same zone", ["trafficDistribution": "PreferSameZone"],
            ServiceAssignment(distribution: .sameZone)
        ),
        (
            "the same zone by its old name", ["trafficDistribution": "PreferClose"],
            ServiceAssignment(distribution: .sameZone)
        ),
        (
            "outside addresses",
            ["externalIPs": ["192.0.2.1", "::1"], "loadBalancerSourceRanges": ["10.0.0.0/8"]],
            ServiceAssignment(externalAddresses: .init(fixed: ["192.0.2.1"]))
        ),
    ]

    @Test("a Service's row says what DNS and the proxy need", arguments: services.indices)
    func serviceRows(_ index: Int) {
        var publisher = AssignmentPublisher()
        let (title, spec, expected) = Self.services[index]
        let (key, document) = Self.service("s", spec)
        let rows = publisher.update(key, document, revision: 5)
        #expect(rows == [row(.service("default", "s"), 5, .service(expected))], "\(title)")
    }

    @Test func `load balancers that pass packets on as they came have addresses of the Service`() {
        var publisher = AssignmentPublisher()
        var (key, document) = Self.service("s", ["loadBalancerSourceRanges": ["10.0.0.0/8"]])
        document["status"] = [
            "loadBalancer": [
                "ingress": [
                    ["ip": "192.0.2.1"], ["ip": "192.0.2.2", "ipMode": "VIP"],
                    ["ip": "192.0.2.3", "ipMode": "Proxy"], ["hostname": "example.com"],
                ]
            ]
        ]
        let value = ServiceAssignment(
            externalAddresses: .init(
                balanced: ["192.0.2.1", "192.0.2.2"], sourceRanges: ["10.0.0.0/8"]))
        let rows = publisher.update(key, document, revision: 5)
        #expect(rows == [row(.service("default", "s"), 5, .service(value))])
    }

    @Test(
        "only service-proxy-name leaves a Service to another proxy, and DNS as it is",
        arguments: ["service-proxy-name", "headless"])
    func otherProxy(_ label: String) {
        var publisher = AssignmentPublisher()
        var (key, document) = Self.service("s", ["clusterIP": "10.96.0.10"])
        document["metadata"]?["labels"] = .object(["service.kubernetes.io/\(label)": ""])
        let value = ServiceAssignment(clusterIP: "10.96.0.10", isProxied: label == "headless")
        let rows = publisher.update(key, document, revision: 5)
        #expect(rows == [row(.service("default", "s"), 5, .service(value))])
    }

    // MARK: Endpoints written by hand

    @Test(arguments: [("10.96.0.10", 0), ("None", 1)])
    func `a slice with the headless label serves only DNS`(address: String, count: Int) {
        var publisher = AssignmentPublisher()
        let (key, document) = Self.service("s", ["clusterIP": .string(address)])
        _ = publisher.update(key, document, revision: 1)
        let labels: JSON = ["kubernetes.io/service-name": "s", "service.kubernetes.io/headless": ""]
        let rows = publisher.update(
            ObjectKey(.endpointSlices, namespace: "default", name: "s"),
            [
                "metadata": ["labels": labels], "addressType": "IPv4",
                "endpoints": [["addresses": ["192.0.2.1"]]],
            ], revision: 2)
        #expect(rows.map { $0.service?.manualEndpoints.count } == [count])
        #expect(rows.map(publisher.omittedEndpoints) == [0])
    }

    private static func slice(
        _ name: String, of service: String = "kubernetes", _ members: JSON
    ) -> (ObjectKey, JSON) {
        var document = members
        document["metadata"] = ["labels": ["kubernetes.io/service-name": .string(service)]]
        if document["addressType"] == nil { document["addressType"] = "IPv4" }
        return (ObjectKey(.endpointSlices, namespace: "default", name: name), document)
    }

    private static let slices = [
        slice(
            "b",
            [
                "endpoints": [
                    ["addresses": ["192.0.2.1"], "hostname": "one", "nodeName": "machine-1"],
                    ["addresses": ["192.0.2.2"], "conditions": ["ready": false]],
                    [
                        "addresses": ["192.0.2.3"],
                        "conditions": ["ready": false, "serving": true, "terminating": true],
                    ],
                    ["addresses": []],
                ],
                "ports": [["name": "https", "port": 6_443], ["port": -1]],
            ]),
        slice(
            "a",
            [
                "endpoints": [
                    [
                        "addresses": ["192.0.2.9"],
                        "hints": ["forNodes": [["name": "n"]], "forZones": [["name": "z"]]],
                    ]
                ]
            ]),
        slice("c", ["addressType": "IPv6", "endpoints": [["addresses": ["2001:db8::1"]]]]),
    ]

    @Test(
        "EndpointSlices that others wrote count for their Service, whichever came first",
        arguments: [true, false])
    func manualEndpoints(_ isServiceFirst: Bool) throws {
        var publisher = AssignmentPublisher()
        let service = Self.service("kubernetes", ["clusterIP": "10.96.0.1"])
        let documents = isServiceFirst ? [service] + Self.slices : Self.slices + [service]
        var rows: [AssignmentEntry] = []
        for (key, document) in documents {
            rows = publisher.update(key, document, revision: 2)
        }
        let ports = [AssignmentPort(name: "https", number: 6_443)]
        let value = ServiceAssignment(
            clusterIP: "10.96.0.1",
            manualEndpoints: [
                .init(address: "192.0.2.9", hints: .init(nodes: ["n"], zones: ["z"])),
                .init(
                    address: "192.0.2.1", hostname: "one", node: MachineName("machine-1"),
                    ports: ports),
                .init(address: "192.0.2.2", isReady: false, ports: ports),
                .init(address: "192.0.2.3", isTerminating: true, ports: ports),
            ])
        #expect(rows == [row(.service("default", "kubernetes"), 2, .service(value))])
    }

    @Test func `an EndpointSlice that moves to another Service changes both`() {
        var publisher = AssignmentPublisher()
        for name in ["one", "two"] {
            let (key, document) = Self.service(name, [:])
            _ = publisher.update(key, document, revision: 1)
        }
        let endpoints: JSON = ["endpoints": [["addresses": ["192.0.2.9"]]]]
        let with = ServiceAssignment(manualEndpoints: [.init(address: "192.0.2.9")])
        let (key, first) = Self.slice("s", of: "one", endpoints)
        let made = publisher.update(key, first, revision: 2)
        #expect(made == [row(.service("default", "one"), 2, .service(with))])
        let moved = publisher.update(key, Self.slice("s", of: "two", endpoints).1, revision: 3)
        #expect(
            moved == [
                row(.service("default", "one"), 3, .service(ServiceAssignment())),
                row(.service("default", "two"), 3, .service(with)),
            ])
        let removed = publisher.update(key, nil, revision: 4)
        #expect(removed == [row(.service("default", "two"), 4, .service(ServiceAssignment()))])
    }

    @Test func `EndpointSlices of selected Pods are not needed`() {
        var publisher = AssignmentPublisher()
        let (key, document) = Self.web
        _ = publisher.update(key, document, revision: 1)
        var (sliceKey, slice) = Self.slice(
            "web-1", of: "web", ["endpoints": [["addresses": ["10.244.1.5"]]]])
        slice["metadata"]?["labels"]?["endpointslice.kubernetes.io/managed-by"] =
            "endpointslice-controller.k8s.io"
        let rows = publisher.update(sliceKey, slice, revision: 2)
        #expect(rows == [])
    }

    // MARK: All rows

    @Test func `a new leader's rows are all of them, in order, as of its revision`() throws {
        var publisher = AssignmentPublisher()
        for (key, document) in [Self.pod("b"), Self.web, Self.pod("a")] {
            _ = publisher.update(key, document, revision: 1)
        }
        #expect(
            publisher.entries(revision: 9) == [
                row(.pod("default", "a"), 9, try Self.assignment("a", services: ["web"])),
                row(.pod("default", "b"), 9, try Self.assignment("b", services: ["web"])),
                row(
                    .service("default", "web"), 9,
                    .service(ServiceAssignment(clusterIP: "10.96.0.10"))),
            ])
    }

    @Test func `documents of other types and odd shapes make no rows and no trouble`() {
        var publisher = AssignmentPublisher()
        let config = ObjectKey(.configMaps, namespace: "default", name: "c")
        let none = publisher.update(config, ["data": [:]], revision: 1)
        #expect(none == [])
        let odd = ObjectKey(.pods, namespace: "default", name: "odd")
        let rows = publisher.update(odd, ["spec": 3, "status": []], revision: 2)
        #expect(rows == [])
    }
}
