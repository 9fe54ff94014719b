import APIResources
import APISchema
import APITypes
import Base
import JSON
import Objects

/// The paths of a resource in OpenAPI documents: which requests there are, and for which kind.
/// Clients read from them whether the server validates fields, tries writes out (`dryRun`) and
/// takes server-side apply.
struct OpenAPIPaths {
    let dialect: OpenAPISchemas.Dialect
    let definition: ResourceDefinition
    /// The type of its lists; nil when there are none.
    let listName: String?

    private var resource: Resource { definition.resource }

    private var root: String {
        resource.group.isEmpty
            ? "/api/\(resource.version)" : "/apis/\(resource.group)/\(resource.version)"
    }

    private var scope: String { resource.isNamespaced ? "/namespaces/{namespace}" : "" }

    /// Paths and what they offer, in order.
    func all() -> [(String, JSON)] {
        let collection = "\(root)\(scope)/\(resource.plural)"
        let object = "\(collection)/{name}"
        let type = definition.definitionName
        let home: [Parameter] = resource.isNamespaced ? [.namespace] : []
        let list = Operation("list", method: "get", answer: listName)
        var paths = [(collection, item(collectionOperations(list), at: home))]
        let operations = objectOperations(type, verbs: definition.verbs)
        if !operations.isEmpty { paths.append((object, item(operations, at: [.name] + home))) }
        if resource.isNamespaced, listName != nil {
            paths.append(
                ("\(root)/\(resource.plural)", item([list], at: [], suffix: "ForAllNamespaces")))
        }
        for subresource in definition.subresources {
            let path = "\(object)/\(subresource.name)"
            let operations = self.operations(of: subresource)
            paths.append((path, item(operations, at: [.name] + home, of: subresource)))
            guard subresource.name == "proxy" else { continue }
            let deeper = item(
                operations, at: [.name] + home + [.path], of: subresource, suffix: "WithPath")
            paths.append(("\(path)/{path}", deeper))
        }
        return paths
    }

    private struct Operation {
        let action: String
        let method: String
        /// The type of the answer; nil when it is text or a stream.
        let answer: String?
        let body: String?

        init(_ action: String, method: String? = nil, answer: String?, body: String? = nil) {
            self.action = action
            self.method = method ?? action
            self.answer = answer
            self.body = body
        }

        /// How its name begins, and what follows the group version there.
        var words: (verb: String, detail: String) {
            switch action {
            case "get": ("read", "")
            case "post": ("create", "")
            case "put": ("replace", "")
            case "deletecollection": ("delete", "Collection")
            case "connect": ("connect", method.capitalizedFirst)
            default: (action, "")
            }
        }

        /// The codes of success, with their phrases.
        var codes: [(String, String)] {
            switch action {
            case "post": [("200", "OK"), ("201", "Created"), ("202", "Accepted")]
            case "put", "patch": [("200", "OK"), ("201", "Created")]
            case "delete": [("200", "OK"), ("202", "Accepted")]
            default: [("200", "OK")]
            }
        }

        var needsBody: Bool { method != "delete" }
    }

    private static let patchName = APIPackage.meta.definitionPrefix + "Patch"
    private static let statusName = AnswerTypes.status.definitionName
    private static let optionsName = MetaV1.deleteOptions.definitionName

    private func collectionOperations(_ list: Operation) -> [Operation] {
        let type = definition.definitionName
        let delete = Operation(
            "deletecollection", method: "delete", answer: Self.statusName, body: Self.optionsName)
        return [
            ("list", list), ("create", Operation("post", answer: type, body: type)),
            ("deletecollection", delete),
        ].filter { definition.verbs.contains($0.0) }.map(\.1)
    }

    private func objectOperations(_ type: String, verbs: [String]) -> [Operation] {
        let deleted = definition.strategy.deletion.returnsObject ? type : Self.statusName
        return [
            ("get", Operation("get", answer: type)),
            ("update", Operation("put", answer: type, body: type)),
            ("patch", Operation("patch", answer: type, body: Self.patchName)),
            ("delete", Operation("delete", answer: deleted, body: Self.optionsName)),
        ].filter { verbs.contains($0.0) }.map(\.1)
    }

    private func operations(of subresource: Subresource) -> [Operation] {
        func connections(_ methods: [String]) -> [Operation] {
            methods.map { Operation("connect", method: $0, answer: nil) }
        }
        switch subresource.name {
        case "log": return [Operation("get", answer: nil)]
        case "attach", "exec", "portforward": return connections(["get", "post"])
        case "proxy":
            return connections(["get", "put", "post", "delete", "options", "head", "patch"])
        default:
            let type =
                OpenAPISection.subresourceTypes[subresource.kind]?.definitionName
                ?? definition.definitionName
            return subresource.verbs.contains("create")
                ? [Operation("post", answer: type, body: type)]
                : objectOperations(type, verbs: subresource.verbs)
        }
    }

