import APIServer
import Base
import JSON
import Testing

@Suite("Default classes")
struct DefaultClassTests {
    private let claims = "/api/v1/namespaces/default/persistentvolumeclaims"
    private let ingresses = "/apis/networking.k8s.io/v1/namespaces/default/ingresses"

    private func classes(_ harness: inout VerbsHarness, _ kind: String) throws {
        let paths = [
            "storage": "/apis/storage.k8s.io/v1/storageclasses",
            "ingress": "/apis/networking.k8s.io/v1/ingressclasses",
        ]
        for (name, isDefault) in [("old", true), ("b", true), ("a", true), ("new", false)] {
            if name != "a" { harness.wall = harness.wall + .seconds(1) }
            try harness.expect(
                .post, try #require(paths[kind]),
                [
                    "metadata": [
                        "name": .string(name),
                        "annotations": [
                            "\(kind)class.kubernetes.io/is-default-class":
                                isDefault ? "true" : "false"
                        ],
                    ],
                    "provisioner": "example.com/p", "spec": ["controller": "example.com/c"],
                ], code: 201)
        }
    }

    private func claim(_ name: String, _ fields: JSON = [:]) -> JSON {
        var spec = fields
        spec["accessModes"] = ["ReadWriteOnce"]
        spec["resources"] = ["requests": ["storage": "1Gi"]]
        return ["metadata": ["name": .string(name)], "spec": spec]
    }

    @Test("A claim that names no class gets the newest default one")
    func storage() throws {
        var harness = try VerbsHarness()
        let early = try harness.expect(.post, claims, claim("early"), code: 201)
        #expect(early["spec"]?["storageClassName"] == nil)
        #expect(early["metadata"]?["finalizers"] == ["kubernetes.io/pvc-protection"])
        try classes(&harness, "storage")
        let late = try harness.expect(.post, claims, claim("late"), code: 201)
        #expect(late["spec"]?["storageClassName"] == "a")
        let none = try harness.expect(
            .post, claims, claim("none", ["storageClassName": ""]), code: 201)
        #expect(none["spec"]?["storageClassName"] == "")
        var old = claim("old")
        old[path: ["metadata", "annotations", "volume.beta.kubernetes.io/storage-class"]] = "x"
        let annotated = try harness.expect(.post, claims, old, code: 201)
        #expect(annotated["spec"]?["storageClassName"] == nil)
    }

    @Test("A claim grows when its class lets it")
    func expansion() throws {
        var harness = try VerbsHarness()
        let merge = "application/merge-patch+json"
        for (name, isAllowed) in [("fixed", false), ("growing", true)] {
            try harness.expect(
                .post, "/apis/storage.k8s.io/v1/storageclasses",
                [
                    "metadata": ["name": .string(name)], "provisioner": "example.com/p",
                    "allowVolumeExpansion": .bool(isAllowed),
                ], code: 201)
            try harness.expect(
                .post, claims, claim(name, ["storageClassName": .string(name)]), code: 201)
            try harness.expect(
                .patch, "\(claims)/\(name)/status", ["status": ["phase": "Bound"]], code: 200,
                contentType: merge)
            let answer = try harness.expect(
                .patch, "\(claims)/\(name)",
                ["spec": ["resources": ["requests": ["storage": "2Gi"]]]],
                code: isAllowed ? 200 : 403, contentType: merge)
            guard !isAllowed else { continue }
            #expect(
                answer["message"]?.string
                    == "persistentvolumeclaims \"fixed\" is forbidden: only dynamically "
                    + "provisioned pvc can be resized and the storageclass that provisions the "
                    + "pvc must support resize")
        }
    }

    @Test("So does an Ingress")
    func ingress() throws {
        var harness = try VerbsHarness()
        try classes(&harness, "ingress")
        let spec: JSON = ["defaultBackend": ["service": ["name": "s", "port": ["number": 80]]]]
        let made = try harness.expect(
            .post, ingresses, ["metadata": ["name": "i"], "spec": spec], code: 201)
        #expect(made["spec"]?["ingressClassName"] == "a")
        let annotations: JSON = ["kubernetes.io/ingress.class": "x"]
        let old = try harness.expect(
            .post, ingresses,
            ["metadata": ["name": "j", "annotations": annotations], "spec": spec], code: 201)
        #expect(old["spec"]?["ingressClassName"] == nil)
    }
}
