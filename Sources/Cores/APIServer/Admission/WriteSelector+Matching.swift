import APIResources
import Base
import JSON
import Objects

extension WriteSelector {
    /// The version of the written resource that the rules ask for; nil when the write is none that
    /// they mean, whatever the labels.
    func version(of request: WebhookRequest) -> ResourceDefinition? {
        guard exceptions.isEmpty || version(of: request, by: exceptions) == nil else { return nil }
        guard !rules.isEmpty || !isOpen else { return request.target.definition }
        return version(of: request, by: rules)
    }

    private func version(of request: WebhookRequest, by rules: [Rule]) -> ResourceDefinition? {
        let definition = request.target.definition
        if rules.contains(where: { $0.matches(request, as: definition.resource) }) {
            return definition
        }
        guard isEquivalent, !request.equivalents.isEmpty else { return nil }
        return rules.lazy.compactMap { rule in
            request.equivalents.first { rule.matches(request, as: $0.resource) }
        }.first
    }

    /// Whether the labels are those of writes that are meant.
    ///
    /// - Parameter namespace: the labels of the namespace; nil for what has none.
    func selects(_ request: WebhookRequest, in namespace: [String: String]?) -> Bool {
        if let namespace, !namespaceSelector.matches(namespace) { return false }
        return objectSelector.isEmpty
            || [request.object, request.old].contains { document in
                guard let metadata = document?["metadata"] else { return false }
                return objectSelector.matches(ObjectMeta(metadata).labels)
            }
    }
}

extension WriteSelector.Rule {
    func matches(_ request: WebhookRequest, as resource: Resource) -> Bool {
        func holds(_ values: [String], _ value: String) -> Bool {
            values.contains { $0 == "*" || $0.isExactly(value) }
        }
        guard holds(operations, request.operation.rawValue), holds(groups, resource.group),
            holds(versions, resource.version),
            names.isEmpty || names.contains(request.target.name ?? "")
        else { return false }
        if scope == "Cluster", resource.isNamespaced { return false }
        if scope == "Namespaced", !resource.isNamespaced { return false }
        let subresource = request.target.subresource?.name ?? ""
        return resources.contains { rule in
            (rule.plural == "*" || rule.plural == resource.plural)
                && (rule.subresource == "*" || rule.subresource == subresource)
        }
    }
}
