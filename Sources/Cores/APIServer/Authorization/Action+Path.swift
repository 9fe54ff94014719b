import Base

extension Action {
    /// What a request wants to do with a resource that another server has, or nobody: the path
    /// alone tells (`apiserver/pkg/endpoints/request`).
    ///
    /// - Parameter parts: the path behind the version.
    init(
        _ request: APIRequest, group: String, version: String, _ parts: [String],
        _ query: QueryParameters
    ) {
        guard !parts.isEmpty else {
            self.init(verb: request.method.rawValue.lowercased(), path: request.path)
            return
        }
        var (parts, namespace) = (parts[...], "")
        if parts.first == "namespaces", parts.count > 1 {
            namespace = parts[1]
            if parts.count > 2 { parts = parts.dropFirst(2) }
        }
        let rest = parts.dropFirst()
        var name = rest.first ?? ""
        let isAboutAll = name.isEmpty
        // One object that is listed by its name counts as named.
        if isAboutAll, [.get, .head].contains(request.method),
            let selector = query.first("fieldSelector")
        {
            name = Self.value(of: "metadata.name", selectedBy: selector) ?? ""
        }
        let verb =
            switch request.method {
            case .get, .head: !isAboutAll ? "get" : query.bool("watch") ? "watch" : "list"
            case .post: "create"
            case .put: "update"
            case .patch: "patch"
            case .delete: isAboutAll ? "deletecollection" : "delete"
            case .options, .other: ""
            }
        self.init(
            verb: verb, group: group, version: version, resource: parts.first ?? "",
            subresource: rest.dropFirst().first ?? "", namespace: namespace, name: name)
    }

    /// The one value that a field selector allows a field.
    static func value(of field: String, selectedBy selector: String) -> String? {
        // A comma behind it parts no terms.
        guard !selector.containsBytes("\\") else { return nil }
        for term in selector.splitBytes(separator: ",") {
            for mark in [field + "==", field + "="] where term.hasBytePrefix(mark) {
                return String(term.dropFirstBytes(mark.utf8.count))
            }
        }
        return nil
    }
}
