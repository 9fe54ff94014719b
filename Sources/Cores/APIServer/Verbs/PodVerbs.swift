import APIResources
import APISchema
import Base
import JSON
import Objects
import Store

/// The subresources `binding` and `eviction` of Pods.
extension Evaluation {
    /// A Binding that is posted to `bindings` names its Pod itself.
    mutating func bind(
        postedTo bindings: ResourceTarget, _ body: JSON
    ) throws(StatusError) -> Planned {
        guard let definition = registry[.pods] else { throw StatusError.unknownPath }
        let name = body["metadata"]?.text("name") ?? ""
        guard !name.isEmpty else {
            throw StatusError.invalid(
                .bindings, name: "", [FieldError(.required, "metadata.name", "name is required")])
        }
        var binding: ResourceTarget = bindings
        binding.name = name
        return try bind(
            ResourceTarget(definition: definition, namespace: binding.namespace, name: name), body,
            admittedAs: binding)
    }

    mutating func bind(_ target: ResourceTarget, _ body: JSON) throws(StatusError) -> Planned {
        guard target.resource == .pods else { throw StatusError.methodNotAllowed }
        var binding = target
        binding.subresource = target.definition.subresource("binding")
        return try bind(target, body, admittedAs: binding)
    }

    /// A Binding or an Eviction after mutating admission. It must name the Pod of the path,
    /// because a policy may exempt namespaces or names by the object.
    private mutating func mutated(
        _ body: JSON, as resource: Resource, _ target: ResourceTarget
    ) throws(StatusError) -> JSON {
        guard isJudged else { return body }
        var document: JSON = body.retyped(as: resource)
        try placeInNamespace(&document, target)
        if ObjectMeta(document["metadata"] ?? [:]).name.isEmpty {
            document[path: ["metadata", "name"]] = .string(target.name ?? "")
        }
        return try mutated(.create, target, document)
    }

    private mutating func bind(
        _ target: ResourceTarget, _ body: JSON, admittedAs binding: ResourceTarget
    ) throws(StatusError) -> Planned {
        let name = target.name ?? ""
        let body: JSON = try mutated(body, as: .bindings, binding)
        let node = body["target"]?["name"]?.string ?? ""
        let kind = body["target"]?["kind"]?.string ?? ""
        let given = body["metadata"]?["name"]?.string ?? ""
        guard given.isEmpty || given == name else {
            throw StatusError(
                .badRequest,
                "the name of the object (\(given)) does not match the name on the URL (\(name))")
        }
        var faults: [FieldError] = []
        if !kind.isEmpty, kind != "Node" {
            faults.append(
                FieldError(
                    .notSupported, "target.kind", value: .string(kind),
                    "supported values: \"Node\", \"<empty>\""))
        }
        if node.isEmpty { faults.append(FieldError(.required, "target.name")) }
        guard faults.isEmpty else {
            throw StatusError.invalid(.bindings, name: name, faults)
        }
        let uid = body["metadata"]?["uid"]?.string
        let (current, document) = try bound(target, to: node, uid: uid, body)
        try askWebhooks(.create, binding, body)
        var response = created
        response.written = document
        if options.isDryRun { return .answer(response, current.modRevision) }
        return .commit(
            Commit(
                preconditions: [.unchanged(target.key, since: current.modRevision)],
                operations: [.put(target.key, document.bytes)], response: response))
    }

    /// The answer to a create that leaves no object behind: a Status, which tells its code, too.
    private var created: PendingResponse {
        pending(
            plain: [
                "kind": "Status", "apiVersion": "v1", "metadata": [:], "status": "Success",
                "code": 201,
            ], code: 201)
    }

