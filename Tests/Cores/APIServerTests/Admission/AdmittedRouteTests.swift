import APIResources
import APIServer
import Base
import JSON
import Objects
import Store
import Testing

/// Every verb of every resource and subresource in discovery, so that a new one is tested too.
@Suite struct AdmittedRouteTests {
    private struct Route {
        let apiVersion: String
        /// As discovery lists it.
        let entry: JSON

        var name: String { entry["name"]?.string ?? "" }
        var kind: String { entry["kind"]?.string ?? "" }
        var parts: [String] { name.split(separator: "/").map(String.init) }
        var isConnection: Bool { kind.hasSuffix("Options") }
        var isReview: Bool { kind.hasSuffix("Review") }
        var collection: String {
            root(apiVersion) + (entry["namespaced"] == true ? "/namespaces/default/" : "/")
                + parts[0]
        }
        var verbs: [String] {
            (entry["verbs"]?.array ?? []).compactMap(\.string).filter {
                isConnection || !["get", "list", "watch"].contains($0)
            }
        }
    }

    private static func root(_ apiVersion: String) -> String {
        (apiVersion == "v1" ? "/api/" : "/apis/") + apiVersion
    }

    private static let everything = Hook.rule("*/*", group: "*", version: "*", ["*"])
    private static let methods: [String: (APIRequest.Method, operation: String)] = [
        "create": (.post, "Create"), "update": (.put, "Update"), "patch": (.patch, "Update"),
        "delete": (.delete, "Delete"), "deletecollection": (.delete, "Delete"), "get": (.get, ""),
    ]
    private static let access: JSON = [
        "spec": ["user": "u", "resourceAttributes": ["namespace": "default"]]
    ]
    /// The kinds that are never stored.
    private static let bodies: [String: JSON] = [
        "Binding": ["metadata": ["name": "sample"], "target": ["name": "node"]],
        "Eviction": ["metadata": ["name": "sample"]],
        "Scale": ["metadata": ["name": "sample"], "spec": ["replicas": 3]],
        "TokenRequest": [:], "SelfSubjectReview": [:], "TokenReview": ["spec": ["token": "t"]],
        "SelfSubjectRulesReview": ["spec": ["namespace": "default"]],
        "SubjectAccessReview": access, "LocalSubjectAccessReview": access,
        "SelfSubjectAccessReview": access,
    ]

    @Test func `webhooks and policies see every write and connection`() throws {
        var harness = try VerbsHarness()
        let groups = try harness.expect(.get, "/apis", code: 200)["groups"]?.array ?? []
        let versions = groups.flatMap { $0["versions"]?.array ?? [] }
        var count = 0
        for version in ["v1"] + versions.compactMap({ $0["groupVersion"]?.string }) {
            let list = try harness.expect(.get, Self.root(version), code: 200)
            for entry in list["resources"]?.array ?? [] {
                let route = Route(apiVersion: version, entry: entry)
                for verb in route.verbs {
                    var copy = try VerbsHarness()
                    let request = try prepare(verb, route, &copy)
                    try checkWebhooks(request, verb, route, copy)
                    try checkPolicy(request, verb, route, copy)
                    count += 1
                }
            }
        }
        #expect(count > 300)
    }

