import AddOns
import JSON
import Testing

@Suite struct AddOnTests {
    private static let maps = "/api/v1/namespaces/default/configmaps"
    private var cluster: AddOnCluster

    init() throws { cluster = try AddOnCluster() }

    private func map(_ name: JSON, _ value: JSON = "1") -> JSON {
        ["apiVersion": "v1", "kind": "ConfigMap", "metadata": ["name": name], "data": ["k": value]]
    }

    private mutating func value(_ name: String) throws -> String? {
        try cluster.get("\(Self.maps)/\(name)")?["data"]?["k"]?.string
    }

    /// Replaces the directory of a node with one file, and waits.
    private mutating func put(_ file: AddOnFile, on node: String = "a") throws {
        try cluster.show(["f.yaml": file], on: node)
        try cluster.run()
    }

    private mutating func expectQuiet(sourceLocation: SourceLocation = #_sourceLocation) throws {
        _ = cluster.takeRequests()
        try cluster.run(seconds: 20)
        #expect(cluster.takeRequests() == [], sourceLocation: sourceLocation)
    }

    @Test mutating func `objects are applied once, and again when edited or deleted`() throws {
        try put(cluster.file("f.yaml", map("x"), map("y")))
        #expect(cluster.takeRequests() == ["PATCH podmesh-addon-f.yaml", "PATCH x", "PATCH y"])
        try cluster.patch("\(Self.maps)/x", ["data": ["k": "edited", "own": "kept"]])
        try cluster.delete("\(Self.maps)/y")
        try cluster.run(seconds: 1)
        #expect(try cluster.get("\(Self.maps)/x")?["data"] == ["k": "1", "own": "kept"])
        #expect(try value("y") == "1")
        try expectQuiet()
        #expect(try cluster.events() == [])
    }

    @Test mutating func `what is removed from a file is deleted, also across a restart`() throws {
        try put(cluster.file("f.yaml", map("x"), map("y"), map("z")))
        try cluster.delete("\(Self.maps)/z")
        try cluster.create(Self.maps, map("z", "the user's"))
        cluster.start("a")
        try cluster.show(["f.yaml": .unread])
        try cluster.run()
        try put(cluster.file("f.yaml", map("x", "2")))
        #expect(try [value("x"), value("y"), value("z")] == ["2", nil, "the user's"])
        try expectQuiet()
    }

    @Test mutating func `a deleted file leaves its objects, and a renamed one keeps them`() throws {
        try put(cluster.file("f.yaml", map("x"), map("y")))
        try cluster.show([:])
        try cluster.run()
        #expect(try value("y") == "1")
        for file in try [
            cluster.file("G 1.yml", map("x"), map("y")), cluster.file("G 1.yml", map("x")),
        ] {
            try cluster.show(["G 1.yml": file])
            try cluster.run()
        }
        #expect(try [value("x"), value("y")] == ["1", nil])
        #expect(try cluster.events() == [])
    }

    @Test mutating func `an object that moves to another file is not recreated`() throws {
        try put(cluster.file("f.yaml", map("x"), map("y")))
        try cluster.show([
            "f.yaml": cluster.file("f.yaml", map("x")), "g.yaml": cluster.file("g.yaml", map("y")),
        ])
        try cluster.run()
        #expect(!cluster.takeRequests().contains("DELETE y"))
        #expect(try cluster.events() == [])
    }

    @Test mutating func `k3s' Helm objects get an Event that says what to use`() throws {
        var chart = map("traefik")
        chart["apiVersion"] = "helm.cattle.io/v1"
        chart["kind"] = "HelmChartConfig"
        try put(cluster.file("f.yaml", chart))
        #expect(try cluster.events().joined().contains("set traefik.image, traefik.arguments"))
    }

