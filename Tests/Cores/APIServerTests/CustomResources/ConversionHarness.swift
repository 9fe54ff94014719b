import APIResources
import JSON
import Testing

/// CronTabs in two versions that differ in form, and a webhook that knows both: `v1` is kept and
/// has a host and a port, `v1beta1` has them in one text.
enum Conversion {
    static let beta = "/apis/stable.example.com/v1beta1/namespaces/default/crontabs"
    static let url = "https://hooks.example.com/convert?timeout=30s"

    private static func version(_ name: String, isStored: Bool, _ properties: JSON) -> JSON {
        var properties = properties
        properties["replicas"] = ["type": "integer"]
        return [
            "name": .string(name), "served": true, "storage": .bool(isStored),
            "schema": ["openAPIV3Schema": specSchema(properties)],
            "subresources": [
                "status": [:],
                "scale": [
                    "specReplicasPath": ".spec.replicas", "statusReplicasPath": ".status.replicas",
                ],
            ],
        ]
    }

    static func define(_ definition: inout JSON) {
        let text: JSON = ["type": "string"]
        definition[path: ["spec", "versions"]] = [
            version("v1", isStored: true, ["host": text, "port": text]),
            version("v1beta1", isStored: false, ["hostPort": text]),
        ]
        definition[path: ["spec", "conversion"]] = [
            "strategy": "Webhook",
            "webhook": [
                "clientConfig": ["url": "https://hooks.example.com/convert"],
                "conversionReviewVersions": ["v1"],
            ],
        ]
    }

    /// A server that defines them, with a webhook that answers well.
    static func harness() throws -> CustomResourceHarness {
        var harness = try CustomResourceHarness([:], define)
        harness.verbs.webhook = { try answer(to: $0) }
        return harness
    }

    /// - Parameters:
    ///   - changeObject: makes another object of a converted one.
    ///   - changeReview: makes another answer of the whole.
    static func answer(
        to call: WebhookCall, changeObject: (inout JSON) -> Void = { _ in },
        changeReview: (inout JSON) -> Void = { _ in }
    ) throws -> WebhookAnswer {
        let review = try JSON(parsing: call.body)
        let request = try #require(review["request"])
        let version = try #require(request["desiredAPIVersion"])
        let objects = (request["objects"]?.array ?? []).map { object in
            var object = converted(object, to: version)
            changeObject(&object)
            return object
        }
        var answer: JSON = [
            "kind": "ConversionReview", "apiVersion": "apiextensions.k8s.io/v1",
            "response": [
                "uid": request["uid"] ?? "", "convertedObjects": .array(objects),
                "result": ["status": "Success"],
            ],
        ]
        changeReview(&answer)
        return .answered(code: 200, body: answer.bytes)
    }

    private static func converted(_ object: JSON, to version: JSON) -> JSON {
        var object = object
        object["apiVersion"] = version
        if let text = object["spec"]?["hostPort"]?.string {
            let parts = text.split(separator: ":").map { JSON.string(String($0)) }
            object[path: ["spec", "hostPort"]] = nil
            object[path: ["spec", "host"]] = parts.first
            object[path: ["spec", "port"]] = parts.last
        } else if let host = object["spec"]?["host"]?.string {
            let port = object["spec"]?["port"]?.string ?? ""
            object[path: ["spec", "host"]] = nil
            object[path: ["spec", "port"]] = nil
            object[path: ["spec", "hostPort"]] = .string("\(host):\(port)")
        }
        return object
    }

    static func betaTab(_ spec: JSON, name: String = "tab") -> JSON {
        var tab = CustomResourceHarness.tab(spec, name: name)
        tab["apiVersion"] = "stable.example.com/v1beta1"
        return tab
    }
}
