import APIServer
import JSON
import Testing

/// Values that look right and would have no effect, or a wrong one. kube-apiserver gives the same
/// verdicts.
@Suite struct SmallMistakeTests {
    @Test(
        arguments: [
            (["apiVersion": "v1", "kind": "Pod", "metadata": ["labels": ["a": "b"]]], nil),
            (["apiVersion": "v1", "kind": "Pod", "metadata": ["name": "Any name"]], nil),
            (["apiVersion": "v1", "kind": "Pod", "metadata": .null], nil),
            (["apiVersion": "v1", "kind": "Pod", "metadata": ["generateName": "."]], nil),
            (
                ["apiVersion": "v1", "kind": "Pod", "metadata": ["generateName": "a/"]],
                "metadata.generateName"
            ),
            (["apiVersion": "v1"], "kind: Required value"),
            (["kind": "Pod"], "apiVersion: Required value"),
            (["apiVersion": "v1", "kind": ""], "kind: Invalid value"),
            (["apiVersion": "v1", "kind": "My Pod"], "kind: Invalid value"),
            (["apiVersion": "a/b/v1", "kind": "Pod"], "apiVersion: Invalid value"),
            (["apiVersion": "v1", "kind": "Pod", "metadata": ["name": "a/b"]], "metadata.name"),
            (
                ["apiVersion": "v1", "kind": "Pod", "metadata": ["labels": ["a b": "c"]]],
                "metadata.labels"
            ),
        ] as [(JSON, String?)])
    func `an embedded resource needs a type and valid metadata`(value: JSON, error: String?) throws
    {
        let embedded: JSON = [
            "type": "object", "x-kubernetes-embedded-resource": true,
            "x-kubernetes-preserve-unknown-fields": true,
        ]
        var harness = try CustomResourceHarness(
            specSchema(["parts": ["type": "array", "items": embedded]]))
        let response = try harness.verbs.expect(
            .post, CustomResourceHarness.tabs, CustomResourceHarness.tab(["parts": [value]]),
            code: error == nil ? 201 : 422)
        guard let error else { return }
        #expect(response["message"]?.string?.contains("spec.parts[0].\(error)") == true)
    }

    @Test(arguments: [("memory", 201), ("example.com/gpu", 201), ("Memory", 422), ("pods", 422)])
    func `an autoscaler names a resource that containers have`(name: String, code: Int) throws {
        let source: JSON = [
            "container": "web", "name": .string(name),
            "target": ["type": "Utilization", "averageUtilization": 50],
        ]
        let spec: JSON = [
            "scaleTargetRef": ["apiVersion": "apps/v1", "kind": "Deployment", "name": "web"],
            "maxReplicas": 2,
            "metrics": [["type": "ContainerResource", "containerResource": source]],
        ]
        var harness = try VerbsHarness()
        try harness.expect(
            .post, "/apis/autoscaling/v2/namespaces/default/horizontalpodautoscalers",
            ["metadata": ["name": "web"], "spec": spec], code: code)
    }

    @Test(
        arguments: [
            ("a", "b", nil, 422), ("a", nil, nil, 422), (nil, "a", nil, 422), ("a", "a", "b", 422),
            ("a", nil, "b", 422), ("a", "b", "a", 422), ("a", "a", nil, 200), ("a", "a", "a", 200),
            ("a", nil, "a", 200), (nil, nil, "a", 200),
        ] as [(JSON?, JSON?, JSON?, Int)])
    func `a PVC's class annotation may only move into the field`(
        before: JSON?, after: JSON?, field: JSON?, code: Int
    ) throws {
        let path = "/api/v1/namespaces/default/persistentvolumeclaims"
        let annotation = ["metadata", "annotations", "volume.beta.kubernetes.io/storage-class"]
        var claim: JSON = [
            "metadata": ["name": "data", "annotations": ["a": "b"]],
            "spec": [
                "accessModes": ["ReadWriteOnce"], "resources": ["requests": ["storage": "1"]],
            ],
        ]
        claim[path: annotation] = before
        var harness = try VerbsHarness()
        claim = try harness.expect(.post, path, claim, code: 201)
        claim[path: annotation] = after
        claim[path: ["spec", "storageClassName"]] = field
        try harness.expect(.put, path + "/data", claim, code: code)
    }
}
