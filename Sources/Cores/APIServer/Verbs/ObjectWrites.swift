import APIResources
import JSON
import Objects
import Store

/// The writes of podmesh's own parts, by the same verbs that serve clients.
extension Evaluation {
    /// A kubelet has a node's rights. Roles add none: they are for what else uses its name.
    func authorize(_ write: ObjectWrite) throws(StatusError) {
        guard isRestrictedToNode else { return }
        try Authorizer(snapshot: snapshot).check(Action(write), by: user)
        // A patch that fails can tell what is in the object, before admission rejects it.
        guard case .patch(let key, _, _) = write, [.pods, .nodes].contains(key.resource),
            let document = snapshot[key.storeKey]
        else { return }
        let owner: String? = key.resource == .pods ? Pod(document.parse()).nodeName : key.name
        guard owner != NodeAuthorizer.node(of: user) else { return }
        throw .forbidden(key.resource, key.name, "it belongs to another node")
    }

    mutating func plan(_ write: ObjectWrite) throws(StatusError) -> Planned {
        switch write {
        case .create(let resource, let document):
            let target = try target(resource, of: document, subresource: nil, isNamed: false)
            return try create(target, RequestBody(value: document))
        case .update(let resource, let document, let subresource):
            let target = try target(
                resource, of: document, subresource: subresource, isNamed: true)
            if subresource == "scale" { return try updateScale(target, document) }
            // What is kept of an object may be in another version than the one that stands for all.
            let isOwn = target.resource == resource
            return try update(
                target,
                RequestBody(value: isOwn ? document : target.definition.canonical(document)))
        case .patch(let key, let patch, let subresource):
            return try self.patch(target(key, subresource: subresource), .strategic(patch))
        case .delete(let key, let uid, let grace, let propagation):
            return try delete(
                target(key, subresource: nil),
                DeleteOptions(uid: uid, gracePeriodSeconds: grace, propagation: propagation))
        case .bind(let key, let uid, let node):
            var metadata: JSON = ["name": .string(key.name)]
            if !uid.isEmpty { metadata["uid"] = .string(uid) }
            return try bind(
                target(key, subresource: nil),
                ["metadata": metadata, "target": ["kind": "Node", "name": .string(node)]])
        }
    }

    private func target(
        _ resource: Resource, of document: JSON, subresource: String?, isNamed: Bool
    ) throws(StatusError) -> ResourceTarget {
        let metadata = ObjectMeta(document["metadata"] ?? [:])
        let key = ObjectKey(resource, namespace: metadata.namespace, name: metadata.name)
        var target = try target(key, subresource: subresource)
        if !isNamed { target.name = nil }
        return target
    }

    private func target(
        _ key: ObjectKey, subresource: String?
    ) throws(StatusError) -> ResourceTarget {
        let known =
            key.resource.isCustom
            ? registry.keeper(of: key.resource, snapshot[key.storeKey]) : registry[key.resource]
        guard let definition = known else { throw StatusError.unknownPath }
        var target = ResourceTarget(
            definition: definition,
            namespace: definition.resource.isNamespaced ? key.namespace : "", name: key.name)
        if let subresource {
            guard let known = definition.subresource(subresource) else {
                throw StatusError.unknownPath
            }
            target.subresource = known
        }
        return target
    }
}

extension Action {
    fileprivate init(_ write: ObjectWrite) {
        func key(_ resource: Resource, _ document: JSON) -> ObjectKey {
            let metadata: ObjectMeta = ObjectMeta(document["metadata"] ?? [:])
            return ObjectKey(resource, namespace: metadata.namespace, name: metadata.name)
        }
        let (verb, object, subresource): (String, ObjectKey, String?) =
            switch write {
            case .create(let resource, let document): ("create", key(resource, document), nil)
            case .update(let resource, let document, let part):
                ("update", key(resource, document), part)
            case .patch(let object, _, let part): ("patch", object, part)
            case .delete(let object, _, _, _): ("delete", object, nil)
            case .bind(let object, _, _): ("create", object, "binding")
            }
        self.init(
            verb: verb, group: object.resource.group, resource: object.resource.plural,
            subresource: subresource ?? "", namespace: object.namespace, name: object.name)
    }
}
