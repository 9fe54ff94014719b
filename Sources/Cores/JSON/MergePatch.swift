extension JSON {
    /// Applies an RFC 7386 merge patch: members merge, null removes, anything else replaces.
    public func merged(with patch: JSON) -> JSON {
        guard case .object(let changes) = patch else { return patch }
        var result = object ?? JSONObject()
        var removed: [String] = []
        for (name, change) in changes {
            if change.isNull {
                removed.append(name)
            } else {
                result[name] = (result[name] ?? .null).merged(with: change)
            }
        }
        result.remove(removed)
        return .object(result)
    }
}
