import APIResources
import APISchema
import Base
import JSON
import Objects
import Store

extension Evaluation {
    /// The Scale that a client reads. Objects of custom resources need not say how many replicas
    /// they want, and who scales by what there is must not take that for none.
    func shownScale(of document: JSON, _ target: ResourceTarget) throws(StatusError) -> JSON {
        let path = target.definition.scalePaths.specReplicas
        guard target.definition.custom == nil || document[path: path] != nil else {
            let name = "." + path.joined(separator: ".")
            throw .internalFault("the spec replicas field \"\(name)\" does not exist")
        }
        return try scale(of: document, target)
    }

    /// The `autoscaling/v1` Scale of a workload, without its version.
    func scale(of document: JSON, _ target: ResourceTarget) throws(StatusError) -> JSON {
        var metadata: JSON = [:]
        for name in ["name", "namespace", "uid", "creationTimestamp"] {
            metadata[name] = document["metadata"]?[name]
        }
        let paths = target.definition.scalePaths
        var status: JSON = ["replicas": document[path: paths.statusReplicas] ?? 0]
        if target.definition.custom != nil {
            let selector = document[path: paths.labelSelector]?.string ?? ""
            if !selector.isEmpty { status["selector"] = .string(selector) }
        } else if let selector = document["spec"]?["selector"] {
            let isPlain = target.definition.strategy.hasPlainSelector
            status["selector"] = .string(
                LabelSelector(isPlain ? ["matchLabels": selector] : selector).text)
        }
        let replicas =
            document[path: paths.specReplicas] ?? (target.definition.custom == nil ? 1 : 0)
        return [
            "kind": "Scale", "apiVersion": "autoscaling/v1", "metadata": metadata,
            "spec": replicas == 0 ? [:] : ["replicas": replicas], "status": status,
        ]
    }

    mutating func updateScale(
        _ target: ResourceTarget, _ scale: JSON
    ) throws(StatusError) -> Planned {
        let current = try existing(target)
        let old = current.parse()
        let document = try workload(old, scaledBy: scale, target)
        return try write(
            ownership(target).update(old: old, new: document), over: current, old, target)
    }

    /// Applies a Scale to the workload, where somebody else may own another number of replicas.
    mutating func applyScale(
        _ target: ResourceTarget, _ applied: JSON
    ) throws(StatusError) -> Planned {
        let current = try existing(target)
        let old = current.parse()
        var scale = try scale(of: old, target).merged(with: applied)
        if scale["metadata"]?["name"] == nil {
            scale[path: ["metadata", "name"]] = .string(target.name ?? "")
        }
        var document = try workload(old, scaledBy: scale, target)
        var configuration: JSON = [
            "apiVersion": .string(target.resource.apiVersion),
            "kind": .string(target.resource.kind),
        ]
        if applied["spec"]?["replicas"] != nil {
            let path = target.definition.scalePaths.specReplicas
            configuration[path: path] = document[path: path] ?? 0
        }
        do throws(ServerSideApply.Failure) {
            let owned = try ownership(target).apply(configuration, to: old, force: options.force)
            document[path: ["metadata", "managedFields"]] = owned["metadata"]?["managedFields"]
        } catch {
            throw refusal(of: error, target)
        }
        return try write(document, over: current, old, target)
    }

    /// The workload with the replicas that a Scale asks for.
    private func workload(
        _ old: JSON, scaledBy scale: JSON, _ target: ResourceTarget
    ) throws(StatusError) -> JSON {
        let name = scale["metadata"]?["name"]?.string ?? ""
        guard name == target.name else {
            throw StatusError(
                .badRequest,
                "the name of the object (\(name)) does not match the name on the URL "
                    + "(\(target.name ?? ""))")
        }
        var document = old
        document[path: target.definition.scalePaths.specReplicas] = .integer(
            try replicas(of: scale, name: name))
        document[path: ["metadata", "resourceVersion"]] = scale["metadata"]?["resourceVersion"]
        document[path: ["metadata", "uid"]] =
            scale["metadata"]?["uid"] ?? old["metadata"]?["uid"]
        return document
    }

    private func replicas(of scale: JSON, name: String) throws(StatusError) -> Int64 {
        let count: Int64
        switch scale["spec"]?["replicas"] {
        case nil, .null?: count = 0
        case .integer(let number)?: count = number
        case let other?:
            throw StatusError(
                .badRequest,
                "Scale in version \"v1\" cannot be handled as a Scale: json: cannot unmarshal "
                    + "\(other.text) into Go struct field ScaleSpec.spec.replicas of type int32")
        }
        guard (0...Int64(Int32.max)).contains(count) else {
            let kind = Resource(
                group: "autoscaling", version: "v1", plural: "scales", kind: "Scale",
                isNamespaced: true)
            throw StatusError.invalid(
                kind, name: name,
                [
                    FieldError(
                        .invalid, "spec.replicas", value: .integer(count),
                        "must be greater than or equal to 0")
                ])
        }
        return count
    }

    /// Writes a workload whose managed fields say who scaled it, and answers with its Scale.
    private mutating func write(
        _ document: JSON, over current: Document, _ old: JSON, _ target: ResourceTarget
    ) throws(StatusError) -> Planned {
        // The replicas belong to the workload itself, so the write is one to the workload.
        var plain = target
        plain.subresource = nil
        var document = document
        if isJudged {
            let former = try scale(of: old, target).withResourceVersion(current.modRevision)
            let wanted = try scale(of: document, target).withResourceVersion(current.modRevision)
            let changed = try mutated(.update, target, wanted, replacing: former)
            if changed["spec"] != wanted["spec"] {
                document[path: target.definition.scalePaths.specReplicas] = .integer(
                    try replicas(of: changed, name: target.name ?? ""))
            }
            try askWebhooks(.update, target, changed, replacing: former)
        }
        isScaling = true
        let planned = try withoutWebhooks { evaluation throws(StatusError) in
            try evaluation.replace(
                current, old, with: document, plain, warnings: [], isApplied: true)
        }
        return try scaled(planned, target)
    }

    /// Answers with the Scale where the workload was written.
    private func scaled(
        _ planned: Planned, _ target: ResourceTarget
    ) throws(StatusError) -> Planned {
        func reworded(_ response: PendingResponse) throws(StatusError) -> PendingResponse {
            guard case .document(let document, _) = response.body else { return response }
            var response = response
            response.body = .derived(try scale(of: document, target))
            return response
        }
        switch planned {
        case .answer(let response, let revision):
            return .answer(try reworded(response), revision)
        case .commit(var commit):
            commit.response = try reworded(commit.response)
            return .commit(commit)
        }
    }
}