    /// - Parameters:
    ///   - place: the parameters that stand in the path.
    ///   - suffix: what tells the names of its operations from those of another path.
    private func item(
        _ operations: [Operation], at place: [Parameter], of subresource: Subresource? = nil,
        suffix: String = ""
    ) -> JSON {
        let kind: JSON = [
            "group": .string(subresource?.group ?? resource.group),
            "kind": .string(subresource?.kind ?? resource.kind),
            "version": .string(subresource?.version ?? resource.version),
        ]
        let part = subresource?.name ?? ""
        let area = place.contains(.namespace) ? "Namespaced" : ""
        let subject = area + resource.kind + part.capitalizedFirst + suffix
        let group = groupName
        let tag = group.prefix(1).lowercased() + group.dropFirst() + "_\(resource.version)"
        var json: JSON = [:]
        for operation in operations {
            let (verb, detail) = operation.words
            var entry: JSON = [
                "description": .string(
                    "\(verb) \(resource.plural)" + (part.isEmpty ? "" : "/\(part)")),
                "operationId": .string(
                    "\(verb)\(group)\(resource.version.capitalizedFirst)\(detail)\(subject)"),
                "tags": [.string(tag)], "x-kubernetes-action": .string(operation.action),
                "x-kubernetes-group-version-kind": kind,
            ]
            describeRequest(of: operation, subresource: part, in: &entry)
            entry["responses"] = responses(of: operation)
            json[operation.method] = entry
        }
        let isConnection = operations.contains { $0.action == "connect" }
        json.setParameters(
            place.map { $0.json(dialect, isInPath: true) }
                + (isConnection ? [] : [Parameter.pretty.json(dialect)]))
        return json
    }

    /// The group as one word, as generated clients name their classes: `RbacAuthorization`.
    private var groupName: String {
        let suffix = ".k8s.io"
        let group = resource.group
        let own = group.dropLastBytes(group.hasByteSuffix(suffix) ? suffix.utf8.count : 0)
        let parts = own.split { $0 == "." || $0 == "-" }
        return parts.isEmpty ? "Core" : parts.map { String($0).capitalizedFirst }.joined()
    }
}

extension OpenAPIPaths {
    /// Clients make no strategic merge patch of a resource that does not offer it.
    private var patchTypes: [JSON] {
        let types: [JSON] = [
            "application/apply-patch+yaml", "application/json-patch+json",
            "application/merge-patch+json",
        ]
        return definition.custom == nil
            ? types + ["application/strategic-merge-patch+json"] : types
    }

    private func reference(_ name: String) -> JSON {
        ["$ref": .string(dialect.referencePrefix + name)]
    }

    private func mediaTypes(answering operation: Operation) -> [String] {
        if operation.action == "connect" { return ["*/*"] }
        return operation.answer == nil ? ["text/plain"] : ["application/json", "application/yaml"]
    }

    private func describeRequest(
        of operation: Operation, subresource: String, in json: inout JSON
    ) {
        var parameters = Parameter.query(of: operation.action, subresource: subresource)
            .map { $0.json(dialect) }
        let contentTypes = operation.body == Self.patchName ? patchTypes : ["*/*"]
        let schema = operation.body.map(reference)
        switch dialect {
        case .v2:
            if let schema {
                var body: JSON = ["in": "body", "name": "body", "schema": schema]
                if operation.needsBody { body["required"] = true }
                parameters.append(body)
            }
            json["consumes"] = .array(contentTypes)
            json["produces"] = .array(mediaTypes(answering: operation).map(JSON.string))
            json["schemes"] = ["https"]
        case .v3:
            guard let schema else { break }
            var content: JSON = [:]
            for type in contentTypes { content[type.string ?? ""] = ["schema": schema] }
            var body: JSON = ["content": content]
            if operation.needsBody { body["required"] = true }
            json["requestBody"] = body
        }
        json.setParameters(parameters)
    }

    private func responses(of operation: Operation) -> JSON {
        let schema = operation.answer.map(reference) ?? ["type": "string"]
        var responses: JSON = [:]
        for (code, phrase) in operation.codes {
            var response: JSON = ["description": .string(phrase)]
            switch dialect {
            case .v2: response["schema"] = schema
            case .v3:
                var content: JSON = [:]
                for type in mediaTypes(answering: operation) { content[type] = ["schema": schema] }
                response["content"] = content
            }
            responses[code] = response
        }
        responses["401"] = ["description": "Unauthorized"]
        return responses
    }
}

extension JSON {
    /// None are left out: Go's clients do not write an empty list back, and some compare.
    fileprivate mutating func setParameters(_ parameters: [JSON]) {
        if !parameters.isEmpty { self["parameters"] = .array(parameters) }
    }
}

extension String {
    fileprivate var capitalizedFirst: String { prefix(1).uppercased() + dropFirst() }
}