    private mutating func bound(
        _ target: ResourceTarget, to node: String, uid: String?, _ body: JSON
    ) throws(StatusError) -> (Document, JSON) {
        let name = target.name ?? ""
        func conflict(_ why: String) -> StatusError {
            var error = StatusError.conflict(target.resource, name, why)
            error.message =
                "Operation cannot be fulfilled on pods/binding \"\(name)\": \(why)"
            error.kind = "pods/binding"
            return error
        }
        let current = try existing(target)
        let old = current.parse()
        let pod = Pod(old)
        if let uid, !uid.isEmpty, uid != pod.uid {
            throw conflict(
                "Precondition failed: UID in precondition: \(uid), UID in object meta: "
                    + pod.uid)
        }
        if pod.isBeingDeleted {
            throw conflict("pod \(name) is being deleted, cannot be assigned to a host")
        }
        if let present = pod.nodeName {
            throw conflict("pod \(name) is already assigned to node \"\(present)\"")
        }
        guard old["spec"]?.list("schedulingGates").isEmpty ?? true else {
            throw conflict("pod \(name) has non-empty .spec.schedulingGates")
        }
        var document = old
        document[path: ["spec", "nodeName"]] = .string(node)
        document[path: ["status", "nominatedNodeName"]] = nil
        for field in ["annotations", "labels"] {
            for (key, value) in (body["metadata"]?[field] ?? [:]).members {
                document[path: ["metadata", field, key]] = value
            }
        }
        // Where the Node is, it says itself.
        admitTopology(&document)
        let condition: JSON = [
            "type": "PodScheduled", "status": "True", "lastProbeTime": nil,
            "lastTransitionTime": .string(now),
        ]
        document.setCondition(condition)
        // Nobody comes to own the node's name: Kubernetes writes it past the managed fields, too.
        return (current, target.definition.stored(document))
    }

    private static let evictions = Resource.grouped("policy", "evictions", "Eviction")

    /// Eviction is a deletion with a reason, if the Pod's disruption budget has room for it.
    mutating func evict(_ target: ResourceTarget, _ body: JSON) throws(StatusError) -> Planned {
        guard target.resource == .pods else { throw StatusError.methodNotAllowed }
        let version = body.text("apiVersion")
        guard ["", "policy/v1", "policy/v1beta1"].contains(version) else {
            throw StatusError(
                .badRequest,
                "no kind \"Eviction\" is registered for version \(quotedText(version))")
        }
        var writes = Writes()
        try checkNamespace(for: target, &writes)
        guard body["metadata"]?["name"]?.string == target.name else {
            throw StatusError(.badRequest, "name in URL does not match name in Eviction object")
        }
        if isRestrictedToNode {
            try restrictNode(nil, replacing: existing(target).parse(), target)
        }
        let body: JSON = try mutated(body, as: Self.evictions, target)
        let deletion = try DeleteOptions(.empty, body: body["deleteOptions"] ?? [:])
        var plain = target
        plain.subresource = nil
        options.isDryRun = options.isDryRun || deletion.isDryRun
        var deleteOptions = deletion
        deleteOptions.isDryRun = options.isDryRun
        // Before the budget: operators move a Pod when their webhook hears of its eviction.
        try askWebhooks(.create, target, body)
        try chargeBudget(for: existing(target).parse(), &writes)
        let planned = try withoutWebhooks { evaluation throws(StatusError) in
            try evaluation.delete(plain, deleteOptions)
        }
        switch planned {
        case .answer(_, let revision): return .answer(created, revision)
        case .commit(var commit):
            commit.response = created
            commit.operations = tellEviction(commit.operations, of: plain.key) + writes.operations
            commit.preconditions += writes.preconditions
            return .commit(commit)
        }
    }
}

extension JSON {
    /// Sets the condition of that type in `status.conditions`, in its place or at the end.
    mutating func setCondition(_ condition: JSON) {
        var conditions = self["status"]?["conditions"]?.array ?? []
        if let index = conditions.firstIndex(where: { $0["type"] == condition["type"] }) {
            conditions[index] = condition
        } else {
            conditions.append(condition)
        }
        self[path: ["status", "conditions"]] = .array(conditions)
    }
}