    /// Creates the object that the request is about.
    private func prepare(
        _ verb: String, _ route: Route, _ harness: inout VerbsHarness
    ) throws -> APIRequest {
        let method = try #require(Self.methods[verb], "\(verb) is new").0
        let query = "?dryRun=All&fieldManager=me&fieldValidation=Ignore&propagationPolicy=Orphan"
        if route.name == "bindings" {
            try harness.expect(
                .post, "/api/v1/namespaces/default/pods", Sample.pod("sample"), code: 201)
        }
        if route.parts.count == 1, let body = Self.bodies[route.kind] {
            return harness.request(method, route.collection + query, body)
        }
        let kind = ResourceRegistry.builtIn.definitions.map(\.resource).first {
            $0.apiVersion == route.apiVersion && $0.plural == route.parts[0]
        }?.kind
        let sample = WriteBackTests.samples.first {
            $0["apiVersion"]?.string == route.apiVersion && $0["kind"]?.string == kind
        }
        var object = try #require(kind == "Pod" ? Sample.pod("sample") : sample, "\(route.name)")
        let name = object["metadata"]?["name"]?.string ?? "sample"
        object[path: ["metadata", "name"]] = .string(name)
        if verb == "create", route.parts.count == 1 {
            return harness.request(method, route.collection + query, object)
        }
        object = try harness.expect(.post, route.collection, object, code: 201)
        let path = ([route.collection, name] + route.parts.dropFirst()).joined(separator: "/")
        return switch verb {
        case "deletecollection":
            harness.request(
                method, route.collection + query + "&fieldSelector=metadata.name%3D\(name)")
        case "delete", "get": harness.request(method, path + query)
        case "patch":
            harness.request(method, path + query, [:], contentType: "application/merge-patch+json")
        default: harness.request(method, path + query, Self.bodies[route.kind] ?? object)
        }
    }

    private func checkWebhooks(
        _ request: APIRequest, _ verb: String, _ route: Route, _ harness: VerbsHarness
    ) throws {
        var harness = harness
        let label: Comment = "\(verb) \(route.apiVersion) \(route.name)"
        for kind in ["mutating", "validating"] {
            try harness.configure(kind, "all", Hook.webhook("\(kind).example.com", Self.everything))
        }
        harness.webhook = { Hook.answer(to: $0, allowed: $0.path.contains("mutating")) }
        let response = try harness.run(request)
        let text = String(decoding: response.body, as: UTF8.self)
        guard !route.apiVersion.hasPrefix("admissionregistration.") else {
            #expect(response.code < 300 && harness.reviews.isEmpty, "\(label): \(text)")
            return
        }
        #expect(text.contains("denied the request"), label)
        #expect(harness.reviews.count == 2, label)
        let operation = route.isConnection ? "Connect" : Self.methods[verb]?.operation ?? ""
        var options: JSON =
            operation == "Delete"
            ? ["propagationPolicy": "Orphan"] : ["fieldManager": "me", "fieldValidation": "Ignore"]
        options["kind"] = .string(operation + "Options")
        options["apiVersion"] = "meta.k8s.io/v1"
        options["dryRun"] = ["All"]
        if verb == "delete", route.name == "pods" { options["gracePeriodSeconds"] = 0 }
        for review in harness.reviews {
            #expect(review["operation"]?.string == operation.uppercased(), label)
            #expect(review["resource"]?["resource"]?.string == route.parts[0], label)
            #expect(review["subResource"]?.string == route.parts.dropFirst().first, label)
            #expect(review["kind"]?["kind"]?.string == route.kind, label)
            #expect(review["userInfo"] == VerbsHarness.admin.json, label)
            #expect(review["options"] == (route.isConnection ? JSON.null : options), label)
            let isNamed = !route.isReview && verb != "deletecollection"
            #expect((review["name"]?.string != nil) == isNamed, label)
            let kinds = ["object", "oldObject"].map { review[$0]?["kind"]?.string == route.kind }
            #expect(
                kinds == [operation != "Delete", ["Update", "Delete"].contains(operation)], label)
        }
    }

    private func checkPolicy(
        _ request: APIRequest, _ verb: String, _ route: Route, _ harness: VerbsHarness
    ) throws {
        var harness = harness
        try harness.enforce(
            ["validations": [["expression": "false"]]], on: Self.everything, name: "nothing")
        let text = String(decoding: try harness.run(request).body, as: UTF8.self)
        let isExempt = route.isReview || route.kind.contains("AdmissionPolicy")
        #expect(text.contains("denied request") != isExempt, "\(verb) \(route.name): \(text)")
    }
}