    @Test mutating func `a file with an error deletes nothing, and Events say why`() throws {
        try put(cluster.file("f.yaml", map("x"), map("y")))
        try put(.rejected("/addons/f.yaml:3: bad"))
        var typo = map("y")
        typo["kind"] = "ConfigMab"
        try put(cluster.file("f.yaml", map("x"), typo, map("x", "2")))
        #expect(try [value("x"), value("y")] == ["1", "1"])
        #expect(
            try cluster.events()
                == [
                    "/addons/f.yaml: configmaps/default/y is not deleted until the rest of the "
                        + "file is applied",
                    "/addons/f.yaml:2: ConfigMab y: the cluster has no such kind in v1; correct "
                        + "it, or add its CRD",
                    "/addons/f.yaml:3: ConfigMap x: the file has this object twice; remove one",
                    "/addons/f.yaml:3: bad; nothing of this file is applied or deleted",
                ].map { "node a: " + $0 })
        try expectQuiet()
    }

    @Test mutating func `a Secret is repaired, and its data reaches no message`() throws {
        func secret(_ name: JSON, _ value: JSON) -> JSON {
            [
                "apiVersion": "v1", "kind": "Secret", "metadata": ["name": name],
                "stringData": ["k": value],
            ]
        }
        try put(cluster.file("f.yaml", secret("good", "a"), secret("bad", 424_242)))
        let path = "/api/v1/namespaces/default/secrets/good"
        try cluster.patch(path, ["data": ["k": "Yg=="]])
        try cluster.run(seconds: 1)
        #expect(try cluster.get(path)?["data"] == ["k": "YQ=="])
        let messages = try cluster.events() + cluster.warnings
        #expect(messages.count == 2)
        for message in messages {
            #expect(message.contains("f.yaml:2: Secret bad: rejected") && !message.contains("4242"))
        }
    }

    @Test mutating func `a custom resource may precede its CRD and its Namespace`() throws {
        let crd: JSON = [
            "apiVersion": "apiextensions.k8s.io/v1", "kind": "CustomResourceDefinition",
            "metadata": ["name": "things.example.com"],
            "spec": [
                "group": "example.com", "scope": "Namespaced",
                "names": ["plural": "things", "kind": "Thing"],
                "versions": [
                    [
                        "name": "v1", "served": true, "storage": true,
                        "schema": ["openAPIV3Schema": ["type": "object"]],
                    ]
                ],
            ],
        ]
        let space: JSON = ["apiVersion": "v1", "kind": "Namespace", "metadata": ["name": "ns"]]
        let thing: JSON = [
            "apiVersion": "example.com/v1", "kind": "Thing",
            "metadata": [
                "name": "t", "namespace": "ns", "uid": "exported", "resourceVersion": "7",
            ],
        ]
        let role: JSON = [
            "apiVersion": "rbac.authorization.k8s.io/v1", "kind": "ClusterRole",
            "metadata": ["name": "a:b ?é", "namespace": "ns", "annotations": nil],
        ]
        let path = "/apis/example.com/v1/namespaces/ns/things/t"
        try put(cluster.file("f.yaml", thing, role, crd, space))
        #expect(try cluster.get(path)?["kind"] == "Thing")
        try expectQuiet()
        try put(cluster.file("f.yaml", crd, space))
        #expect(try cluster.get(path)?["kind"]?.string == nil)
        #expect(try cluster.events() == [])
    }

    @Test mutating func `of files with one name the last changed wins, and others warn`() throws {
        try cluster.show(["f.yaml": cluster.file("f.yaml", map("x"))], on: "b")
        try put(cluster.file("f.yaml", map("x")))
        try expectQuiet()
        #expect(try cluster.events() == [])
        try put(cluster.file("f.yaml", map("x", "2")), on: "b")
        #expect(try value("x") == "2")
        #expect(
            try cluster.events() == [
                "node a: /addons/f.yaml: not applied, because the file of this name on node b "
                    + "differs and is newer; make them equal, or touch this one to apply it"
            ])
        try expectQuiet()
        try cluster.show([:], on: "b")
        try cluster.run()
        #expect(try value("x") == "1")
    }

    @Test mutating func `of two files with one object the last changed wins`() throws {
        let older = try cluster.file("g.yaml", map("x"))
        try cluster.show(["g.yaml": older], on: "b")
        try put(cluster.file("f.yaml", map("x", "2")))
        #expect(try value("x") == "2")
        #expect(try cluster.events().map { $0.contains("f.yaml on node a has it too") } == [true])
        try expectQuiet()
        // The other file still wants it.
        try put(cluster.file("f.yaml"))
        #expect(try value("x") == "1" && !cluster.takeRequests().contains("DELETE x"))
    }

    @Test mutating func `repairs slow down against a controller, with an Event`() throws {
        try put(cluster.file("f.yaml", map("x")))
        _ = cluster.takeRequests()
        for _ in 0..<60 {
            try cluster.patch("\(Self.maps)/x", ["data": ["k": "theirs"]])
            try cluster.run(seconds: 1)
        }
        #expect(cluster.takeRequests().count { $0 == "PATCH x" } == 9)
        #expect(try cluster.events().map { $0.contains("keeps changing it") } == [true])
    }

    @Test mutating func `a file of rejected objects makes few requests and Events`() throws {
        let bad = (0..<8).map { (object: map(.string("BAD\($0)")), line: Int?.some($0)) }
        try put(.read(AddOn(name: "f.yaml", origin: "f", rank: [1], manifests: bad)))
        try cluster.run(seconds: 60)
        #expect(cluster.takeRequests().count { $0 == "PATCH BAD0" } < 10)
        #expect(try cluster.events().count == 5)
    }
}
