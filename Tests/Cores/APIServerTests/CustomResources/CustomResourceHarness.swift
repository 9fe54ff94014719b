import APIServer
import JSON
import Objects
import Store
import Testing

/// A server that knows the CronTabs of Kubernetes' documentation.
struct CustomResourceHarness {
    var verbs: VerbsHarness

    static let definitions = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions"
    static let name = "crontabs.stable.example.com"
    static let tabs = "/apis/stable.example.com/v1/namespaces/default/crontabs"

    /// - Parameters:
    ///   - schema: of the version `v1`.
    ///   - change: makes another definition of the usual one.
    init(_ schema: JSON, _ change: (inout JSON) -> Void = { _ in }) throws {
        verbs = try VerbsHarness()
        var definition = Self.definition(schema)
        change(&definition)
        try verbs.expect(.post, Self.definitions, definition, code: 201)
        try establish()
    }

    static func definition(_ schema: JSON) -> JSON {
        [
            "apiVersion": "apiextensions.k8s.io/v1", "kind": "CustomResourceDefinition",
            "metadata": ["name": .string(name)],
            "spec": [
                "group": "stable.example.com", "scope": "Namespaced",
                "names": ["plural": "crontabs", "kind": "CronTab", "shortNames": ["ct"]],
                "versions": [
                    [
                        "name": "v1", "served": true, "storage": true,
                        "schema": ["openAPIV3Schema": schema],
                        "subresources": ["status": [:]],
                    ]
                ],
            ],
        ]
    }

    /// Does what the controller of definitions does.
    mutating func establish() throws {
        var definition = try verbs.expect(.get, "\(Self.definitions)/\(Self.name)", code: 200)
        definition[path: ["status", "acceptedNames"]] = definition["spec"]?["names"]
        definition[path: ["status", "conditions"]] = [
            ["type": "NamesAccepted", "status": "True"], ["type": "Established", "status": "True"],
        ]
        guard
            case .success = try verbs.write(
                .update(.customResourceDefinitions, definition, subresource: "status"))
        else { throw HarnessError(what: "the definition is not established") }
    }

    /// Changes the spec of the definition.
    mutating func redefine(_ change: (inout JSON) -> Void) throws {
        var definition = try verbs.expect(.get, "\(Self.definitions)/\(Self.name)", code: 200)
        change(&definition)
        try verbs.expect(.put, "\(Self.definitions)/\(Self.name)", definition, code: 200)
    }

    static func tab(_ spec: JSON, name: String = "tab") -> JSON {
        [
            "apiVersion": "stable.example.com/v1", "kind": "CronTab",
            "metadata": ["name": .string(name)], "spec": spec,
        ]
    }

    /// What is said of a CronTab with that spec; empty when it is created.
    mutating func faults(of spec: JSON) throws -> [String] {
        let answer = try verbs.run(
            verbs.request(.post, Self.tabs + "?dryRun=All", Self.tab(spec)))
        guard answer.code != 201 else { return [] }
        let status = try JSON(parsing: answer.body)
        return (status["details"]?["causes"]?.array ?? []).map {
            "\($0["field"]?.string ?? ""): \($0["message"]?.string ?? "")"
        }
    }
}

/// A schema whose `spec` has the given properties.
func specSchema(_ properties: JSON, _ more: JSON = [:]) -> JSON {
    var spec: JSON = ["type": "object", "properties": properties]
    for (name, value) in more.object ?? [:] { spec[name] = value }
    return [
        "type": "object",
        "properties": ["spec": spec, "status": ["type": "object", "properties": [
            "replicas": ["type": "integer"]
        ]]],
    ]
}
